/**
 * What a full node says about the memory that conflicts take.
 */
import { assert, it } from "@effect/vitest"
import { assertMentions } from "../../Mentions.ts"
import { linked } from "./ScriptedMap.ts"

const value = "x".repeat(300_000)
const versionBy = (writer: string, seq: number, key: string) => ({ put: [writer, seq, 1, key], value }) as const

it("a node that is out of memory reports the memory of its conflicts, and rewriting their keys frees it", () => {
  const map = linked({}, { maxHeapBytes: 2 ** 20 })
  map.learn(
    ...["v", "w", "x"].map((writer) => versionBy(writer, 0, "a")),
    versionBy("v", 1, "b"),
    versionBy("w", 1, "b")
  )
  map.learn(versionBy("v", 2, "c"))
  assert.strictEqual(map.readiness, "out-of-memory")
  for (const text of [map.health.notCurrent, map.put("new", 1)["text"]])
    assertMentions(text, "conflicts", "0.9 MB", "--max-memory-mb")
  for (const key of ["a", "b"]) assert.propertyVal(map.put(key, value), "type", "map_put_ok")
  assert.propertyVal(map.put("new", 1), "type", "map_put_ok")
  assert.notInclude(map.put("large", value + value)["text"], "conflict")
})
