/** A handler whose `sends` has several schemas for one type. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf } from "./Cluster.ts"

const refusalOf = (...sends: ReadonlyArray<Message.MessageSchema>) => {
  const handler = Handler.layer({ request: Message.body("get", {}), sends, handle: () => Effect.void })
  return defectOf(Layer.build(TestNode.layer(handler, { seed: 1 })))
}

const getOk = (member: Schema.Codec<unknown>) =>
  Message.body("get_ok", { seen: Schema.ReadonlySet(member), n: Schema.Literal(1n) })

it.effect("a node refuses to start if the last schema of a type in sends lacks a field", () =>
  Effect.map(refusalOf(getOk(Schema.Int), Message.body("get_ok", {})), (refusal) =>
    assertMentions(refusal, "get", "get_ok", "optional")
  )
)

it.effect.each<[string, Message.MessageSchema]>([
  ["different types of a field", getOk(Schema.String)],
  ["the same definition", getOk(Schema.Int)],
  ["one more required field", Schema.Struct({ ...getOk(Schema.Int).fields, a: Schema.Int })],
  ["one more optional field", Schema.Struct({ ...getOk(Schema.Int).fields, a: Schema.optional(Schema.Int) })],
  ["different descriptions", getOk(Schema.Int.annotate({ description: "a value" }))],
  ["different message types", Message.body("other", {})]
])("a node starts if two schemas in sends have %s", ([, other]) =>
  Effect.map(refusalOf(getOk(Schema.Int), other), assert.isUndefined)
)

const wide = Schema.Struct({ a: Schema.Int, b: Schema.Int })
const narrow = Schema.Struct({ a: Schema.Int })

const refusalOfFields = (...fields: ReadonlyArray<Schema.Codec<unknown>>) =>
  refusalOf(...fields.map((x) => Message.body("get_ok", { x })))

const tree = (leaf: Schema.Codec<unknown>): Schema.Codec<unknown> =>
  Schema.suspend(() => Schema.Struct({ leaf, children: Schema.Array(tree(leaf)) }))

it.effect.each<[string, (struct: Schema.Codec<unknown>) => Schema.Codec<unknown>]>([
  ["a struct", (inner) => Schema.Struct({ inner })],
  ["an optional field", (inner) => Schema.Struct({ inner: Schema.optional(inner) })],
  ["a union", Schema.NullOr],
  ["an array", Schema.Array],
  ["a record", (inner) => Schema.Record(Schema.String, inner)],
  ["a Set", Schema.ReadonlySet],
  ["a recursive schema", tree]
])("a field inside %s is refused if the last schema in sends lacks it, but not if it adds it", ([, nest]) =>
  Effect.gen(function* () {
    assertMentions(yield* refusalOfFields(nest(wide), nest(narrow)), "get_ok")
    assert.isUndefined(yield* refusalOfFields(nest(narrow), nest(wide)))
  })
)

it.effect.each<[string, Schema.Codec<unknown>]>([
  ["Unknown", Schema.Unknown],
  ["a record", Schema.Record(Schema.String, Schema.Int)],
  ["a union with the earlier struct", Schema.Union([wide, narrow])]
])("a node starts if the last schema in sends has %s in place of a struct", ([, last]) =>
  Effect.map(refusalOfFields(wide, last), assert.isUndefined)
)
