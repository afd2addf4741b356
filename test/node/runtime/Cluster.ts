/** Shared fixtures for node tests: messages, a gossip node, log capture, and stepping a node without its loop. */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import type * as Metric from "effect/Metric"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/api/Settings.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Registry } from "../../../src/node/runtime/contract/Registry.ts"
import { NodeState, type State } from "../../../src/node/runtime/step/State.ts"
import * as Step from "../../../src/node/runtime/step/Step.ts"
import type { Action, Turn } from "../../../src/node/runtime/step/Turn.ts"
import { layerRandom, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { type Envelope, type Outgoing, printer, type RawBody } from "../../../src/node/protocol/Wire.ts"
import { seeded } from "../gossip/Seeded.ts"

/** Layers of components and handlers that need nothing else. */
export type Parts = Layer.Layer<never, never, Node.Provided>

/** The node names n1, n2, … */
export const names = (count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, index) => `n${index + 1}`)

/** Builds a message. Default: from the client c1 to n1. */
export const message = (body: RawBody, src = "c1", dest = "n1"): Envelope => ({ src, dest, body })

/** The `init` for n1 in a cluster of `count` nodes. The reply has `in_reply_to` 1 and `msg_id` 0. */
export const init = (count: number): Envelope =>
  message({ type: "init", msg_id: 1, node_id: "n1", node_ids: names(count) }, "c0")

/** Captures the log in `log`: each message, with the stack if it has a cause. */
export const layerLog = (log: Array<string>): Layer.Layer<never> =>
  Logger.layer([
    Logger.make(({ cause, message: text }) =>
      log.push(cause.reasons.length === 0 ? String(text) : `${String(text)}\n${Cause.pretty(cause)}`)
    )
  ])

/** The text of the defect with which an effect dies; undefined if it succeeds. */
export const defectOf = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<string | undefined, E, R> =>
  Effect.catchDefect(Effect.as(effect, undefined), (thrown) => Effect.succeed(String(thrown)))

/** A gossip node under test; its log is captured in `log`. */
export const layerGossip = (
  options: {
    readonly seed?: string | number
    readonly settings?: Partial<Settings.SettingsShape>
    readonly peers?: Layer.Layer<Peers>
    readonly log?: Array<string>
  } = {}
) =>
  TestNode.layer(
    Gossip.layerNoDeps.pipe(Layer.provide([options.peers ?? Peers.layer, Settings.Settings.layer(options.settings)])),
    { seed: options.seed ?? 1 }
  ).pipe(Layer.provide(layerLog(options.log ?? [])))

/** One input chunk with these lines. */
export const lines = (...messages: ReadonlyArray<Envelope | string>): Step.Lines => ({
  _tag: "Lines",
  lines: messages.map((one) => (typeof one === "string" ? one : print(one)))
})

/** The messages of a turn, serialized. */
export const printed = ({ messages }: Turn): ReadonlyArray<string> => messages.map(printer())

/** The actions of a turn that have this tag. */
export const actionsOf = <Tag extends Action["_tag"]>({ actions }: Turn, tag: Tag) =>
  actions.filter((action): action is Extract<Action, { readonly _tag: Tag }> => action._tag === tag)

/** By how much a turn increments a metric. */
export const counted = ({ counts }: Turn, metric: Metric.Counter<number>): number =>
  counts.reduce((sum, count) => (count.metric === metric ? sum + count.by : sum), 0)

/**
 * Builds a node from these parts without its loop: its initial state and its step. Defaults: time 0, seed 1. The RNG is
 * reseeded for each step.
 */
export const assemble = <A, E>(parts: Layer.Layer<A, E, Node.Provided>) =>
  Effect.gen(function* () {
    const resolved = yield* Effect.flatMap(Registry, (registry) => registry.resolved)
    const initial = yield* Effect.flatMap(NodeState, Ref.get)
    const step = (
      state: State,
      input: Step.Input,
      { now = 0, seed = 1 }: { now?: number; seed?: string | number } = {}
    ) => Effect.map(seeded(seed), (random) => Step.step(state, input, { parts: resolved, now, random }))
    /** The state after these inputs. */
    const after = Effect.fnUntraced(function* (state: State, ...inputs: ReadonlyArray<Step.Input>) {
      let next = state
      for (const input of inputs) [next] = yield* step(next, input)
      return next
    })
    return { parts: resolved, initial, step, after }
  }).pipe(Effect.provide(Layer.provideMerge(parts, Node.layerProvided(NodeState.layer())), { local: true }))

/** Runs a node on this state until it has read these chunks of lines; returns the lines that it has sent. */
export const runIn = <A, E>(
  state: Ref.Ref<State>,
  parts: Layer.Layer<A, E, Node.Provided>,
  ...chunks: ReadonlyArray<Step.Lines>
) =>
  Effect.gen(function* () {
    const sent = yield* Ref.make<ReadonlyArray<Outgoing>>([])
    const transport = Transport.of({
      incoming: Stream.fromArrays(...chunks.map((chunk) => chunk.lines)),
      send: (messages) => Ref.update(sent, (all) => [...all, ...messages])
    })
    yield* Node.runIn(state, parts).pipe(Effect.provideService(Transport, transport))
    return (yield* Ref.get(sent)).map(printer())
  }).pipe(Effect.provide(layerRandom(1)))
