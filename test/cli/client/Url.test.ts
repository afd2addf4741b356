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
import { serve, standalone } from "../../service/http/Sidecar.ts"
import { ask, jsonLines, numbered, outputOf } from "./Ask.ts"

describe("the commands at a node's HTTP port", () => {
  it.live("any key and any text come back unaltered, and only a terminal gets escapes", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        for (const key of ["..", "a//b/", "%2F?#+ é", "1"]) {
          yield* outputOf(url, ["put", "--text", key, `"${key}"`])
          assert.strictEqual(yield* outputOf(url, ["get", "--raw", key]), `"${key}"\n`)
        }
        assert.strictEqual(yield* outputOf(url, ["list", "--keys", "1"]), "1\n")
        assert.strictEqual(yield* outputOf(url, ["list", "--count", "--prefix", "%2F?#+"]), "1\n")
        const [file, content] = [`${yield* emptyFolder}/motd`, "\uFEFF\u001B[2J\u009B\r\nhello\n"]
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, content))
        yield* outputOf(url, ["put", "motd", "--text", "--file", file])
        yield* outputOf(url, ["broadcast", "-"], { input: '[\n  "\u009B",\n  1e20\n]\n' })
        assert.strictEqual(yield* outputOf(url, ["get", "motd", "--raw"]), content)
        assert.strictEqual(yield* outputOf(url, ["read"]), '["\u009B",100000000000000000000]\n')
        for (const args of [["get", "motd", "--raw"], ["read"]]) {
          assert.notMatch(yield* outputOf(url, args, { isTerminal: true }), /[^\P{Cc}\n]/u)
        }
      })
    )
  )

  it.live("broadcast restores a large float as read prints it, and refuses an id that no float prints as", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        const refused = yield* ask(url, ["broadcast", "-"], { input: "1234567890123456789\n" })
        assert.strictEqual(refused.exitCode, 1)
        assertMentions(refused.stderr, "line 1", "2^53")
        const input = '{"size":1234567890123456800}\n'
        yield* outputOf(url, ["broadcast", "-"], { input })
        yield* outputOf(url, ["broadcast", "--floats", "-"], { input })
        yield* outputOf(url, ["broadcast", input])
        assert.strictEqual(yield* outputOf(url, ["read"]), input)
      })
    )
  )

  it.live.each([503, 504])("a write that gets %i is sent once, and may have been carried out", (status) =>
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

  it.live("import writes all or nothing, keeps times to live, and leaves out announced keys", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        const value = JSON.parse('{"__proto__": 1}')
        const good = jsonLines(
          { key: "a", value, ttl_ms: 3_600_000 },
          { key: "web", value: 1, node: "n" },
          { key: "z", value: 1, ttl_ms: 0 }
        )
        const refused = yield* ask(url, ["import", "-"], {
          input: `${good}{"key":"b","value":1,"ttl":5}\n{"key":"c","val`
        })
        assert.strictEqual(refused.exitCode, 2)
        assertMentions(refused.stderr, "line 4", "ttl", "line 5")
        assert.strictEqual(yield* outputOf(url, ["list"]), "")
        assertMentions(yield* outputOf(url, ["import", "-"], { input: good }), "1")
        const entry = JSON.parse(yield* outputOf(url, ["list"]))
        assert.strictEqual(JSON.stringify(entry.value), '{"__proto__":1}')
        assert.closeTo(entry.ttl_ms, 3_300_000, 300_000)
      })
    )
  )

  it.live("a missing token is named, and is no missing key", () =>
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
