/**
 * The format of a journal. What was written once must be readable for ever.
 */
import { readFileSync } from "node:fs"
import { crc32 } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Records from "../../../src/service/journal/Records.ts"
import type { Entry } from "../../../src/node/runtime/persistence/Journal.ts"
import { Machine } from "./Machine.ts"

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)
const add = (at: number, ...values: ReadonlyArray<Schema.Json>): Entry => ({ set: "gossip", kind: "add", at, values })

describe("the format of a journal", () => {
  it("the journal of the first version still decodes to the same records", () => {
    const machine = new Machine().write(readFileSync("test/samples/journal-1.txt"))
    assert.deepStrictEqual(Result.getOrThrow(machine.replay()), [
      add(1797720000000, "forgotten by the snapshot"),
      { set: "gossip", kind: "anew", at: 1797720000100 },
      add(1797720000100, 1, 2.5, -3e300, "grüß 東京 🦊", null),
      { set: "flags", kind: "put", at: 1797720000200, key: "dark-mode", value: true, until: null },
      add(1797720000300, { a: 1, b: [true, { a: "\0\ud800" }] }, [])
    ])
  })

  it("the header of a journal is that of the first version", () => {
    assert.strictEqual(text(Records.header), '28cfafea {"journal":"maelstrom-gossip","version":1}\n')
  })

  it.each([
    ["", "is no journal"],
    ["no journal\n", "is no journal"],
    ['28cfafea {"journal":"maelstrom-gossip","version":2}\n', "is no journal"],
    ['28cfafea {"journal":"maelstrom-gossip","version":1}', "is no journal"],
    ['03e2fc29 {"journal":"maelstrom-gossip","version":2}\n', "has version 2"]
  ])("replay refuses the file %j, and says that it %s", (content, reason) => {
    const refusal = Result.getOrThrow(Result.flip(new Machine().write(Buffer.from(content)).replay()))
    assert.include(refusal.message, reason)
  })

  it.effect.prop(
    "a line is the CRC-32 of a record's JSON and that JSON, and decodes to the record",
    { values: Schema.Array(Schema.String) },
    ({ values }) =>
      Effect.sync(() => {
        const entries = values.map((value, at) => add(at, value))
        const lines = entries
          .map((entry) => JSON.stringify(entry))
          .map((json) => `${crc32(json).toString(16).padStart(8, "0")} ${json}`)
        assert.strictEqual(text(Records.encode(entries)), lines.map((line) => `${line}\n`).join(""))
        assert.deepStrictEqual(
          lines.map((line) => Records.decode(Buffer.from(line))),
          entries
        )
      }),
    { arbitrary: { runs: 200, seed: 1 } }
  )
})
