/** A user's schema that throws costs one request, and is reported as a defect. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as SchemaGetter from "effect/SchemaGetter"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import { replyTo, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { init, layerLog, message } from "../runtime/Cluster.ts"

const throwing = Schema.String.check(Schema.makeFilter((text) => new URL(text).protocol === "https:"))
const wait = SchemaGetter.transformEffect((text: string) =>
  text === "bad" ? Effect.promise(async () => text) : Effect.succeed(text)
)
const asynchronous = Schema.String.pipe(Schema.decode({ decode: wait, encode: wait }))

const Link = (url: Schema.Codec<string>) => Message.body("link", { url })
const Plain = Link(Schema.String)
const echo = Rpc.Rpc.layerTest((_, body) => Effect.succeed(body))

const cases = ["request", "reply", "call", "reply to a call"].flatMap((place) => [
  { place, schema: Link(throwing), named: "Invalid URL" },
  { place, schema: Link(asynchronous), named: "must not be asynchronous" }
])

it.effect.each(cases)(
  "a defect in the schema of a $place fails only one request, with $named",
  ({ named, place, schema }) => {
    const at = (name: string) => (name === place ? schema : Plain)
    const handler = Handler.layer({
      request: at("request"),
      sends: [at("reply")],
      handle: (request, { reply }) =>
        Effect.map(Rpc.call("n2", request, { sends: at("call"), reply: at("reply to a call") }), (body) => [
          reply(body)
        ])
    })
    const log: Array<string> = []
    return Effect.gen(function* () {
      const { defects, send } = yield* TestNode
      yield* send(init(1))
      const link = (msg_id: number, url: string) => message({ type: "link", msg_id, url })
      const sent = yield* send(link(1, "https://a.example"), link(2, "bad"), link(3, "https://b.example"))
      const replies = [1, 2, 3].map((id) => sent.find(({ body }) => body["in_reply_to"] === id)?.body)
      assert.deepStrictEqual(
        replies.map((body) => body?.["code"] ?? body?.["type"]),
        ["link", 13, "link"]
      )
      assertMentions(String(replies[1]?.["text"]), named)
      assertEachMentions(log, ["link", named])
      assertEachMentions((yield* defects).map(String), ["link", named])
    }).pipe(Effect.provide(Layer.provide(TestNode.layer(Layer.provide(handler, echo), { seed: 1 }), layerLog(log))))
  }
)

it.effect("a component's call returns with BadReply if the schema of the reply throws", () => {
  const { call, send: sendTo } = Output.of<typeof Plain.Type>()
  const caller = Component.layer({
    name: "caller",
    requests: Message.union(Plain),
    sends: Message.union(Plain),
    returns: Message.union(Link(throwing)),
    initial: 0,
    step: (state, input) => {
      if (input._tag === "Received") return [state, [call("n2", input.message)]]
      if (input._tag !== "Returned" || input.result._tag === "Success") return [state, []]
      return [state, [sendTo("c1", { type: "link", url: input.result.failure._tag })]]
    }
  })
  return Effect.gen(function* () {
    const { defects, send } = yield* TestNode
    const calls = yield* Effect.andThen(send(init(2)), send(message({ type: "link", url: "bad" })))
    const sent = yield* Effect.forEach(calls, (one) => send(replyTo(one, one.body)))
    assert.deepStrictEqual(
      sent.flat().map(({ body }) => body["url"]),
      ["BadReply"]
    )
    assertEachMentions((yield* defects).map(String), ["caller", "Invalid URL"])
  }).pipe(Effect.provide(TestNode.layer(caller, { seed: 1 })))
})
