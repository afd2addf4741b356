/**
 * Clients that read slowly or not at all, on real sockets and in virtual time.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Logger from "effect/Logger"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Connections from "../../../src/service/http/Connections.ts"
import * as EventStreams from "../../../src/service/http/EventStreams.ts"
import { limits } from "../../../src/service/http/Limits.ts"
import { empty, printed, problem } from "../../../src/service/http/Responses.ts"
import { send } from "../../../src/service/http/Send.ts"
import { findDisplaceable, makeTimer, tickMs } from "../../../src/service/http/Stalls.ts"
import { assertMentions } from "../../Mentions.ts"
import { freePort } from "../../nats/Servers.ts"
import { bare, head } from "./Sidecar.ts"

/** Linux was seen to report progress only every 2.7 MB, and a client reads 10 kB a second. */
const slowReaderGapMs = 270_000

const nextTurn = Effect.callback<void>((resume) => void setImmediate(() => resume(Effect.void)))

const until = (isDone: () => boolean, step: Effect.Effect<unknown> = nextTurn) => Effect.repeat(step, { until: isDone })

const passSecond = Effect.andThen(nextTurn, TestClock.adjust(1000))

const piece = "x".repeat(16_000)

/** A server with two slots for streams. `/stream` and `/long` have no end, and `/quiet` is a stream without events. */
const serve = Effect.gen(function* () {
  const port = yield* freePort
  const takeSlot = EventStreams.makeSlots(2, "watchers")
  const log: Array<string> = []
  const exchanges: Array<Connections.Exchange> = []
  let pieceCount = 0
  function* parts() {
    for (; ; pieceCount++) yield piece
  }
  const respond = ({ client, incoming: { url = "" } }: Connections.Exchange) => {
    if (url === "/short") return Effect.succeed(empty(204))
    if (url === "/long") return Effect.succeed(printed({ parts, pin: undefined, bytes: 1e12 }))
    const events = url === "/quiet" ? Stream.never : Stream.succeed({ parts, pin: undefined })
    return Effect.match(takeSlot(client), { onSuccess: () => EventStreams.respond(events), onFailure: problem })
  }
  const app: Connections.App = {
    handle: (exchange) => {
      exchanges.push(exchange)
      return Effect.scoped(Effect.flatMap(respond(exchange), (found) => send(exchange, found, true, () => constVoid)))
    },
    refuse: () => ({ headers: {}, body: "" })
  }
  const logger = Logger.layer([Logger.make(({ message }) => log.push(String(message)))])
  yield* Effect.provide(Connections.listen("http", { host: "127.0.0.1", port }, app), logger)

  const request = Effect.fnUntraced(function* (path: string) {
    const connection = yield* bare(port)
    const index = exchanges.length
    yield* connection.write(head(`GET ${path}`))
    yield* until(() => exchanges.length > index)
    const { client, incoming } = exchanges[index] ?? assert.fail()
    return {
      ...connection,
      stalledMs: client.stalledMs,
      isDropped: () => incoming.socket.destroyed,
      stallFor: (ms: number) => until(() => client.stalledMs() >= ms || incoming.socket.destroyed, passSecond),
      /** Reads until the server has noticed. */
      readSome: Effect.suspend(() => {
        const before = pieceCount
        connection.socket.resume()
        return until(() => pieceCount > before).pipe(Effect.map(() => connection.socket.pause()))
      })
    }
  })
  // Shutting down takes time.
  yield* Effect.addFinalizer(() => Effect.forkDetach(Effect.replicateEffect(passSecond, 10)))
  return { log, port, request }
})

it.effect.each(["/stream", "/long"])("a slow reader of %s stays, and is reset once it has stopped reading", (path) =>
  Effect.gen(function* () {
    const { log, request } = yield* serve
    const { isDropped, readSome, write } = yield* request(path)
    for (let round = 0; round < 2; round++) {
      yield* Effect.replicateEffect(passSecond, slowReaderGapMs / 1000)
      assert.isFalse(isDropped())
      yield* Effect.andThen(readSome, passSecond)
    }
    // Sending is not reading.
    yield* until(isDropped, Effect.andThen(write("\r\n"), passSecond))
    assert.lengthOf(log, 1)
    assertMentions(log.join(), "127.0.0.1", `GET ${path}`, `${limits.sendTimeoutMs / 1000} s`)
  })
)

it.effect("a stream that has nothing to send is never reset", () =>
  Effect.gen(function* () {
    const { isDropped } = yield* (yield* serve).request("/quiet")
    yield* Effect.replicateEffect(passSecond, (2 * limits.sendTimeoutMs) / 1000)
    assert.isFalse(isDropped())
  })
)

it.effect("at the stream limit, a new stream evicts a client that has stopped reading, but never an idle stream", () =>
  Effect.gen(function* () {
    const { log, request } = yield* serve
    const statusOf = (path: string) => Effect.flatMap(request(path), ({ read }) => read(/\r\n/))
    const first = yield* request(`/stream?${"k".repeat(10_000)}`)
    yield* first.stallFor(2000)
    const second = yield* request("/stream")
    assert.include(yield* statusOf("/quiet"), " 503 ")
    yield* until(() => Math.min(first.stalledMs(), second.stalledMs()) >= limits.displaceAfterMs, passSecond)
    assert.include(yield* statusOf("/quiet"), " 200 ")
    assert.lengthOf(
      [first, second].filter(({ isDropped }) => isDropped()),
      1
    )
    assert.include(yield* statusOf("/quiet"), " 200 ")
    assert.include(yield* statusOf("/quiet"), " 503 ")
    assert.lengthOf(log, 2)
    for (const line of log) assertMentions(line, "GET /stream", `${limits.displaceAfterMs / 1000} s`)
    assert.isBelow(log.join().length, 1000)
  })
)

it.effect(
  "at the connection limit, a new connection evicts a stalled one, and the log summarizes a flood of resets",
  () =>
    Effect.gen(function* () {
      const { log, port, request } = yield* serve
      const stalled = yield* request("/long")
      yield* stalled.stallFor(limits.displaceAfterMs)
      yield* Effect.replicateEffect(bare(port), limits.connections - 2)
      yield* request("/short")
      assert.isFalse(stalled.isDropped())
      const { read } = yield* request("/short")
      assert.isTrue(stalled.isDropped())
      assert.notInclude(yield* read(/\r\n\r\n/), "close")
      // 64 of them are kept.
      yield* Effect.replicateEffect(bare(port), 99)
      yield* request("/short")
      yield* passSecond
      assert.lengthOf(log, 11)
      assertMentions(log.at(-1) ?? "", "27", `${limits.connections}`)
    })
)

it.effect.each([
  { path: "/long", lines: 1 },
  { path: "/short", lines: 0 }
])("a shutdown logs only unfinished connections: $lines log lines after a request for $path", ({ lines, path }) =>
  Effect.gen(function* () {
    const clients = yield* Effect.scope
    const log = yield* Effect.scoped(
      Effect.gen(function* () {
        const server = yield* serve
        const { read } = yield* Scope.provide(server.request(path), clients)
        yield* read(/\r\n\r\n/)
        return server.log
      })
    )
    assert.lengthOf(log, lines)
    for (const line of log) assertMentions(line, "1 unfinished connection", "shutting down")
  })
)

it("of several stalled clients, the one that has been stalled longest is displaced", () => {
  const clients = [1, 3, 2].map((times) => ({ stalledMs: () => times * limits.displaceAfterMs, reset: constVoid }))
  assert.strictEqual(findDisplaceable(clients), clients[1])
})

it("a stall ends when the kernel accepts bytes, even if more are waiting, but not when more are queued", () => {
  const socket = { bytesWritten: 100, writableLength: 10 }
  const { stalledMs, tick } = makeTimer(socket)
  const stalledMsAfter = (change: Partial<typeof socket>): number => {
    Object.assign(socket, change)
    tick()
    return stalledMs()
  }
  const changes = [{}, {}, { bytesWritten: 105, writableLength: 15 }, { bytesWritten: 200 }, {}, { writableLength: 0 }]
  assert.deepStrictEqual(changes.map(stalledMsAfter), [0, tickMs, 2 * tickMs, 0, tickMs, 0])
})
