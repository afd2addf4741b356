/**
 * Reads one chunk ahead if stdin is a regular file, so that the node gets the last lines together with the end of the
 * file. Otherwise a timer could fire during the read that finds the end, and a short file would cause extra gossip in
 * some runs.
 *
 * A pipe or a terminal is never read ahead, because its writer may wait for a reply before it sends more.
 */
import { fstatSync } from "node:fs"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"

/** `fstat` can fail if stdin is closed. */
const isStdinFile: Effect.Effect<boolean> = Effect.try(() => fstatSync(0).isFile()).pipe(
  Effect.orElseSucceed(() => false)
)

/** Wraps the standard streams of this process. */
export const layer: Layer.Layer<Stdio.Stdio, never, Stdio.Stdio> = Layer.effect(
  Stdio.Stdio,
  Effect.gen(function* () {
    const stdio = yield* Stdio.Stdio
    if (!(yield* isStdinFile)) return stdio
    return { ...stdio, stdin: Stream.map(Stream.zipWithNext(stdio.stdin), ([chunk]) => chunk) }
  })
)
