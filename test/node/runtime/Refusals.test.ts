/** A node refuses to start if a component's `shares` or `persistence` would not do what it says. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf, init, lines, message, type Parts, runIn } from "./Cluster.ts"

const makeAdd = () => body("add", { delta: Schema.Int })
const Add = makeAdd()
const Ok = body("add_ok", {})
const ok = [Output.of<typeof Ok.Type>().reply({ type: "add_ok" })]

/** A component that notes its name for each `add`. */
const counter = (
  name: string,
  got: Array<string>,
  more: Partial<Component.Component<number, typeof Add.Type, typeof Ok.Type>> = {},
  override = false
) =>
  Component.layer(
    {
      name,
      requests: union(Add),
      sends: union(Ok),
      initial: 100,
      step: (sum, input) => (input._tag === "Received" ? (got.push(name), [sum + input.message.delta, ok]) : [sum, []]),
      ...more
    },
    { override }
  )

const run = (parts: Parts, request: RawBody = { type: "add", delta: 1 }) =>
  runIn(Ref.makeUnsafe(State.initial), parts, lines(init(1), message({ ...request, msg_id: 2 })))

const handler = (override: boolean) => Handler.layer({ request: Add, override, handle: () => Effect.void })

it.effect.each<[string, Parts, string]>([
  ["a handler", handler(false), "handler of add"],
  ["a handler with override", handler(true), "handler of add"],
  ["a component with an equal schema", counter("owner", [], { requests: union(makeAdd()) }), "same schema object"]
])("a node refuses a component that shares a type with %s", ([, other, cause]) =>
  Effect.map(defectOf(run(Layer.merge(other, counter("audit", [], { shares: ["add"] })))), (refusal) =>
    assertMentions(refusal, "audit", "add", "shares", cause)
  )
)

it.effect.each(["shares", "observes"])("a node refuses a component that %s a type which it does not handle", (field) =>
  Effect.map(defectOf(run(counter("audit", [], { [field]: ["ad"] }))), (refusal) =>
    assertMentions(refusal, "ad", field, "requests")
  )
)

it.effect.each([false, true])("a component gets the type that it shares with a component (override: %s)", (override) =>
  Effect.gen(function* () {
    const got: Array<string> = []
    const sent = yield* run(
      Layer.merge(counter("audit", got, { shares: ["add"] }), counter("owner", got, {}, override))
    )
    assert.deepStrictEqual([got, sent.length], [["owner", "audit"], 2])
  })
)

it.effect("a handler may override `configure` in a node with a map", () =>
  Effect.gen(function* () {
    const own = Handler.layer({
      request: body("configure", {}),
      sends: [Ok],
      override: true,
      handle: () => Effect.succeed(ok)
    })
    const sent = yield* run(Layer.mergeAll(Gossip.layer, ReplicatedMap.layer, own), { type: "configure", fanout: 0 })
    assert.include(sent[1], "add_ok")
  })
)

const deltas: Component.Persistence<number> = {
  perStep: false,
  added: (before, after) => [{ kind: "add", at: 0, delta: after - before }],
  restore: (sum, { delta }) => sum + Number(delta),
  without: () => 100
}

/** Runs a node with a journal, and returns its defect and what it has stored. */
const store = (persistence: Component.Persistence<number>) => {
  const records: Array<Journal.Entry> = []
  return defectOf(run(counter("sum", [], { persistence }))).pipe(
    Effect.provideService(Journal.Journal, { ...Journal.none, note: (more) => void records.push(...more) }),
    Effect.map((defect) => ({ defect, count: records.length }))
  )
}

it.effect.each<[string, Component.Persistence<number>, ReadonlyArray<string>]>([
  ["lacks perStep", { ...deltas, perStep: undefined as never }, ["perStep: true", "perStep: false"]],
  ["has a `without` that disagrees with `initial`", { ...deltas, without: () => 0 }, ["without", "initial"]],
  [
    "makes a record with NaN",
    { ...deltas, added: () => [{ kind: "add", at: 0, delta: Number.NaN }] },
    ["delta", "NaN"]
  ],
  [
    "makes a record with a reserved field",
    { ...deltas, added: () => [{ kind: "add", at: 0, in_initial_sync: true }] },
    ["in_initial_sync"]
  ]
])("a node stores nothing, and dies, if a persistence %s", ([, persistence, facts]) =>
  Effect.gen(function* () {
    const { count, defect } = yield* store(persistence)
    assertMentions(defect, "sum", ...facts)
    assert.strictEqual(count, 0)
    assert.deepStrictEqual(yield* store(deltas), { defect: undefined, count: 1 })
  })
)

it.effect("a node refuses a layer's read of a component that cannot see the journal beside the parts", () =>
  Effect.gen(function* () {
    const reader = Layer.provideMerge(Layer.effectDiscard(Gossip.use((gossip) => gossip.known)), Gossip.layer)
    const journal = Layer.succeed(Journal.Journal, { ...Journal.none })
    assertMentions(yield* defectOf(run(Layer.merge(reader, journal))), "gossip", "replayed", "around the node")
    assert.isUndefined(yield* defectOf(run(Layer.merge(Gossip.layer, journal))))
  })
)

it.effect("a node starts with a persistence whose `added` compares equal contents by reference", () =>
  Effect.gen(function* () {
    const list = Component.layer({
      name: "list",
      requests: union(Add),
      sends: union(Ok),
      initial: { items: [] as Array<number>, isFresh: true },
      step: (state) => [state, []],
      persistence: {
        perStep: false,
        added: (before, { items }) => (before.items === items ? [] : [{ kind: "items", at: 0, items }]),
        restore: (state, { items }) => ({ ...state, items: items as Array<number> }),
        without: () => ({ items: [], isFresh: false })
      }
    })
    assert.isUndefined(yield* Effect.provideService(defectOf(run(list)), Journal.Journal, { ...Journal.none }))
  })
)
