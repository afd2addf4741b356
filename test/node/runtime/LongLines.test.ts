/** Which lines a node skips, because they would not fit its heap once they are parsed. */
import { assert, it } from "@effect/vitest"
import * as Lines from "../../../src/node/protocol/Lines.ts"
import * as LongLines from "../../../src/node/runtime/transport/LongLines.ts"
import { assertMentions } from "../../Mentions.ts"

const mebibyte = 2 ** 20
const guard = LongLines.guard(8 * mebibyte)
const listOf = (count: number, element: (index: number) => string) =>
  `[${Array.from({ length: count }, (_, index) => element(index)).join()}]`

it.each([
  ["nested arrays", "[".repeat(200_000) + "]".repeat(200_000)],
  ["empty objects", listOf(100_000, () => "{}")],
  ["objects with different fields", listOf(25_000, (index) => `{"k${index + 1e6}":1}`)],
  ["a string", JSON.stringify("a".repeat(2 * mebibyte))],
  ["a string of half that length with one wide character", JSON.stringify(`ā${"a".repeat(mebibyte)}`)]
])("a line of %s is skipped if it would not fit", (_, line) => {
  const result = guard(line)
  assertMentions(result instanceof Lines.Unreadable ? result.reason : "kept", "heap", "8 MB", "--max-old-space-size")
})

it.each([
  ["a string of brackets", JSON.stringify('[{"'.repeat(300_000))],
  ["objects with the same fields", listOf(25_000, (index) => `{"k":${index + 1e6}}`)],
  ["integers", listOf(100_000, String)]
])("a line of %s is kept, although a shorter line of empty objects is not", (_, line) => {
  assert.strictEqual(guard(line), line)
})
