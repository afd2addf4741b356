/**
 * Random runs of the step of gossip: all messages, ticks and the end of input, sometimes branching from an earlier
 * state.
 */
import { deepStrictEqual } from "node:assert/strict"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Digest from "../../../src/node/gossip/data/Digest.ts"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import type { Request, Sent } from "../../../src/node/replication/Messages.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Reconciliation from "../../../src/node/gossip/data/Reconciliation.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { digestAsOf } from "../../../src/node/gossip/State.ts"
import { initial, type State } from "../../../src/node/replication/State.ts"
import * as Iblt from "../../../src/node/gossip/data/Iblt.ts"
import { asGSet, GSet } from "../../../src/node/gossip/data/GSet.ts"
import type { Env, Input } from "../../../src/node/runtime/parts/Component.ts"
import type { Output } from "../../../src/node/runtime/contract/Output.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import { names } from "../runtime/Cluster.ts"
import { seeded } from "./Seeded.ts"
import * as Sets from "./Sets.ts"

/** One step that was taken. */
export interface Taken {
  readonly before: State
  readonly input: Input<Request>
  /** Without `random`, which each step derives from its `seed`. */
  readonly env: Omit<Env, "random">
  readonly seed: string
  readonly after: State
  readonly outputs: ReadonlyArray<Output<Sent>>
}

/** The initial state of a node with these settings. */
export const initialState = (settings: Partial<Settings.SettingsShape> = {}) =>
  Effect.gen(function* () {
    return initial(GSet.empty, Settings.change(Settings.defaults, settings), yield* Peers)
  }).pipe(Effect.provide(Peers.layer))

/** A cheap seeded RNG. Effect's own takes longer to initialize than most steps take. */
const randomOf = (seed: string): Random.Random => {
  let draws = 0
  const next = () => Digest.hash(`${seed} ${draws++}`) / 2 ** 52
  return { nextDoubleUnsafe: next, nextIntUnsafe: () => Math.floor(next() * 2 ** 53) }
}

/** Takes a step. Equal seeds give equal random numbers. */
export const takeStep = (before: State, input: Input<Request>, env: Omit<Env, "random">, seed: string): Taken => {
  const [after, outputs] = Gossip.step(before, input, { ...env, random: randomOf(seed) })
  return { before, input, env, seed, after, outputs }
}

/** A snapshot of a state, as data that compares by content. */
export const snapshotState = ({ gossip, ...state }: State) => ({
  ...state,
  ...gossip,
  options: state.options,
  // A Chunk caches its array, so equal ones may differ inside.
  unlisted: JSON.stringify(gossip.unlisted),
  unforwarded: JSON.stringify(gossip.unforwarded),
  decided: JSON.stringify(gossip.decided),
  withheld: JSON.stringify(gossip.withheld),
  meetings: JSON.stringify(gossip.meetings),
  store: {
    values: asGSet(gossip.store).slice(),
    printed: asGSet(gossip.store).printed().print(),
    digest: gossip.store.digest
  }
})

/** A snapshot of outputs: bodies as they are printed, metrics by name. */
export const snapshotOutputs = (outputs: ReadonlyArray<Output<Sent>>) =>
  outputs.map((output) =>
    output._tag === "Count"
      ? { count: output.metric.id, by: output.by }
      : output._tag === "Note"
        ? output
        : { ...output, body: print(output.body) }
  )

const inputs = [
  "topology",
  "broadcast",
  "broadcast",
  "broadcast",
  "read",
  "forward",
  "forward",
  "arrival",
  "arrival",
  "arrival",
  "list",
  "list",
  "list",
  "compare",
  "gossip_sketch",
  "gossip_sketch",
  "gossip_repair",
  "gossip_repair",
  "gossip_stats",
  "configure",
  "tick",
  "tick",
  "tick",
  "tick",
  "end"
] as const

/** Generators on top of an RNG. */
const generators = (next: () => number) => {
  const below = (limit: number) => Math.floor(next() * limit)
  const pick = <A>(choices: readonly [A, ...ReadonlyArray<A>]): A => choices[below(choices.length)] ?? choices[0]
  const value = (): Value => {
    const n = below(40)
    return pick<Value>([n, n, -0, `v${n}`, [n], { a: n, b: -0 }, { b: 0, a: n }])
  }
  const values = (): ReadonlyArray<Value> => Array.from({ length: below(6) }, value)
  return { below, pick, value, values, fraction: next }
}

type Generators = ReturnType<typeof generators>

/** A random digest: the node's own as of about now, or a wrong one. */
const asOf = (state: State, now: number, { below, pick, values }: Generators): Digest.AsOf => {
  const up_to = now - below(400) + pick([0, 0, 100_000_000, -1000])
  const { count, sum } = pick([
    digestAsOf(state.gossip, up_to) ?? Sets.digestOf([]),
    Sets.setOf(values()).digest,
    { count: below(50) - 5, sum: below(2 ** 52) }
  ])
  return { up_to, count, sum }
}

/** A digest in the form of a list's `earlier`. */
const before = (begin: number, { count, sum, up_to }: Digest.AsOf) => ({ ago: begin - up_to, count, sum })

const draw = (
  kind: (typeof inputs)[number],
  state: State,
  now: number,
  random: Generators
): Request | "tick" | "end" => {
  const { below, pick, value, values } = random
  // Start times of meetings: in the past, the next one, and some that no node attends.
  const meeting = () => pick([100 * Math.floor((now - below(500)) / 100), now + 50, now + 200_000_000, -7])
  const needed = () => pick([undefined, below(300)])
  switch (kind) {
    case "topology":
      return { type: kind, topology: pick([{ n1: ["n2", "n3"] }, { n1: names(9) }, { n1: [] }, {}]) }
    case "broadcast":
      return { type: kind, message: value() }
    case "forward":
      return { type: "gossip", kind, values: values(), ...pick([{}, { until: meeting() }]) }
    case "arrival":
      return { type: "gossip", kind, values: values(), meeting: meeting(), needed: needed() }
    case "list": {
      const list = values()
      const begin = meeting()
      return {
        type: "gossip",
        kind,
        values: list,
        meeting: begin,
        wait: below(300) + pick([0, random.fraction()]),
        needed: needed(),
        earlier: pick([undefined, before(begin, asOf(state, now, random))])
      }
    }
    case "compare":
      return { type: "gossip", kind, confirmed: asOf(state, now, random) }
    case "gossip_sketch": {
      const theirs = Sets.addTo(pick([GSet.empty, asGSet(state.gossip.store)]), values()).slice()
      // An IBLT of three cells seldom decodes.
      const cells = Iblt.make(theirs.map(Digest.hash), 3)
      const summary = pick([
        { type: kind, ...Reconciliation.begin(Sets.sideOf(theirs), below(60), pick([4000, 1_000_000])) },
        { type: kind, kind: "sketch" as const, part: 0, parts: 1, cells }
      ])
      // Sometimes several peers report the same difference.
      const known = state.gossip.repair.groups.map(({ confirmed }) => confirmed)
      return { ...summary, confirmed: pick([undefined, asOf(state, now, random), ...known]) }
    }
    case "gossip_repair":
      return {
        type: kind,
        messages: values(),
        want: [...asGSet(state.gossip.store).slice(below(20)), ...values()].map(Digest.hash)
      }
    case "configure":
      return pick<Request>([
        { type: kind, fanout: below(4) },
        { type: kind, meeting_ms: pick([0, 100]) },
        { type: kind, hosts: 1 + below(2) },
        { type: kind, attendance: pick([0.5, 1]) },
        { type: kind, rounds: 1 + below(4) },
        { type: kind, repair_interval_ms: pick([0, 1000]) },
        { type: kind, message_values: pick([2, 10_000]) }
      ])
    case "read":
    case "gossip_stats":
      return { type: kind }
    case "tick":
    case "end":
      return kind
  }
}

/** Takes `steps` random steps. Most continue from the last state, some from an earlier one. */
export const walk = Effect.fnUntraced(function* (seed: number, steps: number) {
  const source = yield* seeded(`walk ${seed}`)
  const random = generators(() => source.nextDoubleUnsafe())
  const { below, pick } = random
  const start = yield* initialState({
    meeting_ms: pick([0, 100, 100, 100]),
    hosts: 1 + below(2),
    attendance: pick([0.5, 1, 1]),
    rounds: 1 + below(4),
    fanout: below(4),
    repair_interval_ms: pick([0, 1000]),
    message_values: pick([2, 10_000])
  })
  const nodes = names(pick([1, 2, 5]))
  const taken: Array<Taken> = []
  let now = 1000
  let offsetMs = 0
  for (let index = 0; index < steps; index++) {
    const previous = below(10) === 0 ? taken[below(taken.length)] : taken.at(-1)
    const state = previous?.after ?? start
    const message = draw(pick(inputs), state, now, random)
    const from = pick(["c1", "n2", "n2", "n3", "n7"])
    const id = pick([undefined, index])
    const input: Input<Request> =
      message === "tick"
        ? { _tag: "Tick" }
        : message === "end"
          ? { _tag: "Ended" }
          : { _tag: "Received", from, to: "n1", id, isReply: false, message }
    const due = message === "tick" ? Gossip.due(state, 1000) : undefined
    now += below(40) + pick([0, 0, random.fraction()])
    // The wall clock is set now and then.
    if (below(40) === 0) offsetMs = pick([0, -below(300), below(300), 3_600_000, -100_000_000, 100_000_000])
    if (due !== undefined) now = Math.max(now, due)
    // The node ticks a component only when it is due.
    if (message === "tick" && due === undefined) continue
    taken.push(takeStep(state, input, { self: "n1", nodes, now, wall: now + offsetMs }, `${seed} ${index}`))
  }
  return taken
})

/** Asserts that each step of a walk gives the same result again, and that no state has changed since. */
export const assertRepeatable = (taken: ReadonlyArray<Taken>) => {
  // Every state but the first is also the result of an earlier step.
  const see = (all: ReadonlyArray<Taken>) =>
    all.map(({ after, outputs }) => [snapshotState(after), snapshotOutputs(outputs)])
  const seen = see(taken)
  const again = taken.map((step) => takeStep(step.before, step.input, step.env, step.seed))
  // Node's own assertion, because vitest's takes five times as long.
  deepStrictEqual(see(again), seen)
  deepStrictEqual(see(taken), seen)
}
