/**
 * Lets the node see the end of a short input together with its last lines. Otherwise a timer could fire during the read
 * that finds the end, and the same input would cause extra gossip in some runs.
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

/** For a regular file: holds each chunk back until the next chunk, or the end, has been read. */
const readOneChunkAhead = <A, E>(input: Stream.Stream<A, E>): Stream.Stream<A, E> =>
  Stream.map(Stream.zipWithNext(input), ([chunk]) => chunk)

/**
 * For a pipe or a terminal, which cannot be read ahead: its writer may wait for a reply before it sends more. Yielding
 * lets the event loop poll once, and so see an EOF that is already pending, as with a here-document.
 */
const yieldBeforeFirstChunk = <A, E>(input: Stream.Stream<A, E>): Stream.Stream<A, E> =>
  Stream.mapArrayEffect(input, (chunks, index) =>
    index === 0 ? Effect.as(Effect.yieldNow, chunks) : Effect.succeed(chunks)
  )

/** Wraps the standard streams of this process. */
export const layer: Layer.Layer<Stdio.Stdio, never, Stdio.Stdio> = Layer.effect(
  Stdio.Stdio,
  Effect.gen(function* () {
    const stdio = yield* Stdio.Stdio
    const stdin = (yield* isStdinFile) ? readOneChunkAhead(stdio.stdin) : yieldBeforeFirstChunk(stdio.stdin)
    return { ...stdio, stdin }
  })
)
