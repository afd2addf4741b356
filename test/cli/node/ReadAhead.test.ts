/** Stdin that is not a file, as that of a test worker. Stdin.slow.test.ts has the tests with the executable. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as ReadAhead from "../../../src/cli/node/ReadAhead.ts"

it.effect("only the first chunk of an open pipe waits for the event loop, and no chunk waits for more input", () => {
  const turned = new Set<Uint8Array>()
  const stdin = Stream.make(Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)).pipe(
    Stream.rechunk(1),
    Stream.tap((chunk) => Effect.sync(() => setImmediate(() => turned.add(chunk)))),
    Stream.concat(Stream.never)
  )
  return Effect.gen(function* () {
    const hasWaited = Stream.map((yield* Stdio.Stdio).stdin, (chunk) => turned.has(chunk))
    assert.deepStrictEqual(yield* Stream.runCollect(Stream.take(hasWaited, 3)), [true, false, false])
  }).pipe(Effect.provide(Layer.provide(ReadAhead.layer, Stdio.layerTest({ stdin }))))
})
