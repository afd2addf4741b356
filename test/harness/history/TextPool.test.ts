/**
 * Prefix sharing is invisible: every message and every reply still has its full content.
 */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { keepDigits } from "../../../src/node/protocol/Literals.ts"
import { TextPool } from "../../../src/harness/history/TextPool.ts"
import { Replies } from "../../../src/harness/history/Replies.ts"

/** The values of a node: a prefix of one of three sequences. A change of sequence models amnesia. */
const Known = Schema.Struct({
  order: Schema.Literals([1, 2, 3]),
  size: Schema.Literals([0, 100, 255, 256, 257, 400, 600])
})

const valuesOf = ({ order, size }: { readonly order: number; readonly size: number }): ReadonlyArray<number> =>
  Array.from({ length: size }, (_, index) => index * order)

const textOf = (values: ReadonlyArray<number>, id: number): string =>
  JSON.stringify({ src: "n0", dest: `c${id}`, body: { type: "read_ok", messages: values, msg_id: id } })

describe("prefix sharing", () => {
  it.effect.prop(
    "every interned text is returned unchanged",
    { reads: Schema.Array(Known) },
    ({ reads }) =>
      Effect.sync(() => {
        const texts = new TextPool()
        const all = reads.map((known, id) => textOf(valuesOf(known), id))
        const kept = all.map((text) => texts.intern("n0", text) ?? (() => text))
        assert.deepStrictEqual(
          kept.map((get) => get()),
          all
        )
      }),
    { arbitrary: { runs: 100, seed: 1 } }
  )

  it.effect.prop(
    "every reply equals its parsed text, even after later replies have extended its list",
    {
      reads: Schema.Array(
        Schema.Struct({ list: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 7 })), isKept: Schema.Boolean })
      )
    },
    ({ reads }) =>
      Effect.sync(() => {
        const numbers = valuesOf({ order: 1, size: 100 }).join(", ")
        // Each text but the first and the last two extends the previous one, though not always at an element boundary.
        const lists = [
          numbers,
          `${numbers}, 7`,
          `${numbers}, 7, 1.0, 9007199254740993, "]", [[], "[", {"msg_id": 1.0}]`,
          `${numbers}, 7, 1.0, 9007199254740993, "]", [[], "[", {"msg_id": 1.0}], 2`,
          `${numbers}, 7, 1.0, 9007199254740993, "]", [[], "[", {"msg_id": 1.0}], 25`,
          `${numbers}, 7, 1.0, 9007199254740993, "]", [[], "[", {"msg_id": 1.0}], 25.5, null`,
          `${numbers}], "more": [1`,
          "1, 2"
        ]
        const texts = reads.map(
          ({ list }, id) =>
            `{"src": "n0", "dest": "c1", "body": {"type": "read_ok", "messages": [${lists[list]}], "msg_id": ${id}}}`
        )
        const replies = new Replies()
        const found = texts.map((text, index) => {
          const { body } = Result.getOrThrow(replies.read("n0", text))
          const reply = { ...body, type: "read_ok" }
          if (reads[index]?.isKept === true) replies.keep(reply)
          return reply
        })
        const expected = texts.map((text) => JSON.parse(keepDigits(text)).body)
        assert.deepStrictEqual(found, expected)
        assert.strictEqual(JSON.stringify(found), JSON.stringify(expected))
      }),
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it("a reply that is not JSON is rejected with the reason, whatever was read before", () => {
    const replies = new Replies()
    const numbers = valuesOf({ order: 1, size: 300 }).join(", ")
    const textOfList = (list: string) =>
      `{"src": "n0", "dest": "c1", "body": {"type": "read_ok", "messages": [${list}]}}`
    const reply = { ...Result.getOrThrow(replies.read("n0", textOfList(numbers))).body, type: "read_ok" }
    replies.keep(reply)
    for (const more of [",", " 1", ", 01", "]"]) {
      assert.match(Result.getOrThrow(Result.flip(replies.read("n0", textOfList(numbers + more)))).reason, /^not JSON/)
    }
  })

  it("three hundred reads of a growing set take no more memory than a few", () => {
    setFlagsFromString("--expose-gc")
    const collect: unknown = runInNewContext("gc")
    const used = () => {
      if (typeof collect !== "function") return assert.fail("there is no collector to call")
      collect()
      return process.memoryUsage().heapUsed
    }
    const texts = new TextPool()
    const replies = new Replies()
    const before = used()
    const kept = Array.from({ length: 300 }, (_, id) => {
      const text = textOf(valuesOf({ order: 1, size: 20 * id }), id)
      const reply = { ...Result.getOrThrow(replies.read("n0", text)).body, type: "read_ok" }
      replies.keep(reply)
      return { text: texts.intern("n0", text), reply }
    })
    // Unshared, each would take 41 kB on average.
    assert.isBelow((used() - before) / kept.length, 2000)
  })
})
