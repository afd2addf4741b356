/** `import` parses a list once if its entries fit into the cache, and again if they do not. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { cached } from "../../../src/cli/client/import/Cache.ts"
import { passOf, template } from "./ImportReader.ts"

const chunks = ["192.0.2.1\noops\n", "bücher.example\n192.0.2.4-192.0.2.8\n"].map((text) => Buffer.from(text))

it.effect.each([
  { maxBytes: 1000, readCount: 1 },
  { maxBytes: 150, readCount: 3 }
])("with a cache of $maxBytes bytes, three passes agree, and read the list $readCount times", (expected) =>
  Effect.gen(function* () {
    let readCount = 0
    const counted = Stream.onStart(
      passOf(chunks, template),
      Effect.sync(() => readCount++)
    )
    const run = cached(counted, template.value, expected.maxBytes).pipe(
      Stream.flattenIterable,
      Stream.filter((found) => found._tag === "Entry" || found._tag === "Invalid"),
      Stream.map((found) => (found._tag === "Entry" ? found.entry : found.message)),
      Stream.runCollect
    )
    const first = yield* run
    assert.lengthOf(first, 5)
    assert.deepStrictEqual([yield* run, yield* run, readCount], [first, first, expected.readCount])
  })
)
