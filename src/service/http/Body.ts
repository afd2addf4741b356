/**
 * The body of a request as a value. It is JSON whatever its Content-Type says, because curl and urllib call it a form
 * unless told otherwise.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as FifoSemaphore from "./FifoSemaphore.ts"
import type { Exchange } from "./Connections.ts"
import { limits } from "./Limits.ts"
import { BadRequest, ExpectationFailed, type TooLarge, type Unavailable, UnsupportedEncoding } from "./Problems.ts"
import * as Uploads from "./Uploads.ts"

/** HTTP/1.0 has no interim responses, so its expectations are ignored. */
const expectationOf = ({ headers, httpVersion }: IncomingMessage): string | undefined =>
  httpVersion === "1.0" ? undefined : headers.expect?.toLowerCase()

/**
 * The registered content codings, and other compressions in use. Anything else, such as `UTF-8`, is a mistake that
 * changes no byte.
 */
const compression = /\b(?:aes128gcm|br|bzip2|compress|dc[bz]|deflate|exi|gzip|lz4|lzma|snappy|xz|zlib|zstd)\b/i

/** Refuses a request whose headers say that its body is not simply the whole value. */
export const check = (
  incoming: IncomingMessage,
  takesBody: boolean
): BadRequest | ExpectationFailed | UnsupportedEncoding | undefined => {
  if ((expectationOf(incoming) ?? "100-continue") !== "100-continue") {
    return new ExpectationFailed({ detail: "Expect: can only be 100-continue" })
  }
  if (!takesBody) return undefined
  const { "content-encoding": encoding = "", "content-range": range } = incoming.headers
  if (range !== undefined)
    return new BadRequest({ detail: "Content-Range: a value is written whole; nothing was written" })
  return compression.test(encoding)
    ? new UnsupportedEncoding({ detail: "Content-Encoding: send the body uncompressed" })
    : undefined
}

/** It drops a byte order mark. */
const utf8 = new TextDecoder("utf-8", { fatal: true })

const whyNotJson = (text: string): string => {
  if (text === "") return "body: is empty; send the value as JSON"
  const error = Result.merge(Result.try(() => JSON.parse(text)))
  return `body: is not JSON (${String(error)}); a string needs its double quotes`
}

const parse = (bytes: Uint8Array): Result.Result<Value, string> =>
  Result.flatMap(Result.try({ try: () => utf8.decode(bytes), catch: () => "body: is not UTF-8" }), (text) =>
    Result.mapError(readValue(text, "value", ""), (flaw) => flaw || whyNotJson(text))
  )

const [comma, openBracket, openBrace] = [0x2c, 0x5b, 0x7b]

/**
 * About the heap that a body takes until it is written: a few copies of its text, and of each array, object and member.
 */
const heapBytesOf = (bytes: Uint8Array): number => {
  let members = 0
  for (let index = 0; index < bytes.length; index++) {
    const byte = bytes[index]
    if (byte === comma || byte === openBracket || byte === openBrace) members++
  }
  return 4 * bytes.length + 64 * members
}

/**
 * Hands `write` the body of a request, as a value that nodes can carry unaltered. A body over the limit is refused
 * without waiting for its end.
 */
export type WithValue = <A, E, R>(
  exchange: Exchange,
  maxBytes: number,
  write: (value: Value) => Effect.Effect<A, E, R>
) => Effect.Effect<A, BadRequest | E | TooLarge | Unavailable, R>

/**
 * Makes the function that reads bodies, for the requests of one server. A body is parsed only when there is room for
 * it.
 */
export const make = (): WithValue => {
  const receive = Uploads.make()
  const whenRoom = FifoSemaphore.make(limits.parsedBytes).run
  return ({ incoming, outgoing }, maxBytes, write) => {
    if (Number(incoming.headers["content-length"]) > maxBytes) return Effect.fail(Uploads.tooLarge(maxBytes))
    // Only now, so that a client need not send a body that is refused anyway.
    if (expectationOf(incoming) !== undefined) outgoing.writeContinue()
    return receive(incoming, maxBytes, (bytes) =>
      whenRoom(
        heapBytesOf(bytes),
        Effect.flatMap(
          Effect.suspend(() =>
            Effect.fromResult(Result.mapError(parse(bytes), (detail) => new BadRequest({ detail })))
          ),
          write
        )
      )
    )
  }
}
