/**
 * How `serve` starts and ends: its flags, variables and refusals. Each case takes a process.
 */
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
  it.live("a standalone node needs no NATS client, and ignores NATS_URL", () =>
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

  it.live("without --node the name is fixed, and a new journal beside another one is warned of", () =>
    live(
      Effect.gen(function* () {
        const data = yield* emptyFolder
        const logOf = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
          const node = yield* standalone("--data", data, ...args)
          yield* node.put("a", "1")
          yield* node.signal("SIGTERM")
          return yield* node.log
        })
        assert.notInclude(yield* logOf("--node", "old"), "--node")
        assert.match(yield* logOf(), /old.*--node/)
        assert.sameMembers(yield* FileSystem.FileSystem.use((fs) => fs.readDirectory(data)), ["old", "standalone"])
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
})

describe.concurrent("access to the HTTP port", () => {
  it.live("an open address without a token, a bad token file and a port that is taken are usage errors", () =>
    live(
      Effect.gen(function* () {
        const { port } = yield* takenPort
        const start = (...args: ReadonlyArray<string>) =>
          run("", { args: ["serve", "--standalone", "--log-level", "warn", "--http-port", `${port}`, ...args] })
        assertRefused(yield* start(), `--http-port ${port}`, "EADDRINUSE")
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
})
