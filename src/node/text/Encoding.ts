/**
 * Decodes the files that people save, by the WHATWG rule: a file is UTF-8, unless it begins with the byte order mark of
 * UTF-16, as the output of Windows PowerShell's `>` does. Messages and values are always UTF-8, and do not come here.
 */
import { getBOMEncoding, legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import * as Effect from "effect/Effect"
import * as Sink from "effect/Sink"
import * as Stream from "effect/Stream"

/** The text of a whole file, without its byte order mark. Invalid bytes become U+FFFD. */
export const decode = (bytes: Uint8Array): string => legacyHookDecode(bytes)

/** Chooses how to read a stream by its first two bytes, which a pipe may deliver separately. */
export const peek = <A, E>(
  bytes: Stream.Stream<Uint8Array, E>,
  read: (head: Uint8Array, all: Stream.Stream<Uint8Array, E>) => Stream.Stream<A, E>
): Stream.Stream<A, E> => {
  const head = Sink.reduceWhile(
    (): Uint8Array => new Uint8Array(),
    ({ length }) => length < 2,
    (before, chunk: Uint8Array) => Buffer.concat([before, chunk])
  )
  return Stream.unwrap(
    // One chunk at a time, because `peel` drops what its sink leaves over.
    Effect.map(Stream.peel(Stream.rechunk(bytes, 1), head), ([first, rest]) =>
      read(first, Stream.concat(Stream.succeed(first), rest))
    )
  )
}

/**
 * Converts a file in UTF-16 to UTF-8. Any other file passes unchanged, so that its reader decides what an invalid byte
 * means: in a comment it does no harm, but in a value it does.
 */
export const toUtf8 = <E>(
  bytes: Stream.Stream<Uint8Array, E>,
  onInvalid: (reason: string) => E
): Stream.Stream<Uint8Array, E> =>
  peek(bytes, (head, all) => {
    const encoding = getBOMEncoding(head) ?? "utf-8"
    if (encoding === "utf-8") return all
    const decoder = new TextDecoder(encoding, { fatal: true })
    /** Without a chunk, it flushes the decoder. */
    const convert = (chunk?: Uint8Array): Effect.Effect<Uint8Array, E> =>
      Effect.try({
        try: () => Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined })),
        catch: () => onInvalid("begins as UTF-16, but is damaged or cut off; save it again, as UTF-8")
      })
    return Stream.concat(
      Stream.mapEffect(all, (chunk) => convert(chunk)),
      Stream.fromEffect(convert())
    )
  })
