/**
 * Products of two limits, at a node with a small heap. `npm run bench -- limits` has all of them together, at a node that is full.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { limits } from "../../../src/service/http/Limits.ts"
import { live } from "../../process/Executable.ts"
import { bare, head, serve } from "./Sidecar.ts"

const smallNode = serve(["--standalone", "--max-memory-mb", "24"], {
  env: { NODE_OPTIONS: "--max-old-space-size=128" }
})

const large = `"${"x".repeat(900_000)}"`

/** Opens connections that send this, and read only when they are asked to. */
const clients = (port: number, count: number, text: string) =>
  Effect.replicateEffect(
    Effect.tap(bare(port), ({ write }) => write(text)),
    count
  )

/** Reads until the end of what has come matches, without keeping the rest. Returns whether it did. */
const skipTo = ({ socket }: Effect.Success<ReturnType<typeof bare>>, pattern: RegExp) =>
  Effect.callback<boolean>((resume) => {
    let tail = ""
    socket.on("close", () => resume(Effect.succeed(false)))
    socket.on("data", (chunk: Buffer) => {
      tail = (tail + chunk.subarray(-200).toString()).slice(-200)
      if (pattern.test(tail)) resume(Effect.succeed(true))
    })
    if (socket.closed) resume(Effect.succeed(false))
    socket.resume()
  })

it.live("all watchers and many readers get a large value, however late they read it", () =>
  live(
    Effect.gen(function* () {
      const { port, put } = yield* smallNode
      const watchers = yield* clients(port, limits.watchers, head("GET /v1/watch"))
      yield* Effect.forEach(watchers, ({ read }) => read(/event: synced/))
      yield* put("k", large)
      const readers = yield* clients(port, 300, head("GET /v1/keys") + head("GET /v1/keys/k"))
      for (const watcher of watchers) assert.isTrue(yield* skipTo(watcher, /x","version"/))
      for (const reader of readers) assert.isTrue(yield* skipTo(reader, /x"$/))
    })
  )
)

it.live(
  "stalled watchers are reset before their old values exhaust the heap, and a watcher that reads stays connected",
  () =>
    live(
      Effect.gen(function* () {
        const { kill, log, port, put, watch } = yield* smallNode
        const { next } = yield* watch("last")
        yield* next
        for (let round = 0; round < 12; round++) {
          for (let key = 0; key < 15; key++) yield* put(`k${key}`, large)
          yield* clients(port, 2, head("GET /v1/watch"))
        }
        yield* put("last", "1")
        assert.include(yield* next, { key: "last" })
        yield* kill
        assert.match(yield* log, /level=WARN.*reset.*GET \/v1\/watch.*--max-memory-mb/)
      })
    )
)

it.live("idle watchers that have received all their events keep no old state of the map in memory", () =>
  live(
    Effect.gen(function* () {
      const { put, watch } = yield* smallNode
      const watchers = []
      for (let round = 0; round < 12; round++) {
        for (let key = 0; key < 15; key++) yield* put(`k${key}`, large)
        const { next } = yield* watch(`quiet/${round}/`)
        yield* put(`quiet/${round}/first`, "1")
        yield* Effect.replicateEffect(next, 2)
        watchers.push(next)
      }
      for (const [round, next] of watchers.entries()) {
        yield* put(`quiet/${round}/last`, "1")
        assert.include(yield* next, { key: `quiet/${round}/last` })
      }
    })
  )
)

it.live("100 concurrent large PUTs all succeed on a small heap, even if their bodies grow much when parsed", () =>
  live(
    Effect.gen(function* () {
      const { put } = yield* smallNode
      const dense = `[${"{},".repeat(50_000)}{}]`
      const bodies = Array.from({ length: 100 }, (_, index) => (index % 2 === 0 ? large : dense))
      const answers = yield* Effect.forEach(bodies, (body) => put("k", body), { concurrency: "unbounded" })
      assert.deepStrictEqual([...new Set(answers.map(({ status }) => status))], [200])
    })
  )
)

it.live("uploads that hang, and clients that pipeline without reading, keep no other write waiting", () =>
  live(
    Effect.gen(function* () {
      const { get, port, put } = yield* smallNode
      const hanging = head("PUT /v1/keys/never", "Content-Length: 1000000") + "x".repeat(900_000)
      const uploads = yield* clients(port, (3 * limits.uploadBytes) / 1_000_000, hanging)
      yield* clients(port, 100, head("GET /openapi.json").repeat(1400))
      // Sooner than the timeout of those requests.
      assert.strictEqual((yield* Effect.timeout(put("k", large), limits.requestTimeoutMs - 5000)).status, 200)
      assert.match(yield* Effect.raceAll(uploads.map(({ read }) => read(/}$/))), /^HTTP\/1.1 503 .*stalled/s)
      assert.strictEqual((yield* get("/v1/keys/never")).status, 404)
    })
  )
)
