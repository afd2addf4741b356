/**
 * Bytes → text, as people save it: gzipped or not, in any encoding that `Encoding` knows.
 */
import * as Zlib from "node:zlib"
import * as NodeStream from "@effect/platform-node/NodeStream"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Encoding from "../../node/text/Encoding.ts"
import { Invalid } from "./Invalid.ts"

type Bytes = Stream.Stream<Uint8Array, Invalid>

/** A piece of the text. */
export interface Chunk {
  readonly text: string
  /** Whether invalid bytes follow this text. If so, the caller must stop reading. */
  readonly isBeforeError: boolean
}

const gunzip = NodeStream.pipeThroughDuplex<Uint8Array, Invalid>({
  evaluate: () => Zlib.createGunzip(),
  onError: (error) =>
    new Invalid({
      reason: `cannot be decompressed (${Predicate.isError(error) ? error.message : String(error)}); copy or gzip it again`
    })
})

const isGzipped = ([first, second]: Uint8Array): boolean => first === 0x1f && second === 0x8b

const decodeUtf8 = (bytes: Bytes): Stream.Stream<Chunk, Invalid> => {
  const strict = new TextDecoder("utf-8", { fatal: true })
  /** Decodes a chunk. Without an argument, it flushes the decoder. */
  const decodeChunk = (chunk?: Uint8Array): Chunk => {
    const decoded = Result.try(() => strict.decode(chunk, { stream: chunk !== undefined }))
    if (Result.isSuccess(decoded)) return { text: decoded.success, isBeforeError: false }
    // Return the text before the invalid bytes, so that the error gets the right line number. A U+FFFD at the very
    // start does not count, because the chunk may begin in the middle of a valid character.
    const [text = ""] = new TextDecoder().decode(chunk).split(/(?<=[^\uFFFD])\uFFFD/, 1)
    return { text, isBeforeError: true }
  }
  return Stream.concat(Stream.map(bytes, decodeChunk), Stream.sync(decodeChunk))
}

/** Decompresses and decodes the bytes of a file. */
export const decode = (bytes: Bytes): Stream.Stream<Chunk, Invalid> => {
  const unzipped = Encoding.peek(bytes, (head, all) => (isGzipped(head) ? gunzip(all) : all))
  return Stream.suspend(() => decodeUtf8(Encoding.toUtf8(unzipped, (reason) => new Invalid({ reason }))))
}
