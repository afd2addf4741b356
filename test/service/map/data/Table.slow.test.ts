/** The replay of a long journal into a table. */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { held, replay, shown } from "./Tables.ts"

describe("the table of the map", () => {
  it("a replay of 60,000 overwrites, more than one sorted batch, gives each key its last value", () => {
    const writes = Arr.makeBy(60_000, (seq) => ({
      put: ["a", seq, seq, `k${(7 * seq) % 50}`],
      value: seq,
      ...(seq < 50 ? {} : { gone: [["a", seq - 50, seq - 49]] })
    }))
    const table = replay(...Arr.chunksOf(writes, 1000))
    for (const write of writes.slice(-50)) assert.deepStrictEqual(shown(table, String(write.put[3])), [write.value])
    assert.lengthOf(held(table), 50)
  })
})
