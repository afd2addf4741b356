/** A value that JSON cannot hold, or a timeout that is no duration, is a defect of the part that has made it. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, message, type Parts } from "./Cluster.ts"

const Go = body("go", {})
const Ok = body("ok", { x: Schema.Unknown })
const { call, reply, send } = Output.of<typeof Ok.Type>()

const component = (output: Output.Output<typeof Ok.Type> | Output.Call<typeof Ok.Type>): Parts =>
  Component.layer({
    name: "c",
    requests: union(Go),
    sends: union(Ok),
    returns: union(Ok),
    initial: 0,
    step: (n) => [n, [output]]
  })

const callingHandler = (x: unknown, timeout: number = 1000): Parts =>
  Handler.layer({
    request: Go,
    handle: () => Effect.asVoid(Rpc.call("n2", { type: "ok", x }, { sends: Ok, reply: Ok, timeout }))
  })

const senders = (x: unknown): ReadonlyArray<Parts> => [
  Handler.layer({ request: Go, sends: [Ok], handle: () => Effect.succeed([reply({ type: "ok", x })]) }),
  callingHandler(x),
  component(send("n2", { type: "ok", x })),
  component(call("n2", { type: "ok", x }))
]

const run = (parts: Parts) =>
  Effect.gen(function* () {
    const node = yield* TestNode
    const [, ...sent] = yield* node.send(init(2), message({ type: "go", msg_id: 2 }))
    return { bodies: sent.map((one) => one.body), defects: (yield* node.defects).map(String) }
  }).pipe(Effect.provide(TestNode.layer(parts, { seed: 1 })))

const assertDefect = (parts: Parts, ...facts: ReadonlyArray<string>) =>
  Effect.map(run(parts), ({ bodies, defects }) => {
    assert.deepStrictEqual(
      bodies.map(({ code }) => code),
      [13]
    )
    assertEachMentions(defects, facts)
  })

it.effect.each<[string, string, unknown]>([
  ["NaN", "ok.x", Number.NaN],
  ["-Infinity", "ok.x.a.1", { a: [1, -Infinity] }],
  ["undefined", "ok.x.0", [undefined]],
  ["bigint", "ok.x", 1n],
  ["Set", "ok.x.seen", { seen: new Set([1]) }],
  ["Map", "ok.x", new Map([[1, 2]])],
  ["Date", "ok.x", new Date(0)]
])("a reply, a message or a call with %s is a defect", ([what, path, x]) =>
  Effect.forEach(senders(x), (parts) => assertDefect(parts, path, what))
)

it.effect("a reply, a message or a call is a defect if a required field under Schema.Unknown is undefined", () =>
  Effect.forEach(senders(undefined), (parts) => assertDefect(parts, "undefined", "Schema.optional", "x"))
)

const replyingWith = (schema: Schema.Codec<unknown, unknown>, x: unknown): Parts =>
  Handler.layer({
    request: Go,
    sends: [body("ok", { x: schema })],
    handle: (_, context) => Effect.succeed([context.reply({ type: "ok", x })])
  })

const Inner = Schema.Struct({ y: Schema.Unknown })

it.effect.each<[string, Schema.Codec<unknown, unknown>, unknown]>([
  ["Any", Schema.Any, undefined],
  ["a union with Unknown", Schema.NullOr(Schema.Unknown), undefined],
  ["a suspended Unknown", Schema.suspend(() => Schema.Unknown), undefined],
  ["a nested struct", Inner, { y: undefined }],
  ["a struct in a list", Schema.Array(Inner), [{ y: 1 }, { y: undefined }]],
  ["a struct in a record", Schema.Record(Schema.String, Inner), { a: { y: undefined } }]
])("a required field that is undefined is a defect under %s", ([, schema, x]) =>
  assertDefect(replyingWith(schema, x), "undefined")
)

const undefinedAsNull = Schema.Unknown.pipe(
  Schema.decodeTo(
    Schema.Unknown,
    SchemaTransformation.transform<unknown, unknown>({ decode: (x) => x ?? undefined, encode: (x) => x ?? null })
  )
)

it.effect.each<[string, Schema.Codec<unknown, unknown>, unknown, string]>([
  ["an optional field", Schema.optional(Schema.Unknown), undefined, "{}"],
  ["an optional key", Schema.optionalKey(Schema.Unknown), undefined, "{}"],
  ["UndefinedOr", Schema.UndefinedOr(Schema.Unknown), undefined, "{}"],
  ["a record", Schema.Record(Schema.String, Schema.Unknown), { a: undefined }, '{"x":{}}'],
  ["a schema that encodes it", undefinedAsNull, undefined, '{"x":null}']
])("undefined is no defect under %s", ([, schema, x, expected]) =>
  Effect.map(run(replyingWith(schema, x)), ({ bodies, defects }) =>
    assert.deepStrictEqual([bodies.map((one) => JSON.stringify({ x: one["x"] })), defects], [[expected], []])
  )
)

it.effect("an undefined member is left out, and other JSON is sent as it is", () =>
  Effect.gen(function* () {
    const json = { list: [null, -1.5, "a", true], bare: Object.assign(Object.create(null), { a: 1 }) }
    for (const parts of senders({ ...json, absent: undefined })) {
      const { bodies, defects } = yield* run(parts)
      assert.deepStrictEqual([bodies.map(({ x }) => x), defects], [[{ ...json, bare: { a: 1 } }], []])
    }
  })
)

it.effect("an instance of a class is sent if its schema says which fields it has", () =>
  Effect.gen(function* () {
    class Point {
      readonly a = 1
    }
    const sends = [body("ok", { x: Schema.Struct({ a: Schema.Int }) })] as const
    const parts = Handler.layer({
      request: Go,
      sends,
      handle: (_, context) => Effect.succeed([context.reply({ type: "ok", x: new Point() })])
    })
    assert.deepStrictEqual((yield* run(parts)).bodies[0]?.["x"], { a: 1 })
  })
)

it.effect.each(["5s" as never, Number.NaN])("a call with the timeout %s is a defect, and is not sent", (timeout) =>
  Effect.forEach(
    [
      callingHandler(1, timeout),
      component(call("n2", { type: "ok", x: 1 }, { timeout })),
      Layer.merge(component(call("n2", { type: "ok", x: 1 })), Layer.succeed(Rpc.CallTimeout, timeout))
    ],
    (parts) => assertDefect(parts, "timeout", String(timeout))
  )
)
