/**
 * Watchers and announcements over HTTP, at the real executable.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as ChildProcess from "effect/process/ChildProcess"
import { limits } from "../../../src/service/http/Limits.ts"
import { linesOf, live } from "../../process/Executable.ts"
import { assertProblem, bare, head, standalone, until } from "./Sidecar.ts"

/** It reconnects when a stream ends, but never after another status than 200. */
const eventSource = { headers: { accept: "text/event-stream" } }

describe.concurrent("event streams", () => {
  it.live("a watcher gets the keys of its prefix, then synced, then their puts, removals and expiries", () =>
    live(
      Effect.gen(function* () {
        const { put, send, watch } = yield* standalone()
        assert.deepStrictEqual(yield* (yield* watch("a/")).next, { type: "synced", current: true })
        const { version } = (yield* put("a/1%0A%0A", '"two\\n\\nlines"')).json
        yield* put("b/1", "1")
        const { next } = yield* watch("a/")
        assert.deepEqual<unknown>(yield* next, { type: "put", key: "a/1\n\n", value: "two\n\nlines", version })
        assert.include(yield* next, { type: "synced" })
        yield* put("b/2", "2")
        yield* send("DELETE", "/v1/keys/a/1%0A%0A")
        assert.deepStrictEqual(yield* next, { type: "remove", key: "a/1\n\n" })
        yield* put("a/2?ttl=100ms", "null")
        assert.include(yield* next, { type: "put", key: "a/2", value: null })
        assert.deepStrictEqual(yield* next, { type: "expire", key: "a/2" })
      })
    )
  )

  it.live("synced comes after the last key, also if the keys take many batches", () =>
    live(
      Effect.gen(function* () {
        const { put, watch } = yield* standalone()
        const keys = Array.from({ length: 20 }, (_, index) => `k${10 + index}`)
        yield* Effect.forEach(keys, (key) => put(key, `"${"x".repeat(100_000)}"`))
        const { next } = yield* watch()
        for (const key of keys) assert.strictEqual((yield* next)["key"], key)
        assert.include(yield* next, { type: "synced" })
      })
    )
  )

  it.live("an announced key cannot be removed, and goes when its client is killed", () =>
    live(
      Effect.gen(function* () {
        const { get, send, url, watch } = yield* standalone("--node", "n1")
        const { next } = yield* watch("web/")
        yield* next
        const script = `const { body } = await fetch("${url}/v1/announcements/web/7", { method: "PUT", body: "8080" })
          for await (const _ of body) console.log("announced")`
        const client = yield* ChildProcess.make(process.execPath, ["--input-type=module", "-e", script])
        yield* Queue.take(yield* linesOf(client.stdout))
        assert.include(yield* next, { type: "put", key: "web/7", value: 8080, node: "n1" })
        assertProblem(yield* send("DELETE", "/v1/keys/web/7"), 409, "n1")
        assert.strictEqual((yield* get("/v1/keys/web/7")).text, "8080")
        process.kill(client.pid, "SIGKILL")
        assert.deepStrictEqual(yield* next, { type: "remove", key: "web/7" })
      })
    )
  )

  it.live("an operator ends all announcements of a key at its node, though their clients never close", () =>
    live(
      Effect.gen(function* () {
        const { announce, get, send } = yield* standalone()
        const held = [yield* announce("k", "1"), yield* announce("k", "2")]
        assert.strictEqual((yield* send("DELETE", "/v1/announcements/k")).status, 204)
        assertProblem(yield* get("/v1/keys/k"), 404)
        for (const { rest } of held) assert.lengthOf(yield* rest, 1)
        assertProblem(yield* send("DELETE", "/v1/announcements/k"), 404)
      })
    )
  )

  it.live("a key that several connections announce shows the latest, and stays until the last has closed", () =>
    live(
      Effect.gen(function* () {
        const { announce, watch } = yield* standalone()
        const { next } = yield* watch()
        yield* next
        const hold = Effect.fnUntraced(function* (value: number) {
          const held = yield* announce("k", `${value}`)
          assert.include(yield* next, { value, version: (yield* held.next)["version"] })
          return held
        })
        const first = yield* hold(1)
        const second = yield* hold(2)
        const third = yield* hold(3)
        yield* third.close
        assert.include(yield* next, { type: "put", value: 2 })
        yield* first.close
        yield* second.close
        const last = yield* Effect.repeat(next, { while: ({ value }) => value === 1 })
        assert.deepStrictEqual(last, { type: "remove", key: "k" })
      })
    )
  )

  it.live("if a superseded announcement no longer fits when it should be restored, its event stream ends", () =>
    live(
      Effect.gen(function* () {
        const { announce } = yield* standalone()
        const large = JSON.stringify("x".repeat(40_000))
        const first = yield* announce("k", large)
        const second = yield* announce("k", "2")
        yield* announce("other", large)
        yield* second.close
        assert.lengthOf(yield* first.rest, 1)
      })
    )
  )

  it.live("announcements that are pipelined on one connection all end with it", () =>
    live(
      Effect.gen(function* () {
        const { get, port } = yield* standalone()
        const { socket, write } = yield* bare(port)
        for (const key of ["a", "b"]) yield* write(`${head(`PUT /v1/announcements/${key}`, "Content-Length: 1")}1`)
        yield* until(200, get("/v1/keys/b"))
        socket.destroy()
        for (const key of ["a", "b"]) assertProblem(yield* until(404, get(`/v1/keys/${key}`)), 404)
      })
    )
  )

  it.live("announcements beyond the node's room for them get 507", () =>
    live(
      Effect.gen(function* () {
        const { announce, send } = yield* standalone()
        const body = `"${"x".repeat(40_000)}"`
        yield* announce("a", body)
        assertProblem(yield* send("PUT", "/v1/announcements/b", { body }), 507)
      })
    )
  )

  it.live("watchers and announcements beyond their limits get 503 at once, until one has left", () =>
    live(
      Effect.gen(function* () {
        const { announce, begin, put, send, watch } = yield* standalone()
        const keys = Array.from({ length: limits.announcements }, (_, index) => `k${index}`)
        const announcements = yield* Effect.forEach(keys, (key) => announce(key, "1"))
        const watchers = yield* Effect.replicateEffect(watch("none"), limits.watchers)
        assertProblem(yield* send("GET", "/v1/watch"), 503, "watchers")
        const refused = yield* send("GET", "/v1/watch", eventSource)
        assert.strictEqual(refused.status, 200)
        assert.match(refused.text, /^: .*watchers.*\n\n$/)
        assertProblem(yield* send("PUT", "/v1/announcements/more", { body: "1" }), 503, "announcements")
        assert.strictEqual((yield* put("other", "1")).status, 200)
        yield* Effect.forEach([watchers[0], announcements[0]], (stream) => stream?.close ?? Effect.void)
        const isAdmitted = { until: ({ statusCode }: { statusCode?: number | undefined }) => statusCode === 200 }
        yield* Effect.repeat(begin("GET", "/v1/watch"), isAdmitted)
        yield* Effect.repeat(begin("PUT", "/v1/announcements/more", { body: "1" }), isAdmitted)
      })
    )
  )

  it.live("a client that closes as many announcements as the limit allows can at once make them all again", () =>
    live(
      Effect.gen(function* () {
        const { port, send, signal } = yield* standalone()
        const keys = Array.from({ length: limits.announcements }, (_, index) => `k${index}`)
        const announceAll = Effect.forEach(keys, (key) =>
          Effect.tap(bare(port), ({ write }) => write(`${head(`PUT /v1/announcements/${key}`, "Content-Length: 1")}1`))
        )
        const outcome = /event: announced|its limit/
        const before = yield* announceAll
        for (const { read } of before) assert.include(yield* read(outcome), "event: announced")
        // The pause lets the node see all of the new connections before it has withdrawn a key.
        yield* signal("SIGSTOP")
        for (const { socket } of before) socket.destroy()
        const after = yield* Effect.ensuring(announceAll, Effect.orDie(signal("SIGCONT")))
        for (const { read } of after) assert.include(yield* read(outcome), "event: announced")
        assertProblem(yield* send("PUT", "/v1/announcements/more", { body: "1" }), 503, "announcements")
      })
    )
  )

  it.live("a connection beyond the limit gets 503 until one has closed, but liveness never fails", () =>
    live(
      Effect.gen(function* () {
        const { get, port } = yield* standalone()
        const held = yield* Effect.replicateEffect(
          Effect.tap(bare(port), ({ read, write }) => Effect.andThen(write(head("GET /healthz")), read(/\nok\n|}$/))),
          limits.connections
        )
        assertProblem(yield* get("/v1/keys"), 503, "connections")
        yield* Effect.replicateEffect(bare(port), 100)
        assert.strictEqual((yield* get("/healthz")).status, 200)
        assert.strictEqual((yield* get("/v1/watch", eventSource.headers)).status, 200)
        held[0]?.socket.destroy()
        yield* until(200, get("/v1/keys"))
      })
    )
  )

  it.live("SIGTERM shuts the node and its event streams down gracefully, even with clients that hang", () =>
    live(
      Effect.gen(function* () {
        const { announce, exitCode, log, port, put, signal, watch } = yield* standalone()
        const streams = [yield* watch("none"), yield* announce("a", "1")]
        yield* Effect.forEach(streams, ({ next }) => next)
        const unread = yield* bare(port)
        const unfinished = yield* bare(port)
        yield* unread.write(head("GET /v1/watch"))
        yield* unfinished.write(head("PUT /v1/keys/b", "Content-Length: 9"))
        yield* Effect.replicateEffect(put("large", `"${"x".repeat(999_000)}"`), 12)
        yield* signal("SIGTERM")
        // Sooner than any timeout of those clients.
        assert.strictEqual(yield* Effect.timeout(exitCode, limits.displaceAfterMs - 1000), 130)
        // The node may still tell its watchers that it is no longer current.
        for (const { rest } of streams) assert.isEmpty((yield* rest).filter(({ current }) => current !== false))
        assert.notMatch(yield* log, /level=(WARN|ERROR|FATAL)/)
      })
    )
  )
})
