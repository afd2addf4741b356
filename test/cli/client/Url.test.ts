/**
 * The client commands with `--url`, against a standalone node.
 */
import { createServer } from "node:http"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { freePort } from "../../nats/Servers.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { serve } from "../../service/http/Sidecar.ts"
import { ask, jsonLines, numbered, outputOf } from "./Ask.ts"

describe("the commands at a node's HTTP port", () => {
  it.live.each([503, 504])(
    "a write that gets HTTP status %i is not retried, and is reported as possibly carried out",
    (status) =>
      live(
        Effect.gen(function* () {
          const port = yield* freePort
          let puts = 0
          const proxy = createServer(({ method }, response) => {
            if (method === "GET") return void response.end('{"node":"n","members":["n"]}')
            puts++
            response.writeHead(status).end()
          }).listen(port, "127.0.0.1")
          yield* Effect.addFinalizer(() => Effect.sync(() => proxy.close().closeAllConnections()))
          assertMentions((yield* ask(`http://127.0.0.1:${port}`, ["put", "k", "1"])).stderr, "may have been")
          assert.strictEqual(puts, 1)
        })
      )
  )

  it.live("remove --prefix sends its removal only after the node's initial sync", () =>
    live(
      Effect.gen(function* () {
        const port = yield* freePort
        let isSynced = false
        const joiner = createServer(({ method, url }, response) => {
          if (url === "/v1/members") return void response.end('{"node":"n","members":["n"]}')
          if (method === "DELETE") return void response.end(`{"removed":${isSynced ? 300 : 21}}`)
          response.writeHead(isSynced ? 200 : 503).end('{"entries":[]}')
          isSynced = true
        }).listen(port, "127.0.0.1")
        yield* Effect.addFinalizer(() => Effect.sync(() => joiner.close().closeAllConnections()))
        assertMentions(yield* outputOf(`http://127.0.0.1:${port}`, ["remove", "--prefix", "k/"]), "300")
      })
    )
  )

  it.live.each([
    { args: ["get", "k"], exitCodes: [1, 3] },
    { args: ["remove", "k"], exitCodes: [0, 3] },
    { args: ["remove", "--prefix", "k"], exitCodes: [0, 3] },
    { args: ["import", "--keep-existing", "-"], exitCodes: [0, 3] }
  ])("$args exits with $exitCodes at a current and at a stale node that lack the key", ({ args, exitCodes }) =>
    live(
      Effect.gen(function* () {
        const port = yield* freePort
        let isCurrent = true
        let staleWrites = 0
        const empty = createServer(({ method, url = "" }, response) => {
          staleWrites += Number(method === "POST" && !isCurrent)
          response.writeHead(url.endsWith("/k") ? 404 : 200, { "gossip-current": `${isCurrent}` })
          response.end('{"node":"n","members":["n"],"entries":[],"removed":0,"refused":[]}')
        }).listen(port, "127.0.0.1")
        yield* Effect.addFinalizer(() => Effect.sync(() => empty.close().closeAllConnections()))
        const command = ask(`http://127.0.0.1:${port}`, args, { input: jsonLines({ key: "k", value: 1 }) })
        const atCurrent = yield* command
        isCurrent = false
        const atStale = yield* command
        assert.deepStrictEqual([atCurrent.exitCode, atStale.exitCode], exitCodes)
        assert.strictEqual(staleWrites, 0)
      })
    )
  )

  it.live("list exits with 3 if the node is stale when it looks for the value that an announced key hides", () =>
    live(
      Effect.gen(function* () {
        const port = yield* freePort
        const entries = [{ key: "k", value: 1, version: "v", node: "n" }]
        const node = createServer(({ url = "" }, response) => {
          response.writeHead(200, { "gossip-current": `${!url.startsWith("/v1/entries")}` })
          response.end(JSON.stringify({ node: "n", members: ["n"], entries }))
        }).listen(port, "127.0.0.1")
        yield* Effect.addFinalizer(() => Effect.sync(() => node.close().closeAllConnections()))
        assert.deepInclude(yield* ask(`http://127.0.0.1:${port}`, ["list"]), {
          exitCode: 3,
          stdout: jsonLines(...entries)
        })
      })
    )
  )

  it.live(
    "get without the required token names --http-token-file, and exits with 3, not with the 1 of a missing key",
    () =>
      live(
        Effect.gen(function* () {
          const file = `${yield* emptyFolder}/token`
          yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, "secret\r\n"))
          const { url } = yield* serve(["--standalone", "--http-token-file", file], {
            headers: { authorization: "Bearer secret" }
          })
          const denied = yield* ask(url, ["get", "k"])
          assert.strictEqual(denied.exitCode, 3)
          assertMentions(denied.stderr, "401", "--http-token-file")
          assert.strictEqual((yield* ask(url, ["get", "k", "--http-token-file", file])).exitCode, 1)
          yield* outputOf(url, ["import", "-", "--http-token-file", file], { input: jsonLines(...numbered(1)) })
          assert.strictEqual((yield* ask(`${url}/wrong`, ["get", "k", "--http-token-file", file])).exitCode, 3)
        })
      )
  )
})
