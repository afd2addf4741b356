/** Parts whose message schemas come from a second copy of `effect`. */
import { compileFunction } from "node:vm"
import { assert, it } from "@effect/vitest"
import { buildSync } from "esbuild"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { type Bodies, body, type MessageSchema, union } from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { root } from "../../process/Executable.ts"
import { layerLog, type Parts } from "./Cluster.ts"

const { outputFiles } = buildSync({
  stdin: { contents: 'export { Array, Json, String, Struct, tag } from "effect/Schema"', resolveDir: root },
  bundle: true,
  globalName: "copy",
  write: false
})
/** `Schema` of a second copy. */
const Other: typeof Schema = compileFunction(`${outputFiles[0]?.text}; return copy`)()

const handlerOf = (request: MessageSchema) => Handler.layer({ request, handle: () => Effect.void })

const Echo = Handler.layer({
  request: body("echo", { text: Other.String }),
  sends: [body("echo_ok", { text: Other.String })],
  handle: ({ text }, { reply }) => Effect.succeed([reply({ type: "echo_ok", text })])
})

const layerCluster = (parts: Parts, log: Array<string>) =>
  Layer.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 }), layerLog(log))

const goOfOther = body("go", { value: Other.Json })
const [ownCopy, otherCopy] = [union(body("go", {})), union(goOfOther)]

const componentOf = (schemas: Partial<Record<"requests" | "returns" | "sends", Bodies>>) =>
  Component.layer({ name: "c", requests: ownCopy, sends: ownCopy, ...schemas, initial: 0, step: (n) => [n, []] })

it.effect.each<[string, Parts]>([
  ["a field of a handler's request", handlerOf(goOfOther)],
  ["a handler's whole request", handlerOf(Other.Struct({ type: Other.tag("go") }))],
  ["an array", handlerOf(body("go", { values: Other.Array(Schema.Json) }))],
  ["a field of a nested message", handlerOf(body("batch", { first: otherCopy }))],
  [
    "a field of a handler's reply",
    Handler.layer({ request: body("ask", {}), sends: [goOfOther], handle: () => Effect.void })
  ],
  ["a field of a component's request", componentOf({ requests: otherCopy })],
  ["a field that a component sends", componentOf({ sends: otherCopy })],
  ["a field of the reply to a component's call", componentOf({ returns: otherCopy })]
])("a cluster warns once of two copies of effect if the second has made %s", ([, parts]) =>
  Effect.gen(function* () {
    const log: Array<string> = []
    yield* Layer.build(layerCluster(parts, log))
    assertEachMentions(log, ["two copies of effect", "Schema.Json", "npm pack"])
  })
)

it.effect("two parts from a second copy of effect get one warning, and a handler of strings still answers", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const answer = yield* TestCluster.use(({ ask }) => ask("n0", { type: "echo", text: "hi" })).pipe(
      Effect.provide(layerCluster(Layer.merge(Echo, handlerOf(goOfOther)), log))
    )
    assert.deepInclude(answer, { type: "echo_ok", text: "hi" })
    assert.lengthOf(log, 1)
  })
)

it.effect("with one copy of effect, no kind of schema gets the warning of two copies", () =>
  Effect.gen(function* () {
    class Point extends Schema.Class<Point>("Point")({ x: Schema.Int }) {}
    const Tree: Schema.Codec<unknown> = Schema.Struct({ left: Schema.optionalKey(Schema.suspend(() => Tree)) })
    const { Any, BigInt, Boolean, Json, Never, Null, ObjectKeyword, Symbol, Undefined, Unknown, Void } = Schema
    const request = body("go", {
      simple: Schema.Union([Any, BigInt, Boolean, Json, Never, Null, ObjectKeyword, Symbol, Undefined, Unknown, Void]),
      enum: Schema.Enum({ a: 1 }),
      template: Schema.TemplateLiteral(["n", Schema.Int]),
      transformed: Schema.optional(Schema.FiniteFromString.annotate({ title: "a number" })),
      array: Schema.Array(Schema.Int),
      point: Point,
      tree: Tree
    })
    const log: Array<string> = []
    yield* Layer.build(layerCluster(Layer.merge(Gossip.layer, handlerOf(request)), log))
    assert.isEmpty(log)
  })
)

it.effect("the check for two copies of effect lets a JavaScript component with lists for unused schemas start", () =>
  Effect.gen(function* () {
    const list = [] as unknown as Bodies
    const log: Array<string> = []
    yield* Layer.build(layerCluster(componentOf({ sends: list, returns: list }), log))
    assert.isEmpty(log)
  })
)

it.effect.each([
  { where: "a struct", field: Number },
  { where: "a union", field: Schema.Union([Schema.String, Number as never]) }
])("a declared reply with a non-schema in $where stops no node, and hides no second copy of effect", ({ field }) =>
  Effect.gen(function* () {
    const logOf = Effect.fnUntraced(function* (value: typeof Schema.Json) {
      const log: Array<string> = []
      const sends = [body("busy", { retry_ms: field as never, value })]
      const handler = Handler.layer({ request: body("go", {}), sends, handle: () => Effect.void })
      yield* Layer.build(layerCluster(handler, log))
      return log
    })
    assert.isEmpty(yield* logOf(Schema.Json))
    assertEachMentions(yield* logOf(Other.Json), ["two copies of effect"])
  })
)
