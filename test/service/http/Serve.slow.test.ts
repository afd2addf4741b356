/** `serve`: its flags, variables, refusals, durability and access control. Each case takes a process. */
import { createServer } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { freePort } from "../../nats/Servers.ts"
import { assertRefused, dist, emptyFolder, live, run } from "../../process/Executable.ts"
import { assertProblem, serve, standalone, tokenFile } from "./Sidecar.ts"

/** A port that the test listens on. A node that got past its checks could not listen there. */
const takenPort = Effect.gen(function* () {
  const port = yield* freePort
  const seen = { connections: 0 }
  const server = createServer((socket) => {
    seen.connections++
    socket.destroy()
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(port, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close())
  )
  return { port, seen }
})

describe.concurrent("serve --standalone", () => {
  it.live("a standalone node does not load the NATS client, and ignores NATS_URL", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* emptyFolder
        yield* fs.copy(yield* dist, folder)
        yield* fs.remove(`${folder}/cli/Nats.cjs`)
        const { port, seen } = yield* takenPort
        const { put } = yield* serve(["--standalone"], { folder, env: { NATS_URL: `nats://127.0.0.1:${port}` } })
        assert.strictEqual((yield* put("a", "1")).status, 200)
        assert.strictEqual(seen.connections, 0)
      })
    )
  )

  it.live("with the manual's systemd unit, a node refuses to start beside a folder from another machine", () =>
    live(
      Effect.gen(function* () {
        const state = yield* emptyFolder
        const old = yield* standalone("--data", `${state}/gossip`, "--node", "old-machine")
        yield* old.put("a", "1")
        yield* old.kill
        const page = yield* FileSystem.FileSystem.use((fs) => fs.readFileString("docs/service/OPERATIONS.md"))
        const [, command = ""] = /^ExecStart=.* (serve .*?) --http-port/m.exec(page) ?? assert.fail("there is no unit")
        const args = command.replace("%S", state).replace("%H", "new-machine").split(" ")
        const env = { NATS_URL: `nats://127.0.0.1:${(yield* takenPort).port}` }
        assertRefused(yield* run("", { args: [...args, "--log-level", "error"], env }), "--node old-machine")
      })
    )
  )

  it.live("without --node, a node refuses to start if --data has only the journal of another name", () =>
    live(
      Effect.gen(function* () {
        const data = yield* emptyFolder
        const old = yield* standalone("--data", data, "--node", "old")
        yield* old.put("a", "1")
        yield* old.kill
        const args = ["serve", "--standalone", "--data", data, "--log-level", "error"]
        assertRefused(yield* run("", { args }), "--node old", "--node standalone")
      })
    )
  )

  it.live("--standalone with --nats, neither of them, and --nats without --cluster are usage errors", () =>
    live(
      Effect.gen(function* () {
        const nats = ["--nats", `nats://127.0.0.1:${(yield* takenPort).port}`]
        assertRefused(yield* run("", { args: ["serve", "--standalone", ...nats] }), "--standalone", "--nats")
        assertRefused(yield* run("", { args: ["serve", "--cluster", "shop"] }), "--nats", "--standalone")
        assertRefused(yield* run("", { args: ["serve", ...nats] }), "--cluster")
      })
    )
  )

  it.live("a write that cannot reach the disk is not answered as done", () =>
    live(
      Effect.gen(function* () {
        const data = yield* emptyFolder
        const { exitCode, put } = yield* standalone("--data", data, "--node", "n1")
        yield* put("a", "1")
        yield* FileSystem.FileSystem.use((fs) => fs.remove(`${data}/n1/journal`))
        const status = yield* Effect.catchDefect(
          Effect.map(put("b", "1"), (response) => response.status),
          () => Effect.succeed("closed")
        )
        assert.oneOf(status, [503, "closed"])
        assert.strictEqual(yield* exitCode, 3)
      })
    )
  )

  it.live("a node without a terminal, as under nohup, outlives SIGHUP", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, put, signal } = yield* standalone()
        yield* signal("SIGHUP")
        for (const key of ["a", "b", "c"]) assert.strictEqual((yield* put(key, "1")).status, 200)
        yield* signal("SIGTERM")
        assert.strictEqual(yield* exitCode, 130)
      })
    )
  )

  it.live("variables stand in for flags, a flag wins, and a wrong variable is named in the log's format", () =>
    live(
      Effect.gen(function* () {
        const env = {
          MAELSTROM_GOSSIP_STANDALONE: "true",
          MAELSTROM_GOSSIP_NODE: "from-variable",
          MAELSTROM_GOSSIP_HTTP_PORT: "tcp://10.0.0.1:80",
          MAELSTROM_GOSSIP_HTTP_TOKEN_FILE: yield* tokenFile("t"),
          MAELSTROM_GOSSIP_LOG_LEVEL: "NONE"
        }
        const { get } = yield* serve(["--log-level", "info"], { env, headers: { authorization: "Bearer t" } })
        assert.strictEqual((yield* get("/v1/members")).json["node"], "from-variable")
        assertProblem(yield* get("/v1/members", { authorization: "" }), 401)

        const { exitCode, stderr } = yield* run("", { env, args: ["serve", "--log-format", "json"] })
        assert.strictEqual(exitCode, 2)
        assert.include(JSON.parse(stderr).message, "MAELSTROM_GOSSIP_HTTP_PORT")
        assert.isEmpty((yield* run("no JSON\n", { env })).stderr)
        assertRefused(yield* run("", { env: { MAELSTROM_GOSSIP_LOG_LEVEL: "loud" } }), "MAELSTROM_GOSSIP_LOG_LEVEL")
      })
    )
  )

  it.live("every write that was answered survives kill -9; announcements and cursors do not", () =>
    live(
      Effect.gen(function* () {
        const data = yield* emptyFolder
        const before = yield* standalone("--data", data)
        yield* before.announce("announced", "1")
        yield* before.put("removed", "1")
        yield* before.send("DELETE", "/v1/keys/removed")
        for (const body of ["1", "2"]) yield* before.send("POST", "/v1/values", { body })
        const { next } = (yield* before.get("/v1/values?limit=1")).json
        const answered: Array<string> = []
        const write = (key: string) => Effect.map(before.put(key, "1"), () => answered.push(key))
        const keys = Array.from({ length: 500 }, (_, index) => `k${index}`)
        yield* Effect.forkChild(Effect.forEach(keys, write, { concurrency: 16 }))
        yield* Effect.repeat(Effect.sleep(1), { until: () => answered.length >= 50 })
        yield* before.kill

        const { get } = yield* standalone("--data", data)
        const { text } = yield* get("/v1/keys")
        for (const key of answered) assert.include(text, `"${key}"`)
        assert.notMatch(text, /announced|removed/)
        assert.deepStrictEqual((yield* get("/v1/values")).json, { values: [1, 2] })
        assertProblem(yield* get(`/v1/values?after=${next}`), 410)
      })
    )
  )

  it.live("a full node answers writes with 507, and counts them, until a key is removed", () =>
    live(
      Effect.gen(function* () {
        const port = yield* freePort
        const { get, put, send } = yield* standalone("--max-memory-mb", "1", "--metrics-port", `${port}`)
        const x = `"${"x".repeat(600_000)}"`
        const y = `"${"y".repeat(600_000)}"`
        yield* put("a", x)
        assertProblem(yield* put("b", y), 507, "--max-memory-mb")
        yield* send("DELETE", "/v1/keys/a")
        assert.strictEqual((yield* put("b", y)).status, 200)
        yield* send("POST", "/v1/values", { body: x })
        assertProblem(yield* send("POST", "/v1/values", { body: y }), 507)

        yield* get("/made/up")
        const metrics = yield* Effect.promise(async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text())
        const valueOf = (...parts: ReadonlyArray<string>) =>
          metrics
            .split("\n")
            .find((line) => parts.every((part) => line.includes(part)))
            ?.split(" ")
            .at(-1)
        const putKey = ['method="PUT"', 'route="/v1/keys/{key}"']
        assert.strictEqual(valueOf("gossip_http_requests_total", ...putKey, 'status="507"'), "1")
        assert.strictEqual(valueOf("gossip_http_requests_total", ...putKey, 'status="200"'), "2")
        assert.strictEqual(valueOf("gossip_http_request_duration_seconds_count", ...putKey), "3")
        assert.strictEqual(valueOf("gossip_http_requests_total", 'route="other"', 'status="404"'), "1")
      })
    )
  )

  it.live("DELETE by prefix returns the number of removed keys, and an empty prefix needs all=true", () =>
    live(
      Effect.gen(function* () {
        const { announce, get, put, send } = yield* standalone()
        for (const key of ["a/1", "a/2", "ab", "b"]) yield* put(key, "1")
        yield* announce("a/held", "1")
        for (const query of ["", "?prefix=", "?prefix=&all=false", "?prefix=a&all=yes"]) {
          assertProblem(yield* send("DELETE", `/v1/keys${query}`), 400, "all")
        }
        assert.deepStrictEqual((yield* send("DELETE", "/v1/keys?prefix=a/")).json, { removed: 2 })
        assert.deepStrictEqual((yield* send("DELETE", "/v1/keys?prefix=&all=true")).json, { removed: 2 })
        assert.deepStrictEqual([...((yield* get("/v1/keys")).text.match(/(?<="key":")[^"]*/g) ?? [])], ["a/held"])
      })
    )
  )
})

describe.concurrent("access to the HTTP port", () => {
  it.live("an open address without a token, a bad token file and a port that is taken are usage errors", () =>
    live(
      Effect.gen(function* () {
        const { port } = yield* takenPort
        const start = (...args: ReadonlyArray<string>) =>
          run("", { args: ["serve", "--standalone", "--log-level", "warn", "--http-port", `${port}`, ...args] })
        const taken = yield* start()
        assertRefused(taken, `--http-port ${port}`, "EADDRINUSE")
        assertRefused(yield* start("--http-host", "0.0.0.0"), "--http-token-file")
        assertRefused(yield* start("--http-host", "", "--http-token-file", yield* tokenFile("t")), "--http-host")
        assertRefused(yield* start("--http-token-file", yield* tokenFile(" \r\n")), "empty")
        assertRefused(yield* start("--http-token-file", `${yield* emptyFolder}/none`), "cannot be read")
        const twoLines = yield* start("--http-token-file", yield* tokenFile("s3cr3t\nother\n"))
        assertRefused(twoLines, "one line")
        assert.notInclude(twoLines.stderr, "s3cr3t")
        assertRefused(yield* run("", { args: ["serve", "--standalone", "--http-host", "::1"] }), "--http-port")
      })
    )
  )

  it.live("with a token file every request needs the token, under any host name, and the log never has it", () =>
    live(
      Effect.gen(function* () {
        const token = "s3cr3t+/="
        const args = ["--standalone", "--log-level", "all", "--http-token-file", yield* tokenFile(`\uFEFF${token}\r\n`)]
        const { document, get, log, signal } = yield* serve(args, { headers: { authorization: `Bearer ${token}` } })
        for (const authorization of ["", "Bearer", token, `Basic ${token}`, `Bearer ${token}x`, "Bearer s3cr3t"]) {
          assertProblem(yield* get("/v1/keys", { authorization }), 401)
        }
        assertProblem(yield* get("/healthz", { authorization: "" }), 401)
        assert.strictEqual((yield* get("/v1/keys", { authorization: `bearer ${token}`, host: "m1" })).status, 200)
        assertProblem(yield* get("/v1/keys", { origin: "https://shop.example" }), 403)
        assert.deepStrictEqual(document.paths["/v1/keys"]?.get?.security, [{ bearer: [] }])
        yield* signal("SIGTERM")
        assert.notInclude(yield* log, "s3cr3t")
      })
    )
  )
})
