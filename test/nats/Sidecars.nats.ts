/**
 * Nodes of one cluster, each used over HTTP.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertProblem, serve, until } from "../service/http/Sidecar.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { cluster, pollSchedule, server } from "./Servers.ts"

const sidecar = (url: string, name: string, ...args: ReadonlyArray<string>) =>
  serve(["--nats", url, "--cluster", cluster, "--node", name, ...args])

describe.concurrent("sidecars", () => {
  it.live(
    "two sidecars share data; the joining one gives no false 404, and a lone survivor reports current: false",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* server()
          const a = yield* sidecar(url, "a")
          yield* until(200, a.get("/readyz"))
          const { etag } = (yield* a.put("k", "1")).headers
          const b = yield* sidecar(url, "b")
          const first = yield* Effect.repeat(b.get("/v1/keys/k"), { while: ({ status }) => status === 503 })
          assert.deepStrictEqual([first.text, first.headers.etag], ["1", etag])
          assert.deepStrictEqual((yield* b.get("/v1/members")).json, { node: "b", members: ["a", "b"] })

          const { next } = yield* b.watch("web/")
          yield* next
          const held = yield* a.announce("web/1", "80")
          assert.include(yield* next, { type: "put", key: "web/1", node: "a" })
          yield* held.close
          assert.deepStrictEqual(yield* next, { type: "remove", key: "web/1" })

          yield* b.send("DELETE", "/v1/keys/k")
          yield* until(404, a.get("/v1/keys/k"))
          yield* b.send("POST", "/v1/values", { body: "7" })
          yield* Effect.retry(
            Effect.filterOrFail(a.get("/v1/values"), ({ text }) => text === '{"values":[7]}'),
            pollSchedule
          )

          yield* a.announce("web/2", "80")
          yield* next
          yield* a.kill
          assert.deepStrictEqual(yield* next, { type: "synced", current: false })
          assert.deepStrictEqual(yield* next, { type: "remove", key: "web/2" })
          const health = yield* b.get("/v1/health")
          assert.strictEqual(health.status, 200)
          assert.include(health.json, { ready: true, current: false })
          assert.isString(health.json["reason"])
          assert.strictEqual((yield* b.get("/v1/keys/web/2")).headers["gossip-current"], "false")

          yield* sidecar(url, "a")
          assert.deepStrictEqual(yield* next, { type: "synced", current: true })
        })
      )
  )

  it.live("a sidecar that is restored while NATS is away serves its old keys, but says so and is not ready", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const nats = yield* server()
        const data = yield* emptyFolder
        const backup = yield* emptyFolder
        const a = yield* sidecar(nats.url, "a")
        const b = yield* sidecar(nats.url, "b", "--data", data)
        yield* b.put("removed", "1")
        yield* fs.makeDirectory(`${backup}/b`)
        yield* fs.copyFile(`${data}/b/journal`, `${backup}/b/journal`)
        yield* until(200, a.get("/v1/keys/removed"))
        yield* b.kill
        yield* a.send("DELETE", "/v1/keys/removed")
        const { version } = (yield* a.put("named", '"a"')).json
        yield* a.put("both", '"a"')
        yield* nats.kill

        const restored = yield* sidecar(nats.url, "b", "--data", backup)
        const stale = yield* restored.get("/v1/keys/removed")
        assert.deepStrictEqual([stale.text, stale.headers["gossip-current"]], ["1", "false"])
        assert.strictEqual((yield* restored.get("/v1/keys/named")).headers["gossip-current"], "false")
        assertProblem(yield* restored.get("/readyz"), 503, "not connected")
        assert.include((yield* restored.get("/v1/health")).json, { ready: false, connected: false })
        assert.strictEqual((yield* restored.get("/healthz")).status, 200)
        assert.deepStrictEqual(yield* (yield* restored.watch("none")).next, { type: "synced", current: false })
        yield* restored.put(`named?replaces=${version}`, '"b"')
        yield* restored.put("both", '"b"')

        yield* nats.start
        yield* until(404, restored.get("/v1/keys/removed"))
        const hasConflict = Effect.filterOrFail(
          restored.get("/v1/keys/both"),
          ({ headers }) => headers["gossip-conflicts"] === "1"
        )
        yield* Effect.retry(hasConflict, pollSchedule)
        yield* until(200, restored.get("/readyz"))
        assert.match((yield* restored.get("/v1/entries/both")).text, /"value": ?"b".*"value": ?"a"/)
        assert.include((yield* restored.get("/v1/keys/named")).headers, { "gossip-conflicts": "0" })
      })
    )
  )

  it.live("a sidecar that cannot catch up answers 503, not 404, sends watchers no events, and accepts writes", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const a = yield* sidecar(url, "a")
        for (const key of ["1", "2", "3"]) yield* a.put(key, `"${"x".repeat(900_000)}"`)
        const { get, send, signal, watch } = yield* sidecar(url, "b", "--max-memory-mb", "1")
        const { rest } = yield* watch()
        assertProblem(yield* get("/v1/keys"), 503, "caught up")
        // Which key it has had room for differs from run to run.
        const reads = yield* Effect.forEach(["1", "2", "3"], (key) => get(`/v1/keys/${key}`))
        const refused = reads.filter((read) => read.status !== 200)
        assert.isNotEmpty(refused)
        for (const read of refused) assertProblem(read, 503, "caught up")
        const { headers, status } = yield* send("POST", "/v1/values", { body: "1" })
        assert.deepStrictEqual([status, headers["gossip-current"]], [204, "false"])
        yield* signal("SIGTERM")
        assert.isEmpty(yield* rest)
      })
    )
  )
})
