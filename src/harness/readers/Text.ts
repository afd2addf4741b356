/**
 * Bytes → text, as people save it: gzipped or not, in UTF-8 or UTF-16, with or without a byte order mark.
 */
import * as Zlib from "node:zlib"
import * as NodeStream from "@effect/platform-node/NodeStream"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Sink from "effect/Sink"
import * as Stream from "effect/Stream"
import { Invalid } from "./Invalid.ts"

type Bytes = Stream.Stream<Uint8Array, Invalid>

/** A piece of the text. */
export interface Chunk {
  readonly text: string
  /** Whether invalid bytes follow this text. If so, the caller must stop reading. */
  readonly isBeforeError: boolean
}

/** Chooses how to read a stream by its first two bytes, which a pipe may deliver separately. */
const sniff = <A>(bytes: Bytes, read: (head: Uint8Array, all: Bytes) => Stream.Stream<A, Invalid>) => {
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

const gunzip = NodeStream.pipeThroughDuplex<Uint8Array, Invalid>({
  evaluate: () => Zlib.createGunzip(),
  onError: (error) =>
    new Invalid({
      reason: `cannot be decompressed (${Predicate.isError(error) ? error.message : String(error)}); copy or gzip it again`
    })
})

const isGzipped = ([first, second]: Uint8Array): boolean => first === 0x1f && second === 0x8b

/** A history begins with an ASCII character, so a zero byte reveals UTF-16 even without a byte order mark. */
const encodingOf = ([first, second]: Uint8Array): string => {
  if ((first === 0xff && second === 0xfe) || second === 0) return "utf-16le"
  return (first === 0xfe && second === 0xff) || first === 0 ? "utf-16be" : "utf-8"
}

const decodeAs = (encoding: string, bytes: Bytes): Stream.Stream<Chunk, Invalid> => {
  const strict = new TextDecoder(encoding, { fatal: true })
  /** Decodes a chunk. Without an argument, it flushes the decoder. */
  const decodeChunk = (chunk?: Uint8Array): Chunk => {
    const decoded = Result.try(() => strict.decode(chunk, { stream: chunk !== undefined }))
    if (Result.isSuccess(decoded)) return { text: decoded.success, isBeforeError: false }
    // Return the text before the invalid bytes, so that the error gets the right line number. A U+FFFD at the very
    // start does not count, because the chunk may begin in the middle of a valid character.
    const [text = ""] = new TextDecoder(encoding).decode(chunk).split(/(?<=[^\uFFFD])\uFFFD/, 1)
    return { text, isBeforeError: true }
  }
  return Stream.concat(Stream.map(bytes, decodeChunk), Stream.sync(decodeChunk))
}

/** Decompresses and decodes the bytes of a file. */
export const decode = (bytes: Bytes): Stream.Stream<Chunk, Invalid> =>
  sniff(
    sniff(bytes, (head, all) => (isGzipped(head) ? gunzip(all) : all)),
    (head, all) => decodeAs(encodingOf(head), all)
  )
