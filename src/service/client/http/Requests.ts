/**
 * Requests to a node's HTTP port, on connections that are kept alive.
 *
 * It uses `node:http`, because clients that are built on URLs would take the keys `.` and `..` for steps in the path.
 */
import type { IncomingMessage, RequestOptions } from "node:http"
import * as Data from "effect/Data"
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Redacted from "effect/Redacted"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../../node/protocol/Issue.ts"
import * as JsonParse from "../../../node/protocol/JsonParse.ts"
import { reasonOf } from "../../nats/NatsError.ts"

/** A request has failed. */
export class HttpError extends Data.TaggedError("HttpError")<{
  readonly message: string
  /** The status of the response; undefined if there was none. */
  readonly status?: number
  /** Whether the request had no effect, and may succeed later. */
  readonly isTransient?: boolean
  /** Whether the response is from a node that is up to date; undefined if there was none. */
  readonly isCurrent?: boolean
}> {}

/** Whether a request has failed with one of these statuses. */
export const hasStatus =
  (...statuses: ReadonlyArray<number>) =>
  ({ status = 0 }: HttpError): boolean =>
    statuses.includes(status)

/** Whether the node has refused this particular write, as invalid or too large, so that others may still succeed. */
export const isRefusal = hasStatus(400, 413, 507)

/** Where a node is. */
export interface Options {
  /** An `http:` or `https:` URL. Its path, if any, is a prefix for the paths of the API. */
  readonly url: URL
  readonly token: Redacted.Redacted | undefined
}

/** A request. */
export interface Request {
  readonly method: "DELETE" | "GET" | "POST" | "PUT"
  readonly path: string
  readonly query?: Readonly<Record<string, number | string | undefined>>
  /** JSON. */
  readonly body?: string
  /**
   * How long the node may take to answer. Default: 15 s, which allows for the 6 s that a starting node may hold a
   * request.
   */
  readonly timeout?: Duration.Input
}

/** An event stream fails after this long without data. A node sends a keep-alive comment every 10 s. */
const idleTimeout = "35 seconds"

/** Retries transient failures for five seconds, as the NATS client does, in case the node is still starting. */
const whileStarting = {
  while: ({ isTransient }: HttpError) => isTransient === true,
  schedule: Schedule.spaced("100 millis").pipe(Schedule.upTo({ duration: "5 seconds" }))
}

const decodeProblem = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Struct({ detail: Schema.String })))

/** Whether an error has this code. Connecting to a host with several addresses gives one inner error per address. */
const hasCode = (error: unknown, code: string): boolean =>
  error instanceof AggregateError
    ? error.errors.some((inner) => hasCode(inner, code))
    : Predicate.hasProperty(error, "code") && error.code === code

/** Node's codes for a certificate that no known CA has signed. */
const untrustedCodes = [
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE"
]

const explain = (error: unknown): string => {
  if (hasCode(error, "EPROTO")) return "it does not speak TLS; a node's own port is http://"
  return untrustedCodes.some((code) => hasCode(error, code))
    ? `its certificate is not trusted (${reasonOf(error)}); name its CA in NODE_EXTRA_CA_CERTS, since --tlsca is for NATS`
    : reasonOf(error)
}

/** Whether a response is from a node that is up to date. A proxy may have dropped the header that says so. */
export const isCurrent = (headers: IncomingMessage["headers"]): boolean => headers["gossip-current"] !== "false"

const targetOf = (base: string, { path, query = {} }: Request): string => {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`]
  )
  return base + path + (pairs.length === 0 ? "" : `?${pairs.join("&")}`)
}

/**
 * Makes the request functions, whose connections close with the scope. `onResponse` sees the head of every response.
 */
export const make = Effect.fnUntraced(function* (
  { token, url }: Options,
  onResponse: (response: IncomingMessage) => Effect.Effect<void>
) {
  // Loaded only now, so that other commands start faster.
  const http = yield* Effect.promise(async () =>
    url.protocol === "https:" ? import("node:https") : import("node:http")
  )
  const agent = yield* Effect.acquireRelease(
    Effect.sync(() => new http.Agent({ keepAlive: true })),
    (opened) => Effect.sync(() => opened.destroy())
  )
  const base = url.pathname.replace(/\/+$/, "")
  const name = url.origin + base
  const headers = token === undefined ? {} : { authorization: `Bearer ${Redacted.value(token)}` }

  const noAnswer = (error: unknown): HttpError =>
    new HttpError({
      message: `${name} does not answer: ${explain(error)}`,
      isTransient: hasCode(error, "ECONNREFUSED")
    })

  const textOf = (response: IncomingMessage): Stream.Stream<string, HttpError> =>
    Stream.fromAsyncIterable<string, HttpError>(
      response.setEncoding("utf8").iterator({ destroyOnReturn: false }),
      noAnswer
    )

  const refusal = ({ method }: Request, response: IncomingMessage, text: string): HttpError => {
    const { statusCode: status = 0, statusMessage = "" } = response
    const detail = Option.match(decodeProblem(text), {
      onSome: (problem) => problem.detail,
      onNone: () => statusMessage
    })
    const reason =
      status === 401 ? `it ${token === undefined ? "wants a" : "refuses the"} token (--http-token-file)` : detail
    // A 503 from a proxy, or from a node that stops midway, does not prove that a write had no effect.
    const isTransient = status === 503 && method === "GET"
    return new HttpError({
      message: `${name} answers ${status}: ${reason}`,
      status,
      isTransient,
      isCurrent: isCurrent(response.headers)
    })
  }

  /** Sends a request, which is aborted with the scope unless its response has been read. */
  const open = Effect.fnUntraced(function* (request: Request) {
    const { body, method } = request
    const type = body === undefined ? {} : { "content-type": "application/json" }
    const options: RequestOptions = { agent, method, path: targetOf(base, request), headers: { ...headers, ...type } }
    let response: IncomingMessage | undefined
    const outgoing = yield* Effect.acquireRelease(
      Effect.sync(() => http.request(url, options)),
      (sent) => Effect.sync(() => response?.readableEnded === true || sent.destroy())
    )
    response = yield* Effect.callback<IncomingMessage, HttpError>((resume) => {
      outgoing.on("response", (incoming) => resume(Effect.succeed(incoming)))
      outgoing.on("error", (error) => resume(Effect.fail(noAnswer(error)))).end(body)
    })
    yield* onResponse(response)
    return response
  })

  const timedOut = () => new HttpError({ message: `${name} does not answer: the request timed out` })

  const withTimeout = <A, R>(effect: Effect.Effect<A, HttpError, R>, { timeout = "15 seconds" }: Request) =>
    Effect.timeoutOrElse(effect, { duration: timeout, orElse: timedOut })

  /** Sends a request once, and returns a response with status 2xx. */
  const sendOnce = (request: Request) =>
    Effect.gen(function* () {
      const response = yield* open(request)
      const status = response.statusCode ?? 0
      const text = yield* Stream.mkString(textOf(response))
      return status < 300 ? { headers: response.headers, text } : yield* refusal(request, response, text)
    }).pipe(Effect.scoped, (attempt) => withTimeout(attempt, request))

  const send = (request: Request) => Effect.retry(sendOnce(request), whileStarting)

  /** Decodes JSON that the node has sent. It may have users' values, which `Schema.fromJsonString` can alter. */
  const decode = <A>(schema: Schema.Codec<A, unknown>, text: string): Effect.Effect<A, HttpError> =>
    Result.try({ try: () => JsonParse.parse(text), catch: () => "not JSON" }).pipe(
      Result.flatMap((json) => Result.mapError(Schema.decodeResult(schema)(json), ({ issue }) => Issue.format(issue))),
      Result.mapError((reason) => new HttpError({ message: `${name} does not answer as a node does: ${reason}` })),
      Effect.fromResult
    )

  return {
    /** The URL, for messages. */
    name,
    send,
    decode,
    /** Sends a request, and decodes the body of its response. */
    json: <A>(schema: Schema.Codec<A, unknown>, request: Request) =>
      Effect.flatMap(send(request), ({ text }) => decode(schema, text)),
    /** The body of a response as it arrives. It fails if the node falls silent. */
    stream: (request: Request): Stream.Stream<string, HttpError> =>
      Stream.unwrap(
        Effect.gen(function* () {
          const response = yield* withTimeout(open(request), request)
          const text = Stream.timeoutOrElse(textOf(response), {
            duration: idleTimeout,
            orElse: () => Stream.fail(timedOut())
          })
          return response.statusCode === 200 ? text : yield* refusal(request, response, yield* Stream.mkString(text))
        })
      )
  }
})

/** Sends requests to one node. */
export type Requests = Effect.Success<ReturnType<typeof make>>
