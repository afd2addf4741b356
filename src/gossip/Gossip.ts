/**
 * The mission: gossip broadcast as a component, with one pure step on one state.
 *
 * The step matches every input with its transition. Those that spread values are in Forwarding and Meetings. Those that find
 * and repair losses are in AntiEntropy. The small rest is here. The layers at the end make the component part of a node.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import * as Component from "../node/Component.ts"
import * as Output from "../node/Output.ts"
import type { Registry } from "../node/Registry.ts"
import type { Self } from "../node/Self.ts"
import type { NodeState } from "../node/State.ts"
import { Transport } from "../node/Transport.ts"
import { print, Printed } from "../protocol/JsonText.ts"
import { ErrorCode } from "../protocol/Message.ts"
import { areValues, isComposite, maxDepth, type Value } from "../protocol/Value.ts"
import * as AntiEntropy from "./repair/AntiEntropy.ts"
import * as Batches from "./forwarding/Batches.ts"
import * as Bounded from "./Bounded.ts"
import * as Forwarding from "./forwarding/Forwarding.ts"
import * as Learning from "./known/Learning.ts"
import * as Meetings from "./meetings/Meetings.ts"
import { type Configure, matchGossip, type Read, reply, Request, Sent } from "./Messages.ts"
import { Peers, type Selection } from "./Peers.ts"
import * as Settings from "./Settings.ts"
import {
  componentName,
  initial,
  kept,
  recover,
  type State,
  type Step,
  type Transition,
  update,
  violations
} from "./State.ts"
import * as Status from "./Status.ts"
import * as Store from "./known/Store.ts"

/** `gossip_stats`: the counters. */
const gossipStats = (state: State): Step => {
  const { broadcasts, gossipSent } = state.statistics
  return [
    state,
    [
      reply({
        type: "gossip_stats_ok",
        broadcasts_received: broadcasts,
        gossip_messages_sent: gossipSent,
        messages_per_op: broadcasts === 0 ? 0 : gossipSent / broadcasts,
        unique_messages: state.store.size
      })
    ]
  ]
}

/** `configure`: the settings given replace those of the profile that is given, or else those that hold. */
const configure =
  ({ profile, ...changes }: typeof Configure.Type): Transition =>
  (state, { from }, env) => {
    const settings = Settings.change(profile === undefined ? state.settings : Settings.profiles[profile], changes)
    const next = Meetings.configured(update(state, { settings }), env)
    const changed = Settings.names.filter((name) => settings[name] !== state.settings[name])
    const note = Output.note(
      `settings changed by ${from}: ${changed.map((name) => `${name} ${settings[name]}`).join(", ")}`
    )
    return [
      update(next, { repair: Learning.quickened(next) }),
      [reply({ type: "configure_ok" }), ...(changed.length === 0 ? [] : [note])]
    ]
  }

/** Who all nodes are has changed: this node looks at once whether somebody knows what it has missed. */
const members = (before: State, env: Component.Env): Step => {
  const state = Meetings.configured(Meetings.at(before, env), env)
  return [AntiEntropy.hurried(update(state, { selection: state.selection.withMembers?.(env) ?? state.selection })), []]
}

/** `read`: all values, or as many of those after a place as fit into a message. */
const read = ({ settings, store }: State, { after, limit }: typeof Read.Type) => {
  if (after === undefined && limit === undefined) return reply({ type: "read_ok", messages: Store.printed(store) })
  const from = Math.min(after ?? 0, store.size)
  const wanted = Store.slice(store, from, from + Math.min(limit ?? Infinity, settings.message_values))
  const [values = []] = Batches.deal(wanted, settings)
  return reply({ type: "read_ok", messages: new Printed(() => print(values)), next: from + values.length })
}

/** What a node does with each message. */
const transition = Request.match({
  broadcast: Forwarding.broadcast,
  read:
    (message): Transition =>
    (state) => [state, [read(state, message)]],
  topology:
    ({ topology }): Transition =>
    (state, _, env) => [
      update(state, { selection: state.selection.withTopology(topology, env) }),
      [reply({ type: "topology_ok" })]
    ],
  gossip: matchGossip({
    forward:
      (message): Transition =>
      (state, { from }, env) =>
        Forwarding.relay(AntiEntropy.heard(state), message, from, env),
    arrival: Meetings.arrival,
    list: Meetings.list,
    compare:
      (message): Transition =>
      (state, { from }) =>
        AntiEntropy.compared(AntiEntropy.heard(Meetings.sentAt(state, message.confirmed.up_to)), message, from)
  }),
  gossip_sketch: AntiEntropy.sketch,
  gossip_repair: AntiEntropy.repair,
  gossip_stats: (): Transition => gossipStats,
  configure
})

/** Time has passed: what meetings and comparisons are due. */
const tick = (state: State, env: Component.Env): Step => {
  const [met, outputs] = Meetings.pass(state, env)
  const [next, comparisons] = AntiEntropy.pass(met, env)
  return [next, [...outputs, ...comparisons]]
}

/** What an input leads to, but for forwarding what is new. */
const handle = (state: State, input: Component.Input<Request>, env: Component.Env): Step => {
  switch (input._tag) {
    case "Received":
      return transition(input.message)(state, input, env)
    case "Tick":
      return tick(state, env)
    case "Ended":
      return Meetings.lastWords(state, env)
  }
}

/**
 * The step of a gossiping node: (state, input, env) → (next state, outputs).
 *
 * @category transitions
 * @since 0.1.0
 */
export const step = (before: State, input: Component.Input<Request>, env: Component.Env): Step => {
  const [state, outputs] = handle(Meetings.at(before, env), input, env)
  // More values have come together with these. All of them are forwarded together.
  if (state.unforwarded.length === 0 || env.more === true) return [state, outputs]
  const [next, forwards] = Forwarding.forward(state, env)
  return [next, [...forwards, ...outputs]]
}

/**
 * When a node wants its next tick, in ms of `env.now`: for a meeting, for the list of one that it hosts, or for a comparison; or at
 * once for what is still to be forwarded. `awake` is when it handled its first message.
 *
 * @category transitions
 * @since 0.1.0
 */
export const due = (state: State, awake: number): number | undefined => {
  const { clock, meetings, repair, settings, unforwarded } = state
  if (unforwarded.length > 0) return clock.time - clock.ahead
  const { due: meeting = Infinity, hosting } = meetings
  const list = hosting === undefined ? Infinity : hosting.begin + hosting.wait
  const comparison =
    settings.repair_interval_ms === 0
      ? Infinity
      : (repair.pace?.due ?? awake + clock.ahead + Learning.comparisonInterval(state))
  const next = Math.min(meeting, list, comparison)
  return next === Infinity ? undefined : Math.ceil(next - clock.ahead)
}

/**
 * Gossip broadcast with these settings to begin with, among the peers that this selection chooses. No message has more than
 * `maxBytes`.
 *
 * @category constructors
 * @since 0.1.0
 */
export const component = (
  settings: Settings.SettingsShape,
  selection: Selection,
  maxBytes: number = Infinity
): Component.Component<State, Request, Sent> => ({
  name: componentName,
  requests: Request,
  sends: Sent,
  initial: initial(Bounded.settings(settings, maxBytes), selection),
  step: maxBytes === Infinity ? step : Bounded.step(step, maxBytes),
  due,
  recover: (state) => recover(state, selection),
  members,
  kept,
  violations
})

/**
 * A value that no message can carry unaltered, such as NaN, or that is too large for the transport. It is not stored.
 *
 * @category errors
 * @since 0.1.0
 */
export class InvalidValue extends Data.TaggedError("InvalidValue")<{
  readonly value: unknown
  /** What is wrong, if the value is JSON. */
  readonly reason?: string
}> {
  /** What a client is told if a handler fails with this. */
  readonly code = ErrorCode.malformedRequest
  override get message(): string {
    if (this.reason !== undefined) return this.reason
    return `a value to be spread must be JSON nested at most ${maxDepth} levels deep, with finite numbers and nothing undefined`
  }
}

/**
 * Gossip as a part that others stand on: a set that grows, and that is the same at all nodes sooner or later.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import * as Schema from "effect/Schema"
 * import * as TestClock from "effect/testing/TestClock"
 * import { Gossip, Handler, Message, TestCluster } from "maelstrom-gossip"
 *
 * // A registry of names that is the same at all nodes.
 * const Register = Handler.layer({
 *   request: Message.body("register", { name: Schema.String }),
 *   sends: [Message.body("register_ok", {})],
 *   handle: Effect.fnUntraced(function* ({ name }, { reply }) {
 *     const gossip = yield* Gossip.Gossip
 *     yield* gossip.add(name)
 *     return [reply({ type: "register_ok" })]
 *   })
 * })
 *
 * const parts = Layer.provideMerge(Register, Gossip.Gossip.layer)
 * const cluster = TestCluster.TestCluster.layer(parts, { nodes: 3, seed: 1 })
 *
 * const program = Effect.gen(function* () {
 *   const { ask } = yield* TestCluster.TestCluster
 *   yield* ask("n0", { type: "register", name: "Ada" })
 *   yield* TestClock.adjust("1 second")
 *   assert.deepEqual((yield* ask("n2", { type: "read" }))["messages"], ["Ada"])
 * })
 *
 * await Effect.runPromise(Effect.provide(program, Layer.provideMerge(cluster, TestClock.layer())))
 * ```
 *
 * @category services
 * @since 0.1.0
 */
export class Gossip extends Context.Service<
  Gossip,
  {
    /**
     * Stores a value and spreads it, exactly as if a client had asked for it; done when it is stored. Waits until the node
     * is awake, so a layer must not wait for it while it is built.
     */
    readonly add: (value: Value) => Effect.Effect<void, InvalidValue>
    /** All values known, oldest first. */
    readonly known: Effect.Effect<ReadonlyArray<Value>>
    /** All values known, oldest first, then each value as the node learns it; each value once. It never ends. */
    readonly learned: Stream.Stream<Value>
  }
>()("maelstrom-gossip/gossip/Gossip") {
  /** Adds gossip broadcast to a node, with the settings and the peers of these services. */
  static readonly layerNoDeps: Layer.Layer<Gossip, never, NodeState | Registry | Self | Peers | Settings.Settings> =
    Layer.unwrap(
      Effect.gen(function* () {
        const settings = yield* Settings.Settings
        const transport = yield* Effect.serviceOption(Transport)
        const maxBytes = Option.getOrUndefined(transport)?.maxBytes ?? Infinity
        const { changes, state, tell } = yield* Component.register(component(settings, yield* Peers, maxBytes))
        const gossip = Gossip.of({
          add: Effect.fnUntraced(function* (value) {
            if (!areValues([value])) return yield* new InvalidValue({ value })
            if (!Bounded.fits(value, maxBytes)) {
              return yield* new InvalidValue({ value, reason: Bounded.tooLarge(maxBytes) })
            }
            // The caller may change what it has handed over. `structuredClone` would refuse a proxy.
            yield* tell({ type: "broadcast", message: isComposite(value) ? JSON.parse(print(value)) : value })
          }),
          known: Effect.map(state, ({ store }) => Store.slice(store)),
          learned: Stream.mapAccum(
            changes,
            () => 0,
            (from, { store }) => [store.size, Store.slice(store, from)]
          )
        })
        return Layer.merge(Layer.succeed(Gossip, gossip), Status.layer(state))
      })
    )

  /** Adds gossip broadcast to a node, with everybody as peers and the default settings. */
  static readonly layer = this.layerNoDeps.pipe(Layer.provide([Peers.layer, Settings.Settings.layer()]))
}
