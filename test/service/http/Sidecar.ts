/**
 * The executable as an HTTP server on loopback, and a client that sends targets exactly as they are written.
 *
 * Every response is checked against the server's own OpenAPI document.
 */
import { type IncomingHttpHeaders, type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http"
import { connect } from "node:net"
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Sse from "effect/encoding/Sse"
import type { OpenAPISpec } from "effect/http-api/OpenApi"
import { freePort, pollSchedule } from "../../nats/Servers.ts"
import { emptyFolder, type Options, start } from "../../process/Executable.ts"

const host = "127.0.0.1"

export interface Sent {
  readonly body?: string | Uint8Array
  readonly headers?: OutgoingHttpHeaders
}

export interface Response {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
  /** The body, if it is a JSON object. */
  readonly json: Schema.JsonObject
}

const decodeObject = Schema.decodeUnknownSync(Schema.fromJsonString(Schema.JsonObject))

const methods = ["get", "put", "post", "delete"] as const

const assertDocumented = (document: OpenAPISpec, method: string, target: string, response: IncomingMessage) => {
  const path = target.replace(/\?.*/s, "").replace(/^(\/v1\/\w+\/).*/s, "$1{key}")
  const name = methods.find((known) => known === method.toLowerCase())
  const operation = name && document.paths[path]?.[name]
  if (operation === undefined) return
  const what = `${method} ${path} ${response.statusCode}`
  const { content = {}, headers = {} } =
    operation.responses[response.statusCode ?? 0] ?? assert.fail(`${what} is undocumented`)
  const type = response.headers["content-type"]?.replace(/;.*/, "")
  assert.include(Object.keys(content).length === 0 ? [undefined] : Object.keys(content), type, what)
  if (type !== undefined) assert.include(response.headers["content-type"], "charset=utf-8", what)
  const own = Object.keys(response.headers).filter((header) => /^(gossip-|etag|retry-|www-)/.test(header))
  assert.includeMembers(Object.keys(headers), own, what)
  assert.includeMembers(
    own,
    Object.keys(headers).filter((header) => headers[header]?.required),
    what
  )
}

/** Sends a request on a connection of its own, which closes with the scope. */
const open = (port: number, method: string, path: string, { body, headers = {} }: Sent) =>
  Effect.acquireRelease(
    Effect.sync(() => request({ host, port, method, path, headers, agent: false })),
    (outgoing) => Effect.sync(() => outgoing.destroy())
  ).pipe(
    Effect.flatMap((outgoing) =>
      Effect.callback<IncomingMessage>((resume) => {
        outgoing.on("response", (response) => resume(Effect.succeed(response)))
        outgoing.on("error", (error) => resume(Effect.die(error))).end(body)
      })
    )
  )

const textOf = (response: AsyncIterable<Uint8Array>) =>
  Stream.decodeText(Stream.fromAsyncIterable(response, (error) => String(error)))

/** A client of the server at a port. `always` is in every request, unless that has its own. */
const client = Effect.fnUntraced(function* (port: number, always: OutgoingHttpHeaders) {
  const described = yield* open(port, "GET", "/openapi.json", { headers: always }).pipe(
    Effect.flatMap((response) => Stream.mkString(textOf(response))),
    Effect.scoped
  )
  const document: OpenAPISpec = JSON.parse(described)
  const begin = (method: string, target: string, sent: Sent = {}) =>
    Effect.tap(open(port, method, target, { ...sent, headers: { ...always, ...sent.headers } }), (response) =>
      Effect.sync(() => assertDocumented(document, method, target, response))
    )
  const send = Effect.fnUntraced(function* (method: string, target: string, sent?: Sent) {
    const response = yield* begin(method, target, sent)
    const text = yield* Stream.mkString(textOf(response))
    const json = text.startsWith("{") ? decodeObject(text) : {}
    return { status: response.statusCode ?? 0, headers: response.headers, text, json } satisfies Response
  }, Effect.scoped)
  /** Opens an event stream. */
  const events = Effect.fnUntraced(function* (method: string, target: string, sent?: Sent) {
    const response = yield* begin(method, target, sent)
    assert.strictEqual(response.statusCode, 200)
    const queue = yield* textOf(response).pipe(
      Stream.pipeThroughChannel(Sse.decode()),
      Stream.map(({ data, event }) => {
        const decoded = decodeObject(data)
        assert.strictEqual(decoded["type"], event)
        return decoded
      }),
      Stream.toQueue({ capacity: "unbounded" })
    )
    return {
      next: Queue.take(queue),
      /** The events until the end. It fails if the stream breaks off instead. */
      rest: Stream.runCollect(Stream.fromQueue(queue)),
      close: Effect.sync(() => response.destroy())
    }
  })
  return {
    document,
    begin,
    send,
    get: (target: string, headers: OutgoingHttpHeaders = {}) => send("GET", target, { headers }),
    put: (key: string, body: string) => send("PUT", `/v1/keys/${key}`, { body }),
    watch: (prefix = "") => events("GET", `/v1/watch?prefix=${prefix}`),
    announce: (key: string, body: string) => events("PUT", `/v1/announcements/${key}`, { body })
  }
})

/** Starts `serve` with these arguments and an HTTP port, and waits until it listens. */
export const serve = Effect.fnUntraced(function* (
  args: ReadonlyArray<string>,
  {
    headers = {},
    port: given,
    ...options
  }: Options & { readonly headers?: OutgoingHttpHeaders; readonly port?: number } = {}
) {
  const port = given ?? (yield* freePort)
  const child = yield* start({ ...options, args: ["serve", "--http-port", `${port}`, ...args] })
  const log: Array<string> = []
  while (log.at(-1)?.includes("serving HTTP") !== true) {
    log.push(yield* Effect.mapError(child.nextLog, () => `the node has ended:\n${log.join("\n")}`))
  }
  return {
    ...(yield* client(port, headers)),
    port,
    url: `http://${host}:${port}`,
    signal: child.signal,
    exitCode: child.exitCode,
    kill: Effect.andThen(child.signal("SIGKILL"), Effect.exit(child.exitCode)),
    /** Waits for the end, and returns all of the log. */
    log: Effect.map(child.rest, (rest) => [...log, ...rest.log].join("\n"))
  }
})

/** Starts a cluster of one. */
export const standalone = (...args: ReadonlyArray<string>) => serve(["--standalone", ...args])

/** Retries until a response has this status. */
export const until = <E, R>(status: number, attempt: Effect.Effect<Response, E, R>) =>
  Effect.retry(
    Effect.filterOrFail(
      attempt,
      (response) => response.status === status,
      ({ text }) => text
    ),
    pollSchedule
  )

/** Asserts an error with this status, whose detail has all these parts. */
export const assertProblem = ({ json, status, text }: Response, expected: number, ...parts: ReadonlyArray<string>) => {
  assert.strictEqual(status, expected, text)
  assert.strictEqual(json["status"], expected)
  for (const part of parts) assert.include(json["detail"], part)
}

/** A bare connection, which closes with the scope. It reads only when it is asked to. */
export const bare = Effect.fnUntraced(function* (port: number) {
  const socket = yield* Effect.acquireRelease(
    Effect.sync(() => connect(port, host).on("error", () => undefined)),
    (opened) => Effect.sync(() => opened.destroy())
  )
  yield* Effect.callback<void>((resume) => void socket.once("connect", () => resume(Effect.void)))
  return {
    socket,
    write: (text: string) => Effect.sync(() => socket.write(text)),
    /** Reads until what has come since the last call matches, or the connection closes. */
    read: (pattern: RegExp) =>
      Effect.callback<string>((resume) => {
        let text = ""
        const done = () => {
          socket.off("data", onData).off("close", done).pause()
          resume(Effect.succeed(text))
        }
        const onData = (chunk: Buffer) => {
          text += chunk.toString()
          if (pattern.test(text)) done()
        }
        if (socket.closed) done()
        else socket.on("data", onData).on("close", done).resume()
      })
  }
})

/** The head of a request, for a bare connection. */
export const head = (line: string, ...headers: ReadonlyArray<string>): string =>
  [`${line} HTTP/1.1`, "Host: localhost", ...headers, "", ""].join("\r\n")

/** The path of a new file for `--http-token-file`. */
export const tokenFile = Effect.fnUntraced(function* (text: string) {
  const path = `${yield* emptyFolder}/token`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(path, text))
  return path
})
