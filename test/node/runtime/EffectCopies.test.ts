/** Parts whose message schemas come from a second copy of `effect`. */
import { compileFunction } from "node:vm"
import { assert, it } from "@effect/vitest"
import { buildSync } from "esbuild"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { type Bodies, body, type MessageSchema, union } from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertMentions } from "../../Mentions.ts"
import { root } from "../../process/Executable.ts"
import { defectOf, type Parts } from "./Cluster.ts"

const { outputFiles } = buildSync({
  stdin: {
    contents: 'export { Array, Json, Struct, tag } from "effect/Schema"; export { runPromise } from "effect/Effect"',
    resolveDir: root
  },
  bundle: true,
  globalName: "copy",
  write: false
})
/** Parts of a second copy. */
const Other: typeof Schema & Pick<typeof Effect, "runPromise"> = compileFunction(
  `${outputFiles[0]?.text}; return copy`
)()

const handlerOf = (request: MessageSchema) => Handler.layer({ request, handle: () => Effect.void })

const refusalOf = (parts: Parts) => defectOf(Layer.build(TestCluster.layer(parts, { nodes: 3, seed: 1 })))

const goOfOther = body("go", { value: Other.Json })
const ownCopy = union(body("go", {}))
const otherCopy = union(goOfOther)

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
])("a node refuses to start if a second copy of effect has made %s", ([, parts]) =>
  Effect.map(refusalOf(parts), (refusal) =>
    assertMentions(refusal, "two copies of effect", "npm pack", "server.deps.inline")
  )
)

it("a node without schemas of its own refuses to start if a second copy of effect runs it", async () => {
  const transport = { incoming: Stream.empty, send: () => Effect.void }
  const node = defectOf(Effect.provideService(Node.run(Gossip.layer), Transport, transport))
  assertMentions(await Other.runPromise(node), "two copies of effect")
  assert.isUndefined(await Effect.runPromise(node))
})

it.effect("with one copy of effect, no kind of schema is refused", () =>
  Effect.gen(function* () {
    class Point extends Schema.Class<Point, { readonly brand: unique symbol }>("Point")({ x: Schema.Int }) {}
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
    assert.isUndefined(yield* refusalOf(Layer.merge(Gossip.layer, handlerOf(request))))
  })
)

it.effect("the check for two copies of effect lets a JavaScript component with lists for unused schemas start", () =>
  Effect.gen(function* () {
    const list = [] as unknown as Bodies
    assert.isUndefined(yield* refusalOf(componentOf({ sends: list, returns: list })))
  })
)

it.effect.each([
  { where: "a struct", field: Number },
  { where: "a union", field: Schema.Union([Schema.String, Number as never]) }
])("a declared reply with a non-schema in $where stops no node, and hides no second copy of effect", ({ field }) =>
  Effect.gen(function* () {
    const handlerWith = (value: typeof Schema.Json) =>
      Handler.layer({
        request: body("go", {}),
        sends: [body("busy", { retry_ms: field as never, value })],
        handle: () => Effect.void
      })
    assert.isUndefined(yield* refusalOf(handlerWith(Schema.Json)))
    assertMentions(yield* refusalOf(handlerWith(Other.Json)), "two copies of effect")
  })
)
