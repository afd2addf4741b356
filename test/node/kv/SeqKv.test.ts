/**
 * Which stale reads seq-kv allows, and which it does not.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as SeqKv from "../../../src/node/kv/SeqKv.ts"
import { cas, read, start, write } from "./Client.ts"

/** A schedule: which node writes the next integer to the key, or reads it. */
const Turns = Schema.Array(
  Schema.Struct({ node: Schema.Literals(["n1", "n2", "n3"]), f: Schema.Literals(["read", "write"]) })
).check(Schema.isMaxLength(SeqKv.maxStates - 1))

const property = { arbitrary: { runs: 300, seed: 1 } }

/** The value in a read reply, for a key that counts up from 1; 0 if the key does not exist. */
const shown = (reply: { readonly [name: string]: unknown }): number =>
  reply["type"] === "read_ok" ? Number(reply["value"]) : 0

describe("seq-kv", () => {
  it.effect.prop(
    "seq-kv gives read-your-writes and monotonic reads if there are fewer than 32 changes",
    { turns: Turns, seed: Schema.Int },
    Effect.fnUntraced(function* ({ seed, turns }) {
      const ask = yield* start(SeqKv.service, seed)
      const seen = new Map<string, number>()
      let newest = 0
      for (const { f, node } of turns) {
        if (f === "write") {
          ask(node, write("x", ++newest))
          seen.set(node, newest)
        } else {
          const value = shown(ask(node, read("x")))
          assert.isAtLeast(value, seen.get(node) ?? 0)
          seen.set(node, value)
        }
      }
    }),
    property
  )

  it.effect("seq-kv returns each of the last 32 states to read-only clients, including the newest", () =>
    Effect.gen(function* () {
      const ask = yield* start(SeqKv.service, 1)
      for (let value = 1; value <= 100; value++) ask("n1", write("x", value))
      const values = new Set(Array.from({ length: 2000 }, (_, reader) => shown(ask(`c${reader}`, read("x")))))
      assert.deepStrictEqual(
        [...values].toSorted((a, b) => a - b),
        Array.from({ length: 32 }, (_, index) => 69 + index)
      )
    })
  )

  it.effect("seq-kv eventually returns the newest state to a read-only node, and nothing older after that", () =>
    Effect.gen(function* () {
      const ask = yield* start(SeqKv.service, 1)
      for (let value = 1; value <= 20; value++) ask("n1", write("x", value))
      const values = Array.from({ length: 100 }, () => shown(ask("n2", read("x"))))
      assert.isBelow(values[0] ?? 0, 20)
      assert.deepStrictEqual(new Set(values.slice(values.indexOf(20))), new Set([20]))
    })
  )

  it.effect("seq-kv never returns a state older than a node's own write, however often others write", () =>
    Effect.gen(function* () {
      const ask = yield* start(SeqKv.service, 1)
      for (let value = 1; value <= 300; value++) {
        ask(`n${value % 3}`, write("x", value))
        for (let node = 0; node < 3; node++) assert.isAtLeast(shown(ask(`n${node}`, read("x"))), value - 2)
      }
    })
  )

  it.effect("seq-kv may go back in time for a node that has missed 32 states or more, as Maelstrom's does", () =>
    Effect.gen(function* () {
      const ask = yield* start(SeqKv.service, 1)
      for (let value = 1; value <= 1000; value++) ask("n1", write("x", value))
      const values = Array.from({ length: 10 }, () => shown(ask("n2", read("x"))))
      assert.isTrue(values.some((value, index) => value < (values[index - 1] ?? 0)))
      for (const value of values) assert.isAtLeast(value, 1001 - SeqKv.maxStates)
    })
  )

  it.effect("seq-kv may order a write that changes nothing into the past", () =>
    Effect.gen(function* () {
      // The history that Maelstrom's documentation gives as an example of a legal one.
      const ask = yield* start(SeqKv.service, 1)
      ask("n1", write("x", 1))
      assert.deepStrictEqual(ask("n2", { ...cas("x", 1, 2), create_if_not_exists: true }), { type: "cas_ok" })
      assert.deepStrictEqual(ask("n1", write("x", 1)), { type: "write_ok" })
      assert.strictEqual(shown(ask("n2", read("x"))), 2)
    })
  )

  it.effect.prop(
    "a counter in seq-kv grows by one for each cas that succeeds, even if clients read stale values meanwhile",
    { turns: Schema.Array(Schema.Literals(["n1", "n2", "n3"])), seed: Schema.Int },
    Effect.fnUntraced(function* ({ seed, turns }) {
      const ask = yield* start(SeqKv.service, seed)
      let succeeded = 0
      for (const node of turns) {
        const value = shown(ask(node, read("x")))
        const reply = ask(node, { ...cas("x", value, value + 1), create_if_not_exists: true })
        if (reply["type"] === "cas_ok") succeeded++
        else assert.include([20, 22], reply["code"])
      }
      ask("n9", write("n9 was here", 1))
      assert.strictEqual(shown(ask("n9", read("x"))), succeeded)
    }),
    property
  )
})
