/**
 * The map passes the saved scripts.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { cases, read, replay } from "./Scripts.ts"

for (const { name, promise, settings } of cases) {
  it.live(promise, () =>
    Effect.gen(function* () {
      const verdict = yield* replay(read(name), settings)
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.signature], [true, true, []])
    })
  )
}
