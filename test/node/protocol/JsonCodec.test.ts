/** Fields that JSON cannot hold travel in their JSON form, and plain fields stay as they are. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as HashSet from "effect/HashSet"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Redacted from "effect/Redacted"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Sink from "effect/Sink"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import * as Script from "../../../src/harness/search/Script.ts"
import { toSimulated } from "../../../src/harness/search/Validation.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import * as GossipMessages from "../../../src/node/replication/Messages.ts"
import * as KeyValue from "../../../src/node/kv/KeyValue.ts"
import * as Library from "../../../src/index.ts"
import * as Status from "../../../src/node/api/Status.ts"
import * as JsonCodec from "../../../src/node/protocol/JsonCodec.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as StdioTransport from "../../../src/node/runtime/transport/StdioTransport.ts"
import * as MapMessages from "../../../src/service/map/Messages.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { formatContent } from "../../../src/harness/checker/Anomaly.ts"
import { init, message, type Parts } from "../runtime/Cluster.ts"

type Field = Schema.Codec<unknown, unknown>
const Ints = Schema.ReadonlySet(Schema.Int)
const epoch = "1970-01-01T00:00:00.000Z"

/** Sends `json` to a node over stdio. Its handler answers with `value`. Returns what the handler and the client got. */
const exchange = Effect.fnUntraced(function* (x: Field, value: unknown, json: unknown) {
  let [received, output]: [unknown, string] = [undefined, ""]
  const handler = Handler.layer({
    request: Message.body("swap", { x }),
    sends: [Message.body("swap_ok", { x })],
    handle: (request, { reply }) => {
      received = request.x
      return Effect.succeed([reply({ type: "swap_ok", x: value })])
    }
  })
  const input = [init(1), message({ type: "swap", msg_id: 2, x: json })].map((one) => `${JSON.stringify(one)}\n`)
  const stdio = Stdio.layerTest({
    stdin: Stream.encodeText(Stream.fromArray(input)),
    stdout: () => Sink.forEach((piece: string | Uint8Array) => Effect.sync(() => (output += Buffer.from(piece))))
  })
  yield* Effect.provide(Node.run(handler), Layer.provide(StdioTransport.layer, stdio))
  return { received, reply: JSON.parse(output.split("\n")[1] ?? "").body }
})

class Stamp extends Schema.Class<Stamp, { readonly brand: unique symbol }>("Stamp")({
  at: Schema.Date,
  n: Schema.FiniteFromString
}) {}
const chain = (): Field => Schema.Union([Ints, Schema.Struct({ next: Schema.suspend(chain) })])
const nest = (leaf: unknown, depth: number): unknown => (depth === 0 ? leaf : { next: nest(leaf, depth - 1) })

it.effect.each<[string, Field, unknown, unknown]>([
  ["a Set", Ints, new Set([1, 2]), [1, 2]],
  ["a Set with a check", Ints.check(Schema.isMinSize(1)), new Set([1]), [1]],
  ["a Map of Sets", Schema.ReadonlyMap(Schema.String, Ints), new Map([["a", new Set([1])]]), [["a", [1]]]],
  ["a Date", Schema.Date, new Date(0), epoch],
  ["a bigint", Schema.BigInt, 2n ** 62n + 1n, "4611686018427387905"],
  ["a bigint literal", Schema.Literal(1n), 1n, "1"],
  ["a symbol", Schema.Symbol, Symbol.for("a"), "Symbol(a)"],
  ["an Option", Schema.Option(Schema.Int), Option.some(1), { _tag: "Some", value: 1 }],
  ["a HashSet", Schema.HashSet(Schema.Int), HashSet.make(7), [7]],
  ["a Redacted", Schema.Redacted(Schema.String), Redacted.make("secret"), "secret"],
  ["an optional Set", Schema.optional(Ints), new Set([1]), [1]],
  ["an absent Set", Schema.Struct({ seen: Schema.optionalKey(Ints) }), {}, {}],
  ["a record of Dates", Schema.Record(Schema.String, Schema.Date), { a: new Date(0) }, { a: epoch }],
  ["a list of tuples", Schema.Array(Schema.Tuple([Schema.NullOr(Schema.BigInt)])), [[1n], [null]], [["1"], [null]]],
  ["a class with a Date", Stamp, new Stamp({ at: new Date(0), n: 1 }), { at: epoch, n: "1" }],
  ["transformations to a Set", Ints.pipe(Schema.decodeTo(Ints), Schema.decodeTo(Ints)), new Set([1]), [1]],
  ["a Set in an infinite schema", chain(), nest(new Set([1]), 100), nest([1], 100)],
  ["a Date with its own encoding", Schema.DateFromMillis, new Date(5), 5],
  ["a Set under toCodecJson", Schema.toCodecJson(Ints), new Set([1]), [1]]
])("a message carries %s over stdio, in both directions", ([, x, value, json]) =>
  Effect.map(exchange(x, value, json), ({ received, reply }) => {
    assert.deepStrictEqual(received, value)
    assert.deepStrictEqual(reply.x, json)
  })
)

it.effect("plain fields beside a Set omit undefined members, and refuse the text NaN as a number", () =>
  Effect.gen(function* () {
    // @effect-diagnostics-next-line schemaNumber:off
    const x = Schema.Struct({ seen: Ints, n: Schema.optional(Schema.Number), any: Schema.Unknown })
    const value = { seen: new Set(), n: undefined, any: { a: undefined } }
    const json = { seen: [], any: {} }
    assert.deepStrictEqual((yield* exchange(x, value, json)).reply.x, json)
    assert.strictEqual((yield* exchange(x, value, { ...json, n: "NaN" })).reply.code, 12)
  })
)

it.effect("a Set that fails its check is refused with error 12", () =>
  Effect.map(exchange(Ints.check(Schema.isMinSize(2)), new Set([1, 2]), [1, 1]), ({ reply }) =>
    assert.strictEqual(reply.code, 12)
  )
)

it("the package's own message schemas need no JSON conversion", () => {
  const { Broadcast, Counter, Echo, GSet, Kafka, LinTso, TxnListAppend, TxnRwRegister, UniqueIds } = Library
  const workloads = [Broadcast, Counter, Echo, GSet, Kafka, TxnListAppend, TxnRwRegister, UniqueIds]
  const modules = [Message, GossipMessages, MapMessages, KeyValue, LinTso, Status, ...workloads]
  const exported = modules.flatMap((all) => Object.entries(all))
  const schemas = exported.filter(([, one]) => Schema.isSchema(one)) as Array<[string, Message.BodySchema]>
  assert.isAbove(schemas.length, 50)
  for (const [name, schema] of schemas) assert.isTrue(JsonCodec.derive(schema) === schema, name)
})

it("a message's codec can be derived before a suspended schema is defined", () => {
  const codec = JsonCodec.derive(Message.body("early", { x: Schema.suspend(() => Later) }))
  const Later = Schema.ReadonlySet(Schema.Int)
  assert.deepStrictEqual(Schema.encodeSync(codec)({ type: "early", x: new Set([1]) }), { type: "early", x: [1] })
})

const Grow = Message.body("grow", { seen: Ints })
const GrowOk = Message.body("grow_ok", { seen: Ints })
const Relay = Message.body("relay", {})
const grow = { type: "grow", seen: new Set([1]) } as const
const grown = { type: "grow_ok", seen: new Set([1, 2]) } as const
const callGrow = Rpc.call("n1", grow, { sends: Grow, reply: GrowOk })
const outputs = Output.of<typeof Grow.Type | typeof GrowOk.Type>()

/** Answers `grow` with one more member, and `relay` with the result of its own call to n1. */
const grower: Component.Component<
  Component.Received<unknown> | undefined,
  typeof Grow.Type | typeof Relay.Type,
  typeof Grow.Type | typeof GrowOk.Type,
  typeof GrowOk.Type
> = {
  name: "grower",
  requests: Message.union(Grow, Relay),
  sends: Message.union(Grow, GrowOk),
  returns: Message.union(GrowOk),
  initial: undefined,
  step: (waiting, input) => {
    if (input._tag === "Returned") return [undefined, [outputs.reply(Result.getOrThrow(input.result), waiting)]]
    if (input._tag !== "Received") return [waiting, []]
    if (input.message.type === "relay") return [input, [outputs.call("n1", grow)]]
    return [waiting, [outputs.reply({ type: "grow_ok", seen: new Set([...input.message.seen, 2]) })]]
  }
}

const askRelay = (parts: Parts) =>
  TestCluster.use(({ ask }) => ask("n0", { type: "relay" }, GrowOk)).pipe(
    Effect.provide(TestCluster.layer(parts, { nodes: 2, seed: 1 }))
  )

const relayWith = <R>(result: Effect.Effect<unknown, never, R>) =>
  Handler.layer({
    request: Relay,
    sends: [GrowOk],
    override: true,
    handle: (_, { reply }) => Effect.map(result, (body) => [reply(body as typeof grown)])
  })

it.effect.each<[string, Parts]>([
  ["a component's call", Component.layer(grower)],
  ["a handler's call", Layer.merge(Component.layer(grower), relayWith(Effect.orDie(callGrow)))],
  ["a local ask", Layer.unwrap(Effect.map(Component.register(grower), ({ ask }) => relayWith(ask(grow))))]
])("%s returns a Set, and so does TestCluster.ask", ([, parts]) =>
  Effect.map(askRelay(parts), (reply) => assert.deepStrictEqual(reply, grown))
)

it.effect("TestCluster.ask takes a Set or its JSON form, and still sends a malformed request", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    for (const seen of [new Set([1]), [1]]) assert.deepStrictEqual(yield* ask("n0", { ...grow, seen }, GrowOk), grown)
    assert.include(yield* ask("n0", { ...grow, seen: new Set(["a"]) }), { code: 12 })
  }).pipe(Effect.provide(TestCluster.layer(Component.layer(grower), { nodes: 1, seed: 1 })))
)

it.effect("the function of Rpc.layerTest gets and returns the JSON form", () =>
  Effect.gen(function* () {
    const stub = Rpc.Rpc.layerTest((_, { seen }) => {
      assert.deepStrictEqual(seen, [1])
      return Effect.succeed({ type: "grow_ok", seen: [1, 2] })
    })
    assert.deepStrictEqual(yield* Effect.provide(callGrow, stub), grown)
  })
)

it.effect("a workload with Sets is simulated, reported, and replayed from its saved script", () =>
  Effect.gen(function* () {
    const workload = Workload.make({
      name: "grow",
      calls: [Workload.query(Grow, GrowOk)],
      requests: function* () {
        for (;;) yield { ...grow }
      },
      check: () => ({ valid: true, complete: true, problems: [], figures: {} })
    })
    const subject = { parts: Component.layer(grower), workload }
    const scenario = { ...Scenario.defaults, time_limit: 1000, requests: [{ at: 10, node: "n0", request: grow }] }
    const run = yield* Simulation.simulate({ ...subject, scenario })
    const script = yield* Script.parse(Script.format(Script.fromReport(run)))
    const replayed = yield* Simulation.simulate({ ...subject, scenario: yield* toSimulated(script) })
    for (const { history } of [run, replayed]) {
      assert.isAbove(history.operations.length, 1)
      for (const operation of history.operations) {
        assert.deepStrictEqual(operation.reply, grown)
        assert.include(formatContent(operation), "[1, 2]")
      }
    }
  })
)
