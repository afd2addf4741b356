/**
 * The body of a request as a value. It is JSON whatever its Content-Type says, because curl and urllib call it a form unless told otherwise.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import type { Exchange } from "./Connections.ts"
import { BadRequest, ExpectationFailed, TooLarge, UnsupportedEncoding } from "./Problems.ts"

/** HTTP/1.0 has no interim responses, so its expectations are ignored. */
const expectationOf = ({ headers, httpVersion }: IncomingMessage): string | undefined =>
  httpVersion === "1.0" ? undefined : headers.expect?.toLowerCase()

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
  return encoding === "" || encoding.toLowerCase() === "identity"
    ? undefined
    : new UnsupportedEncoding({ detail: "Content-Encoding: send the body uncompressed" })
}

const tooLarge = (maxBytes: number): TooLarge => new TooLarge({ detail: `body: may have at most ${maxBytes} bytes` })

/** If the client leaves before the end, its request is interrupted. */
const receive = ({ incoming, outgoing }: Exchange, maxBytes: number): Effect.Effect<Uint8Array, TooLarge> =>
  Effect.callback((resume) => {
    const chunks: Array<Uint8Array> = []
    let bytes = 0
    const onEnd = () => resume(Effect.succeed(Buffer.concat(chunks)))
    const onData = (chunk: Uint8Array) => {
      chunks.push(chunk)
      bytes += chunk.length
      if (bytes <= maxBytes) return
      incoming.off("data", onData).off("end", onEnd)
      resume(Effect.fail(tooLarge(maxBytes)))
    }
    incoming.on("data", onData).on("end", onEnd)
    // Only now, so that a client need not send a body that is refused anyway.
    if (expectationOf(incoming) !== undefined) outgoing.writeContinue()
  })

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

/** Reads a value that nodes can carry unaltered. A body over the limit is refused without waiting for its end. */
export const read = (exchange: Exchange, maxBytes: number): Effect.Effect<Value, BadRequest | TooLarge> =>
  Number(exchange.incoming.headers["content-length"]) > maxBytes
    ? Effect.fail(tooLarge(maxBytes))
    : Effect.flatMap(receive(exchange, maxBytes), (bytes) =>
        Effect.fromResult(Result.mapError(parse(bytes), (detail) => new BadRequest({ detail })))
      )
