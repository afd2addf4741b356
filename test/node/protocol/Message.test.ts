/** Every message survives a round trip: encoded, printed, parsed and decoded, it is unchanged. */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Broadcast from "../../../src/node/protocol/Broadcast.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { AnyMessage, assertRoundTrip, Body, encode, members } from "./RoundTrip.ts"

const accepts = (body: unknown) => Result.isSuccess(Schema.decodeUnknownResult(Body)(body))

describe("Message", () => {
  it.prop(
    "a message of any type survives encoding, printing and reading unchanged",
    AnyMessage.fields,
    (sample) => assertRoundTrip(sample),
    { arbitrary: { runs: 150, seed: 1 } }
  )

  it.prop(
    "a printed message has the members of its body in their order, then its ids",
    { body: Body, in_reply_to: Message.MessageId, msg_id: Message.MessageId },
    ({ body, in_reply_to, msg_id }) => {
      const encoded = encode(body)
      const line = Wire.printer()({ src: "n1", dest: "n2", body: encoded, in_reply_to, msg_id })
      const expected = print({ src: "n1", dest: "n2", body: { ...encoded, in_reply_to, msg_id } })
      assert.strictEqual(line, expected)
    },
    { arbitrary: { runs: 300, seed: 2 } }
  )

  it("a union has a guard and a schema for each of its types", () => {
    const body = Schema.decodeSync(Body)({ type: "read" })
    assert.isTrue(Body.guards.read(body))
    assert.isFalse(Body.guards.broadcast(body))
    assert.deepStrictEqual(Object.keys(Body.cases).length, members.length)
  })

  it("a match handles every message by its type", () => {
    const Few = Message.union(Broadcast.Read, Message.ErrorReply)
    const name = Few.match({ read: () => "a read", error: ({ code }) => `error ${code}` })
    assert.strictEqual(name({ type: "read" }), "a read")
    assert.strictEqual(name({ type: "error", code: 13, text: "" }), "error 13")
  })

  it("a match that forgets a type, or misspells it, does not compile", () => {
    const Few = Message.union(Broadcast.Read, Message.ErrorReply)
    // @ts-expect-error -- `error` is missing
    assert.isFunction(Few.match({ read: () => 1 }))
    // @ts-expect-error -- `reed` is not a type of the union
    assert.isFunction(Few.match({ reed: () => 1, error: () => 2 }))
  })

  it("a union without members has no types", () => {
    assert.deepStrictEqual(Object.keys(Message.union().cases), [])
  })

  it.each([
    { type: "init", node_id: "n1", node_ids: ["n1", "n2"], msg_id: 0 },
    { type: "topology", topology: {} },
    { type: "broadcast", message: null, msg_id: 1 },
    { type: "gossip", messages: [] },
    { type: "gossip", message: null },
    { type: "configure", fanout: 1 },
    { type: "configure", meeting_ms: 3_600_000 },
    { type: "configure", fanout: 1_000_000, meeting_ms: 0 },
    { type: "configure", profile: "frugal" },
    { type: "error", code: Message.ErrorCode.crash, text: "", in_reply_to: 0 }
  ])("the body %j is accepted", (body) => {
    assert.isTrue(accepts(body))
  })

  it.each([
    { type: "nothing" },
    {},
    { type: "init", node_id: "", node_ids: [] },
    { type: "init", node_id: "n1", node_ids: [1] },
    { type: "topology", topology: { n1: "n2" } },
    { type: "broadcast" },
    { type: "gossip" },
    { type: "configure" },
    { type: "configure", fanout: -1 },
    { type: "configure", fanout: 1_000_001 },
    { type: "configure", fanout: 2.5 },
    { type: "configure", meeting_ms: -1 },
    { type: "configure", meeting_ms: 3_600_001 },
    { type: "read_ok", messages: 1 },
    { type: "error", code: "13", text: "" }
  ])("the body %j is refused", (body) => {
    assert.isFalse(accepts(body))
  })

  it("a body of a new type has its type and its fields, and decoding leaves out anything else", () => {
    const Add = Message.body("add", { delta: Schema.Int })
    assert.deepStrictEqual(Schema.decodeUnknownSync(Add)({ type: "add", delta: 1, msg_id: 2, more: 3 }), {
      type: "add",
      delta: 1
    })
    assert.isFalse(Schema.is(Add)({ type: "add" }))
    assert.isFalse(Schema.is(Add)({ type: "sub", delta: 1 }))
  })

  it("a body that names an id, another type or another field does not compile", () => {
    const Add = Message.body("add", { delta: Schema.Int })
    type Add = typeof Add.Type
    const right: Add = { type: "add", delta: 1 }
    // @ts-expect-error -- the type is misspelt
    const type: Add = { type: "ad", delta: 1 }
    // @ts-expect-error -- the field is misspelt
    const field: Add = { type: "add", delt: 1 }
    // @ts-expect-error -- the ids of a message are not part of its body
    const id: Add = { type: "add", delta: 1, in_reply_to: 1 }
    assert.deepStrictEqual([right, type, field, id].map(accepts), [false, false, false, false])
  })
})

it("each case of a union's match has the type that its context expects, so a pair needs no annotation", () => {
  const Request = Message.union(Message.body("add", { delta: Schema.Int }), Message.body("read", {}))
  const step = (sum: number, request: typeof Request.Type): readonly [number, ReadonlyArray<string>] =>
    Request.match(request, { add: ({ delta }) => [sum + delta, ["add_ok"]], read: () => [sum, []] })
  assert.deepStrictEqual(step(1, { type: "add", delta: 2 }), [3, ["add_ok"]])
  // @ts-expect-error: the case `read` is missing
  assert.throws(() => Request.match({ type: "read" }, { add: () => 0 }))
  assert.strictEqual<number | string>(Request.match({ type: "read" }, { add: () => 0, read: () => "none" }), "none")
})

it("without a context, a union's match returns the union of its cases' results", () => {
  const Request = Message.union(Message.body("add", { delta: Schema.Int }), Message.body("read", {}))
  const request: typeof Request.Type = { type: "add", delta: 2 }
  const access = Request.match(request, { read: () => ({ key: "sum" }), add: ({ delta }) => ({ key: "sum", delta }) })
  assert.strictEqual<number>("delta" in access ? access.delta : 0, 2)
  const pair = Request.match<readonly [number, string]>(request, { add: () => [1, "add"], read: () => [0, "read"] })
  assert.deepStrictEqual(pair, [1, "add"])
})
