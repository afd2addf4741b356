/** Random runs of a node with gossip and a user-defined component, whose steps are saved and taken again. */
import { deepStrictEqual } from "node:assert/strict"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import * as Digest from "../../../src/node/gossip/data/Digest.ts"
import { asGSet } from "../../../src/node/gossip/data/GSet.ts"
import * as Iblt from "../../../src/node/gossip/data/Iblt.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Slices from "../../../src/node/runtime/contract/Slices.ts"
import type { State } from "../../../src/node/runtime/step/State.ts"
import type * as Step from "../../../src/node/runtime/step/Step.ts"
import type { Turn } from "../../../src/node/runtime/step/Turn.ts"
import { seeded } from "../gossip/Seeded.ts"
import * as Sets from "../gossip/Sets.ts"
import { actionsOf, assemble, init, lines, message, names, printed } from "./Cluster.ts"

const Roll = body("roll", { sides: Schema.Int })
const RollOk = body("roll_ok", { rolled: Schema.Int })
const user = Output.of<typeof RollOk.Type>()

/** Rolls dice, sends a peer the sum every 70 ms after the first roll, and throws if a die has no sides. */
const dice: Component.Component<
  { readonly sum: number; readonly due: number | undefined },
  typeof Roll.Type,
  typeof RollOk.Type
> = {
  name: "dice",
  requests: union(Roll),
  sends: union(RollOk),
  initial: { sum: 0, due: undefined },
  step: (state, input, { now, random }) => {
    switch (input._tag) {
      case "Received": {
        const { sides } = input.message
        if (sides === 0) throw new Error("no sides")
        const rolled = 1 + Math.floor(random.nextDoubleUnsafe() * sides)
        return [{ sum: state.sum + rolled, due: state.due ?? now + 70 }, [user.reply({ type: "roll_ok", rolled })]]
      }
      case "Tick":
        return [{ sum: state.sum, due: now + 70 }, [user.send("n2", { type: "roll_ok", rolled: state.sum })]]
      case "Ended":
        return [state, [user.send("n3", { type: "roll_ok", rolled: state.sum })]]
    }
  },
  due: ({ due }) => due
}

/** The profiles of gossip, with everybody or the topology's neighbours as peers. */
const Setup = Schema.Struct({ profile: Schema.Literals(Settings.profileNames), heedsTopology: Schema.Boolean })

export const nodeOf = Effect.fnUntraced(function* ({ heedsTopology, profile }: typeof Setup.Type) {
  const selection = yield* Effect.provide(Peers, heedsTopology ? Peers.layerTopology : Peers.layer)
  const gossip = Gossip.component(Settings.profiles[profile], selection)
  const assembled = yield* assemble(Layer.merge(Component.layer(gossip), Component.layer(dice)))

  const env = { self: "n1", nodes: names(4), now: 0, random: { nextIntUnsafe: () => 0, nextDoubleUnsafe: () => 0 } }
  /** A snapshot of a state, as data that compares by content. */
  const view = (state: State) => {
    const { slices, ...rest } = state
    const known = Slices.get(slices, gossip)
    return {
      ...rest,
      suspendedUntilMs: [...state.suspendedUntilMs],
      read: print(asGSet(known.gossip.store).printed()),
      digest: known.gossip.store.digest,
      // A Chunk caches its array, so equal ones may differ inside.
      unlisted: JSON.stringify(known.gossip.unlisted),
      settings: known.gossip.settings,
      statistics: known.gossip.statistics,
      meetings: JSON.stringify(known.gossip.meetings),
      repair: known.gossip.repair,
      peers: [1, 2, 3].map((count) => known.gossip.selection.take(count, undefined, env)[0]),
      dice: Slices.get(slices, dice)
    }
  }
  return { ...assembled, view }
})

/** A snapshot of a turn's effects, as data that compares by content. */
const effects = (turn: Turn) => ({
  sent: printed(turn),
  counts: turn.counts.map(({ by, metric }) => [metric.id, by]),
  logged: actionsOf(turn, "Log"),
  defects: actionsOf(turn, "Defect").map(({ thrown, where }) => [where, String(thrown)])
})

// Few distinct values, so that a node often receives duplicates.
const Value = Schema.Literals([0, 1, 2, 3, 4, "a", "b"])
const Values = Schema.Array(Value)
/** When meetings begin. The runs of these tests begin at 1000 ms. */
const Begin = Schema.Literals([900, 1050, 1200, 5000, 200_000_000])
const Wait = Schema.Literals([0, 1, 10, 60, 400])
const Id = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))

const Request = Schema.Union([
  Schema.Struct({ type: Schema.tag("init") }),
  Schema.Struct({ type: Schema.tag("topology"), neighbours: Schema.Array(Schema.Literals(["n2", "n3", "n9"])) }),
  Schema.Struct({ type: Schema.tag("broadcast"), message: Schema.Union([Value, Values]) }),
  Schema.Struct({ type: Schema.tag("read") }),
  Schema.Struct({
    type: Schema.tag("gossip"),
    messages: Values,
    meeting: Schema.optionalKey(Begin),
    wait: Schema.optionalKey(Wait),
    needed: Schema.optionalKey(Wait),
    known: Schema.optionalKey(Values)
  }),
  Schema.Struct({
    type: Schema.tag("gossip_sketch"),
    known: Values,
    isListed: Schema.Boolean,
    parts: Schema.Literals([1, 2]),
    confirmed: Schema.optionalKey(Values)
  }),
  Schema.Struct({ type: Schema.tag("gossip_repair"), messages: Values, wanted: Values }),
  Schema.Struct({ type: Schema.tag("gossip_stats") }),
  Schema.Struct({
    type: Schema.tag("configure"),
    change: Schema.Literals([0, 1, 2, 3, 4])
  }),
  Schema.Struct({ type: Schema.tag("error"), code: Schema.Literals([10, 12, 13]) }),
  Schema.Struct({ type: Schema.tag("roll"), sides: Schema.Literals([0, 6, 20]) }),
  Schema.Struct({ type: Schema.tag("mystery") })
]).pipe(Schema.toTaggedUnion("type"))

/** The settings that `configure` sets; the last is empty, which is refused. */
const changes: ReadonlyArray<RawBody> = [
  { fanout: 1 },
  { fanout: 3, meeting_ms: 40 },
  { repair_interval_ms: 0 },
  { rounds: 1 },
  {}
]

const digestOf = (values: ReadonlyArray<typeof Value.Type> | undefined) =>
  values === undefined ? undefined : { up_to: 1150, ...Sets.setOf(values).digest }

const hashesOf = (values: ReadonlyArray<typeof Value.Type>) => [...new Set(values.map(Digest.hash))]

/** A request in its wire form. */
const bodyOf = (request: typeof Request.Type): RawBody =>
  Request.match(request, {
    init: () => ({ ...init(4).body }),
    topology: ({ neighbours, type }) => ({ type, topology: { n1: neighbours, n2: [] } }),
    broadcast: (broadcast) => broadcast,
    read: (read) => read,
    gossip: ({ known, ...gossip }) => {
      const confirmed = digestOf(known)
      if (confirmed === undefined || gossip.meeting === undefined) return { ...gossip, confirmed }
      const { count, sum, up_to } = confirmed
      return { ...gossip, ago: gossip.meeting - up_to, count, sum }
    },
    gossip_sketch: ({ confirmed, isListed, known, parts, type }) => {
      const hashes = hashesOf(known).filter((hash) => hash % parts === 0)
      const asOf = digestOf(confirmed)
      return { type, part: 0, parts, confirmed: asOf, ...(isListed ? { hashes } : { cells: Iblt.make(hashes, 6) }) }
    },
    gossip_repair: ({ messages, type, wanted }) => ({ type, messages, want: hashesOf(wanted) }),
    gossip_stats: (stats) => stats,
    configure: ({ change, type }) => ({ type, ...changes[change] }),
    error: ({ code, type }) => ({ type, code, text: "no" }),
    roll: (roll) => roll,
    mystery: (mystery) => mystery
  })

const Line = Schema.Struct({
  from: Schema.Literals(["n2", "n3", "n4", "c1", "c2"]),
  request: Request,
  id: Schema.optionalKey(Id),
  in_reply_to: Schema.optionalKey(Id),
  /**
   * 1: the line is truncated; 2: it is blank; 3: it is for another node; 4: its fields are wrong; otherwise it is
   * valid.
   */
  flaw: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 11 }))
})

const write = ({ flaw, from, id, in_reply_to, request }: typeof Line.Type) => {
  const fields = { ...bodyOf(request), msg_id: id, in_reply_to }
  switch (flaw) {
    case 1:
      return print(message(fields, from)).slice(0, -3)
    case 2:
      return " "
    case 3:
      return print(message(fields, from, "n2"))
    case 4:
      return print(message({ type: request.type, messages: 1, topology: 1, part: "x", sides: "x", msg_id: id }, from))
    default:
      return print(message(fields, from))
  }
}

const Input = Schema.Union([
  Schema.Struct({
    kind: Schema.tag("lines"),
    lines: Schema.Array(Line).check(Schema.isMinLength(1), Schema.isMaxLength(4))
  }),
  Schema.Struct({ kind: Schema.tag("tick") })
])
const Inputs = Schema.Array(Schema.Struct({ input: Input, wait: Wait })).check(
  Schema.isMinLength(12),
  Schema.isMaxLength(30)
)

const toInput = ({ input }: (typeof Inputs.Type)[number]): Step.Input =>
  input.kind === "tick" ? { _tag: "Tick" } : lines(...input.lines.map(write))

/** A recorded step: its input, its result, and snapshots of both taken at the time. */
interface Taken {
  readonly before: State
  readonly input: Step.Input
  readonly env: { readonly now: number; readonly seed: string }
  readonly after: State
  readonly effects: ReturnType<typeof effects>
  readonly seen: unknown
}

/** The same elements in a random order. */
const shuffled = <A>(elements: ReadonlyArray<A>, seed: number) =>
  Effect.map(seeded(seed), (random) =>
    elements
      .map((element) => [random.nextDoubleUnsafe(), element] as const)
      .toSorted(([a], [b]) => a - b)
      .map(([, element]) => element)
  )
export const Run = Schema.Struct({ setup: Setup, inputs: Inputs, seed: Schema.Int })

export const assertRepeatable = Effect.fnUntraced(function* ({ inputs, seed, setup }: typeof Run.Type) {
  const { initial, step, view } = yield* nodeOf(setup)
  const seenAtFirst = view(initial)
  let state = initial
  let now = 1000
  const history: Array<Taken> = []
  const go = Effect.fnUntraced(function* (input: Step.Input) {
    if (input._tag === "Tick" && state.alarm < Infinity) now = Math.max(now, state.alarm)
    const env = { now, seed: `${seed}/${history.length}` }
    const [after, turn] = yield* step(state, input, env)
    history.push({ before: state, input, env, after, effects: effects(turn), seen: view(after) })
    state = after
  })

  yield* go(lines(init(4)))
  for (const next of inputs) {
    now += next.wait
    yield* go(toInput(next))
  }
  yield* go({ _tag: "Ended" })

  for (const { before, env, input, ...first } of yield* shuffled(history, seed)) {
    const [after, turn] = yield* step(before, input, env)
    // Node's own assertion, because vitest's takes five times as long.
    deepStrictEqual([effects(turn), view(after)], [first.effects, first.seen])
  }
  deepStrictEqual(
    [view(initial), ...history.map(({ after }) => view(after))],
    [seenAtFirst, ...history.map(({ seen }) => seen)]
  )
})
