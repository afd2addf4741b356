/** The initial sync in the journal. */
import { assert, it } from "@effect/vitest"
import { begun, done, flag, recordsOf, restore } from "../../../src/node/runtime/persistence/InitialSync.ts"

const waiting = { isDone: false, sources: ["a"] }
const write = { set: "map", kind: "merge", at: 0 }
const partial = [...recordsOf(begun, waiting, 0), flag(write, waiting)]

it.each([
  { has: "only its node's own writes", records: [flag(write, begun)], expected: begun },
  { has: "a part of a source's data", records: partial, expected: waiting },
  { has: "a compacted part", records: [{ ...write, kind: "anew" }, ...partial], expected: waiting },
  { has: "the end of the initial sync", records: [...partial, ...recordsOf(waiting, done, 0)], expected: done },
  { has: "records of a version before 0.7.0", records: [write], expected: done },
  { has: "a part, and a write after a rollback", records: [...partial, write], expected: done },
  { has: "a flagged record behind an earlier version's", records: [write, ...partial], expected: done }
])("replaying a journal that has $has gives the initial sync state $expected", ({ expected, records }) => {
  assert.deepStrictEqual(records.reduce(restore, begun), expected)
})
