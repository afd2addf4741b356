/**
 * The body of a request as a value. It is JSON whatever its Content-Type says, because curl and urllib label a body as
 * form data by default.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import { identity } from "effect/Function"
import * as Result from "effect/Result"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as FifoSemaphore from "./FifoSemaphore.ts"
import type { Exchange } from "./Connections.ts"
import { limits } from "./Limits.ts"
import { BadRequest, ExpectationFailed, type TooLarge, type Unavailable, UnsupportedEncoding } from "./Problems.ts"
import * as Uploads from "./Uploads.ts"

/** The `Expect` header. It is ignored for HTTP/1.0, which has no interim responses. */
const expectationOf = ({ headers, httpVersion }: IncomingMessage): string | undefined =>
  httpVersion === "1.0" ? undefined : headers.expect?.toLowerCase()

/**
 * The registered content codings, and other compressions in use. Any other `Content-Encoding`, such as `UTF-8`, is
 * taken for a harmless mistake and ignored.
 */
const compression = /\b(?:aes128gcm|br|bzip2|compress|dc[bz]|deflate|exi|gzip|lz4|lzma|snappy|xz|zlib|zstd)\b/i

/** Refuses a request with an unsupported `Expect`, or whose body is partial or compressed. */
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

const comma = 0x2c
const openBracket = 0x5b
const openBrace = 0x7b

/**
 * Estimates the heap that a body needs until its write is done: a few copies of its text, plus an overhead for each
 * array, object and member.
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
 * Parses the body of a request, and passes it to `write`. JSON that nodes cannot replicate unaltered is refused. A body
 * over the limit is refused without waiting for its end.
 *
 * `enqueue` lets a complete body wait in a queue before it is parsed. While it waits, the body takes none of
 * `limits.parsedBytes`, which other writes need. Default: no queue.
 */
export type WithValue = <A, E, R>(
  exchange: Exchange,
  maxBytes: number,
  write: (value: Value) => Effect.Effect<A, E, R>,
  enqueue?: <E2>(parseAndWrite: Effect.Effect<A, E2, R>) => Effect.Effect<A, E2 | Unavailable, R>
) => Effect.Effect<A, BadRequest | E | TooLarge | Unavailable, R>

/**
 * Makes the function that reads bodies, for the requests of one server. A body is parsed only when it fits within
 * `limits.parsedBytes`.
 */
export const make = (): WithValue => {
  const receive = Uploads.make()
  const whenRoom = FifoSemaphore.make(limits.parsedBytes).run
  return ({ incoming, outgoing }, maxBytes, write, enqueue = identity) => {
    if (Number(incoming.headers["content-length"]) > maxBytes) return Effect.fail(Uploads.tooLarge(maxBytes))
    // Send `100 Continue` only after the checks, so that a client does not upload a body that is refused anyway.
    if (expectationOf(incoming) !== undefined) outgoing.writeContinue()
    return receive(incoming, maxBytes, (bytes) => {
      const parsed = Effect.suspend(() =>
        Effect.fromResult(Result.mapError(parse(bytes), (detail) => new BadRequest({ detail })))
      )
      return enqueue(whenRoom(heapBytesOf(bytes), Effect.flatMap(parsed, write)))
    })
  }
}
