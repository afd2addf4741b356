/**
 * The body of a request as a value. It is JSON whatever its Content-Type says, because curl and urllib call it a form unless told otherwise.
 */
import * as NodeHttpServerRequest from "@effect/platform-node/NodeHttpServerRequest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { HttpServerRequest } from "effect/http/HttpServerRequest"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { BadRequest, TooLarge } from "./Problems.ts"

const tooLarge = (maxBytes: number): TooLarge => new TooLarge({ detail: `body: may have at most ${maxBytes} bytes` })

/** If the client leaves before the end, its request is interrupted. */
const receive = (request: HttpServerRequest, maxBytes: number): Effect.Effect<Uint8Array, TooLarge> =>
  Effect.callback((resume) => {
    const incoming = NodeHttpServerRequest.toIncomingMessage(request)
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
    if (request.headers["expect"] !== undefined) NodeHttpServerRequest.toServerResponse(request).writeContinue()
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
export const read = (request: HttpServerRequest, maxBytes: number): Effect.Effect<Value, BadRequest | TooLarge> =>
  Number(request.headers["content-length"]) > maxBytes
    ? Effect.fail(tooLarge(maxBytes))
    : Effect.flatMap(receive(request, maxBytes), (bytes) =>
        Effect.fromResult(Result.mapError(parse(bytes), (detail) => new BadRequest({ detail })))
      )
