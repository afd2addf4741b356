/** Reads an input as `import` does, without a node. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Entries from "../../../src/cli/client/import/Entries.ts"
import type { Pass } from "../../../src/cli/client/import/Findings.ts"
import type { Template } from "../../../src/cli/client/import/List.ts"

export const passOf = (chunks: ReadonlyArray<Uint8Array>, template?: Template): Pass =>
  Entries.recognise(Stream.fromIterable(chunks), { bytes: 1000, source: "the test's" }, template, {
    column: undefined,
    conditions: []
  }).pipe(
    Effect.map(({ pass }) => pass),
    Stream.unwrap
  )

/** The keys and the messages of an input, which must be the same whether it comes at once or in pairs of bytes. */
export const read = Effect.fnUntraced(function* (input: Buffer | string, template?: Template, chunkSizes = [2, 3]) {
  const bytes = Buffer.from(input)
  const readIn = (size: number) => {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size)
    )
    return passOf(chunks, template).pipe(
      Stream.flattenIterable,
      Stream.filter((found) => found._tag === "Entry" || "message" in found),
      Stream.map((found) => (found._tag === "Entry" ? found.entry.key : `${found._tag}: ${found.message}`)),
      Stream.runCollect
    )
  }
  const whole = yield* readIn(bytes.length + 1)
  for (const size of chunkSizes) assert.deepStrictEqual(yield* readIn(size), whole)
  return whole
})
export const template = { prefix: "b/", value: true }
export const addresses = ["203.0.113.9", "198.51.100.0/24", "2001:db8::1", "2001:db8::/32", "bücher.example"]

export const keysOf = (found: ReadonlyArray<string>) =>
  found.flatMap((one) => (one.startsWith("b/") ? one.slice(2) : []))
