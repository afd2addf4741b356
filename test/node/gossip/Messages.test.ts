/**
 * Every gossip message survives a round trip over the wire, where the four kinds of `gossip` and the two kinds of
 * `gossip_sketch` are distinguished by which fields are present.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { Gossip, Request, Sent } from "../../../src/node/replication/Messages.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import type { Tagged } from "../../../src/node/protocol/Message.ts"
import { Value, Values } from "../../../src/node/protocol/Value.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { withoutNegativeZero } from "../protocol/Json.ts"

const line = (body: unknown) => print({ src: "n2", dest: "n1", body })

const reading = Wire.reader(Request.cases)
const encodeSent = Wire.encoder<Sent>(Sent.cases)
const encodeRequest = Wire.encoder<Tagged>(Request.cases)

/** Decodes a wire body as a node does. */
const read = (body: unknown) => {
  const what = reading(line(body))
  return what._tag === "Received" ? what.message : assert.fail(refusal(body))
}

/** Why a node refuses a body. */
const refusal = (body: unknown) => {
  const what = reading(line(body))
  switch (what._tag) {
    case "Received":
      return "it is taken"
    case "Refused":
      return what.text
    case "Unreadable":
      return what.reason
    case "Answer":
      return "it answers a call"
  }
}

/** Normalizes a body for comparison: JSON has neither −0 nor undefined members. */
const asJson = (body: Tagged) => {
  const known = Object.entries(body).filter(([, member]) => member !== undefined)
  return withoutNegativeZero(Object.fromEntries(known))
}

describe("gossip messages", () => {
  it.prop(
    "any gossip message survives encoding, printing, parsing and decoding unchanged",
    { body: Request },
    ({ body }) => {
      const what = reading(line(encodeRequest(body)))
      if (what._tag !== "Received") return assert.fail(what._tag)
      const { message, ...header } = what
      assert.deepStrictEqual(asJson(message), asJson(body))
      assert.deepStrictEqual(header, { _tag: "Received", from: "n2", to: "n1", id: undefined, isReply: false })
    },
    { arbitrary: { runs: 1000, seed: 1 } }
  )

  it.prop(
    "a gossip of any kind survives encoding and decoding unchanged",
    { gossip: Gossip },
    ({ gossip }) => {
      const again = Schema.decodeSync(Gossip)(Schema.encodeSync(Gossip)(gossip))
      assert.deepStrictEqual(asJson(again), asJson(gossip))
    },
    { arbitrary: { runs: 500, seed: 1 } }
  )

  const confirmed = { up_to: 1000, count: 3, sum: 5 }
  const wire: ReadonlyArray<readonly [what: string, gossip: Gossip, text: string]> = [
    [
      "a forward, which has values alone,",
      { type: "gossip", kind: "forward", values: [1, { a: [] }] },
      `{"type": "gossip", "messages": [1, {"a": []}]}`
    ],
    ["a forward of nothing", { type: "gossip", kind: "forward", values: [] }, `{"type": "gossip", "messages": []}`],
    [
      "an arrival, which names the meeting,",
      { type: "gossip", kind: "arrival", values: ["x"], meeting: 460, needed: undefined },
      `{"type": "gossip", "messages": ["x"], "meeting": 460}`
    ],
    [
      "an arrival that reports a needed wait",
      { type: "gossip", kind: "arrival", values: ["x"], meeting: 460, needed: 120 },
      `{"type": "gossip", "messages": ["x"], "meeting": 460, "needed": 120}`
    ],
    [
      "a list, which names the host's wait,",
      { type: "gossip", kind: "list", values: ["x"], meeting: 460, wait: 90, needed: undefined, earlier: undefined },
      `{"type": "gossip", "messages": ["x"], "meeting": 460, "wait": 90}`
    ],
    [
      "a list with all optional fields",
      {
        type: "gossip",
        kind: "list",
        values: [],
        meeting: 1460,
        wait: 0,
        needed: 12.5,
        earlier: { ago: 460, count: 3, sum: 5 }
      },
      `{"type": "gossip", "messages": [], "meeting": 1460, "wait": 0, "needed": 12.5, "ago": 460, "count": 3, "sum": 5}`
    ],
    [
      "a comparison, which has no values and a digest,",
      { type: "gossip", kind: "compare", confirmed },
      `{"type": "gossip", "messages": [], "confirmed": {"up_to": 1000, "count": 3, "sum": 5}}`
    ]
  ]
  for (const [what, gossip, text] of wire) {
    it(`${what} has the expected wire form, in both directions`, () => {
      assert.strictEqual(print(encodeSent(gossip)), text)
      assert.deepStrictEqual<unknown>(asJson(read(JSON.parse(text))), asJson(gossip))
    })
  }

  const Begin = Schema.Int.check(Schema.isBetween({ minimum: -1_000_000, maximum: 2_000_000_000_000 }))
  const Millis = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 100_000 }))

  it.prop(
    "whatever fields a gossip has, its values are exactly those in `messages` and `message`",
    {
      messages: Schema.UndefinedOr(Values),
      message: Schema.UndefinedOr(Value),
      meeting: Schema.UndefinedOr(Begin),
      wait: Schema.UndefinedOr(Millis),
      needed: Schema.UndefinedOr(Millis),
      confirmed: Schema.UndefinedOr(Schema.Struct({ up_to: Begin, count: Schema.Int, sum: Schema.Int })),
      ago: Schema.UndefinedOr(Millis),
      count: Schema.UndefinedOr(Schema.Int),
      sum: Schema.UndefinedOr(Schema.Int)
    },
    ({ message, messages, ...fields }) => {
      const body = { type: "gossip", messages, message, ...fields }
      if (messages === undefined && message === undefined) {
        assert.match(refusal(body), /^gossip: messages: /)
        return
      }
      const all = [...(messages ?? []), ...(message === undefined ? [] : [message])]
      const gossip = Schema.decodeUnknownSync(Gossip)(JSON.parse(print(body)))
      const values = gossip.kind === "compare" ? [] : gossip.values
      assert.deepStrictEqual(withoutNegativeZero(values), withoutNegativeZero(all))
      const { confirmed: digest, meeting, wait } = fields
      const kind =
        meeting === undefined
          ? digest === undefined || all.length > 0
            ? "forward"
            : "compare"
          : wait === undefined
            ? "arrival"
            : "list"
      assert.strictEqual(gossip.kind, kind)
    },
    { arbitrary: { runs: 500, seed: 1 } }
  )

  it.prop(
    "a peer that reads only the `messages` of a gossip learns all values that a node sends",
    { gossip: Gossip },
    ({ gossip }) => {
      const { messages } = Schema.encodeSync(Gossip)(gossip)
      assert.deepStrictEqual(messages, gossip.kind === "compare" ? [] : gossip.values)
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it.each([
    { type: "gossip", messages: [] },
    { type: "gossip", message: null },
    { type: "gossip", message: false, extra: 1 },
    { type: "gossip", messages: [1], wait: 5 },
    { type: "gossip", messages: [1], confirmed: { up_to: 1, count: 0, sum: 0 } },
    { type: "gossip_sketch", part: 0, parts: 1, hashes: [] },
    { type: "gossip_sketch", part: 31, parts: 32, cells: [0, 0, 0, 0, 0, 0, 0, 0, 0] },
    { type: "gossip_repair", messages: [], want: [] },
    { type: "gossip_stats" },
    { type: "configure", fanout: 1 },
    { type: "configure", meeting_ms: 3_600_000 },
    { type: "configure", attendance: 0.5 },
    { type: "configure", fanout: 1_000_000, meeting_ms: 0 }
  ])("the gossip message %j is accepted", (body) => {
    assert.strictEqual(read(body).type, body.type)
  })

  it.each([
    [{ type: "gossip" }, /^gossip: messages: /],
    [{ type: "gossip", messages: 1 }, /^gossip: messages: .*array/],
    [{ type: "gossip", messages: null }, /^gossip: messages: /],
    [{ type: "gossip", messages: { 0: 1 } }, /^gossip: messages: /],
    [{ type: "gossip", messages: [1], meeting: "noon" }, /^gossip: meeting: /],
    [{ type: "gossip", messages: [1], meeting: null }, /^gossip: meeting: /],
    [{ type: "gossip", messages: [1], meeting: 1e15 }, /^gossip: meeting: /],
    [{ type: "gossip", messages: [1], meeting: 1, wait: -1 }, /^gossip: wait: /],
    [{ type: "gossip", messages: [1], meeting: 1, wait: 1e15 }, /^gossip: wait: /],
    [{ type: "gossip", messages: [1], meeting: 1, needed: -1 }, /^gossip: needed: /],
    [{ type: "gossip", messages: [1], meeting: 1, needed: 1e308 }, /^gossip: needed: /],
    [{ type: "gossip", messages: [1], meeting: 1, wait: 1, ago: -1e15 }, /^gossip: ago: /],
    [{ type: "gossip", messages: [], confirmed: { up_to: 1e300, count: 1, sum: 1 } }, /^gossip: confirmed\.up_to: /],
    [
      { type: "gossip_sketch", part: 0, parts: 1, hashes: [], confirmed: { up_to: -1e15, count: 1, sum: 1 } },
      /^gossip_sketch: confirmed\.up_to: /
    ],
    [{ type: "gossip", messages: [], ago: "5" }, /^gossip: ago: /],
    [{ type: "gossip", messages: [], count: 1.5 }, /^gossip: count: /],
    [{ type: "gossip", messages: [], confirmed: 5 }, /^gossip: confirmed: /],
    [{ type: "gossip", messages: [], confirmed: { count: 1, sum: 1 } }, /^gossip: confirmed\.up_to: /],
    [{ type: "gossip", messages: [], confirmed: { up_to: 1, count: 1.5, sum: 1 } }, /^gossip: confirmed\.count: /],
    [{ type: "gossip", messages: [], confirmed: { up_to: 1, count: 1 } }, /^gossip: confirmed\.sum: /],
    [{ type: "gossip_ok", messages: [1] }, /^gossip_ok: .*not support/],
    [{ type: "gossip_sketch", part: -1, parts: 1, hashes: [] }, /^gossip_sketch: part: /],
    [{ type: "gossip_sketch", part: 0, parts: 0, hashes: [] }, /^gossip_sketch: parts: /],
    [{ type: "gossip_sketch", part: 0, parts: 1 }, /^gossip_sketch: cells: .*hashes/],
    [{ type: "gossip_sketch", part: 0, parts: 1, cells: [1, 2, 3] }, /^gossip_sketch: cells: must be three tables /],
    [{ type: "gossip_sketch", part: 0, parts: 1, cells: [] }, /^gossip_sketch: cells: must be three tables /],
    [{ type: "gossip_repair", messages: [] }, /^gossip_repair: want: /],
    [{ type: "gossip_repair", messages: [], want: ["x"] }, /^gossip_repair: want\.0: /],
    [{ type: "configure" }, /^configure: give at least one of profile, fanout, /],
    [{ type: "configure", fanout: -1 }, /^configure: fanout: .*integer.* 0 .*1,000,000/],
    [{ type: "configure", fanout: 2.5 }, /^configure: fanout: /],
    [{ type: "configure", meeting_ms: 3_600_001 }, /^configure: meeting_ms: /],
    [{ type: "read_ok", messages: [] }, /^read_ok: .*not support/]
  ] as const)("the gossip message %j is refused, and the field is named", (body, text) => {
    assert.match(refusal(body), text)
  })

  it("a misspelt type, kind or field of what is sent does not compile", () => {
    const sent: ReadonlyArray<Sent> = [
      { type: "gossip", kind: "forward", values: [] },
      // @ts-expect-error -- the type is misspelt
      { type: "gosip", kind: "forward", values: [] },
      // @ts-expect-error -- the kind is misspelt
      { type: "gossip", kind: "forwrad", values: [] },
      // @ts-expect-error -- `messages` is the name on the wire only
      { type: "gossip", kind: "forward", messages: [] },
      // @ts-expect-error -- a field that a forward does not have
      { type: "gossip", kind: "forward", values: [], confirmed },
      // @ts-expect-error -- a field of the other kind of summary
      { type: "gossip_sketch", kind: "hashes", part: 0, parts: 1, cells: [] },
      // @ts-expect-error -- a field is left out
      { type: "gossip_repair", messages: [] }
    ]
    assert.lengthOf(sent, 7)
  })

  it.each([
    { type: "gossip", messages: [1], meeting: 5, wait: 2, needed: 1, ago: 3, count: 3, sum: 5 },
    { type: "gossip_sketch", part: 1, parts: 32, hashes: [7] },
    { type: "gossip_sketch", part: 1, parts: 32, cells: [1, 7, 3, 1, 7, 3, 1, 7, 3] },
    { type: "gossip_sketch", part: 0, parts: 1, confirmed, hashes: [7] },
    { type: "gossip_sketch", part: 0, parts: 1, confirmed, cells: [1, 7, 3, 1, 7, 3, 1, 7, 3] },
    { type: "gossip_repair", messages: [{}], want: [3] }
  ])("the gossip message %j is printed exactly as it was read", (body) => {
    assert.strictEqual(print(encodeRequest(read(body))), print(body))
  })

  it("the field `pulls`, which a node of 0.9.0 adds to a summary, is ignored", () => {
    const summary = { type: "gossip_sketch", part: 1, parts: 32, hashes: [7] }
    assert.deepStrictEqual(read({ ...summary, pulls: true }), read(summary))
  })
})
