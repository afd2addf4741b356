/** The real handlers on real sockets, over a map whose batches hang until the test lets them go on. */
import type { Socket } from "node:net"
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import { constVoid } from "effect/Function"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Scope from "effect/Scope"
import { Self } from "../../../src/node/runtime/loop/Self.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { maxRunning } from "../../../src/service/http/BatchQueue.ts"
import * as Body from "../../../src/service/http/Body.ts"
import * as Connections from "../../../src/service/http/Connections.ts"
import * as Gate from "../../../src/service/http/Gate.ts"
import * as MapHandlers from "../../../src/service/http/handlers/Map.ts"
import { limits } from "../../../src/service/http/Limits.ts"
import { problem } from "../../../src/service/http/Responses.ts"
import { send } from "../../../src/service/http/Send.ts"
import { BatchWriter } from "../../../src/service/map/BatchWriter.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertMentions } from "../../Mentions.ts"
import { freePort } from "../../nats/Servers.ts"
import { bare, head } from "./Sidecar.ts"
import { nextTurn } from "./Uploading.ts"

/** A server whose turns for batches are all taken. */
const start = Effect.gen(function* () {
  const port = yield* freePort
  const canWrite = yield* Latch.make()
  const log = yield* Queue.unbounded<string>()
  let onReceived = constVoid
  const keys: Array<string> = []
  const map = Layer.merge(
    Layer.mock(ReplicatedMap, { put: (key) => Effect.sync(() => `version ${keys.push(key)}`) }),
    Layer.succeed(BatchWriter, (puts) => Effect.map(canWrite.await, () => puts.map(({ key }) => void keys.push(key))))
  )
  const logger = Logger.layer([Logger.make(({ message }) => Queue.offerUnsafe(log, String(message)))])
  const node = yield* Layer.build(
    Layer.mergeAll(map, logger, Self.layer, Layer.effect(State.NodeState, Ref.make(State.initial)))
  )
  const { put, putAll } = yield* Effect.provide(
    Effect.flatMap(Gate.make, (gate) => MapHandlers.make(gate, Body.make())),
    node
  )
  const handle = (exchange: Connections.Exchange) => {
    exchange.incoming.once("end", () => onReceived())
    const handler = exchange.incoming.method === "PUT" ? put : putAll
    return Effect.match(handler({ exchange, params: { key: "flag" }, query: {} } as never), {
      onSuccess: (response) => response,
      onFailure: problem
    }).pipe(
      Effect.flatMap((response) => send(exchange, response, true, () => constVoid)),
      Effect.scoped
    )
  }
  const server = yield* Scope.fork(yield* Effect.scope)
  yield* Connections.listen(
    "http",
    { host: "127.0.0.1", port },
    { handle, refuse: () => ({ headers: {}, body: "" }) }
  ).pipe(Scope.provide(server))

  /** Sends a request, and waits until the server has its body. `close` runs at that moment, before any timer. */
  const request = Effect.fnUntraced(function* (line: string, body: string, close?: (socket: Socket) => void) {
    const { read, socket } = yield* bare(port)
    yield* Effect.callback<void>((resume) => {
      onReceived = () => {
        close?.(socket)
        resume(nextTurn)
      }
      socket.write(head(line, `Content-Length: ${body.length}`) + body)
    })
    return { socket, response: read(/}/) }
  })
  const post = (key: string, value = "", close?: (socket: Socket) => void) =>
    request("POST /v1/keys", JSON.stringify({ entries: [{ key, value }] }), close)
  yield* Effect.replicateEffect(post("first"), maxRunning)
  return {
    shutDown: Scope.close(server, Exit.void),
    canWrite,
    nextLog: Queue.take(log),
    post,
    request,
    written: () => keys.filter((key) => key !== "first")
  }
})

/** The server's timers are in this process too, so they are done after this, however busy the machine is. */
const outlastGrace = Effect.andThen(Effect.sleep(600), nextTurn)

it.live("a PUT does not wait for queued batches, even if they would fill the memory for parsed bodies", () =>
  Effect.gen(function* () {
    const { canWrite, post, request, written } = yield* start
    const value = "x".repeat(limits.parsedBytes / 32)
    const batches = yield* Effect.forEach(Arr.makeBy(16, String), (key) => post(key, value))
    assertMentions(yield* (yield* request("PUT /v1/keys/flag", "true")).response, "200")
    yield* canWrite.open
    for (const { response } of batches) assertMentions(yield* response, "200")
    assert.lengthOf(written(), 17)
  })
)

it.live.each(["end", "destroy", "resetAndDestroy"] as const)(
  "a queued batch is dropped and logged when its client gives up with socket.%s()",
  (close) =>
    Effect.gen(function* () {
      const { canWrite, nextLog, post, written } = yield* start
      const abandoned = yield* post("abandoned")
      const patient = yield* post("patient")
      yield* outlastGrace
      abandoned.socket[close]()
      if (close === "end") assertMentions(yield* abandoned.response, "503", "nothing was written")
      assertMentions(yield* nextLog, "dropped 1")
      yield* Effect.andThen(canWrite.open, patient.response)
      assert.deepStrictEqual(written(), ["patient"])
    })
)

it.live("a queued batch is written after an early close, even if a pause makes the server see the close late", () =>
  Effect.gen(function* () {
    const { canWrite, post, written } = yield* start
    yield* post("early", "", (socket) => {
      socket.destroy()
      setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700))
    })
    const patient = yield* post("patient")
    yield* Effect.all([outlastGrace, canWrite.open, patient.response])
    assert.sameMembers(written(), ["early", "patient"])
  })
)

it.live("a queued batch is answered if its client closes its sending side right after the request", () =>
  Effect.gen(function* () {
    const { canWrite, post } = yield* start
    const { response } = yield* post("half-closed", "", (socket) => socket.end())
    yield* Effect.andThen(outlastGrace, canWrite.open)
    assertMentions(yield* response, "200", '"written":1')
  })
)

it.live("at a shutdown, a queued batch gets 503 without waiting for its turn", () =>
  Effect.gen(function* () {
    const { post, shutDown } = yield* start
    const { response } = yield* post("queued")
    const [text] = yield* Effect.all([response, shutDown], { concurrency: 2 })
    assertMentions(text, "503", "nothing was written")
  })
)
