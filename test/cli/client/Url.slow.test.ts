/** The client commands with `--url`: unusual data, proxies, restarts and many keys. Each test starts a node. */
import { connect, createServer as createTcpServer } from "node:net"
import * as Tls from "node:tls"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import { assertMentions } from "../../Mentions.ts"
import { freePort } from "../../nats/Servers.ts"
import { dist, emptyFolder, live, run as execute, start, text } from "../../process/Executable.ts"
import { serve, standalone } from "../../service/http/Sidecar.ts"
import { ask, jsonLines, numbered, outputOf } from "./Ask.ts"

/** A relay to a port that counts its connections, and breaks one after it has carried `maxBytes` from the client. */
const relay = Effect.fnUntraced(function* (port: number, maxBytes = Infinity) {
  const own = yield* freePort
  let connections = 0
  const server = createTcpServer((near) => {
    connections++
    const far = connect(port, "127.0.0.1").on("error", () => near.destroy())
    near.on("error", () => undefined).on("close", () => far.destroy())
    near.on("data", (chunk) => (near.bytesRead > maxBytes ? near.destroy() : far.write(chunk)))
    far.pipe(near)
  }).listen(own, "127.0.0.1")
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
  return { url: `http://127.0.0.1:${own}`, connections: () => connections }
})

describe("the commands at a node's HTTP port", () => {
  it.live("put does not alter a key or value that begins with a typographic dash, or is the name of a command", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        yield* outputOf(url, ["put", "--text", "—hello", "–raw"])
        yield* outputOf(url, ["put", "--text", "simulate", "--", "-x"])
        assert.strictEqual(yield* outputOf(url, ["get", "--raw", "—hello"]), "–raw\n")
        assert.strictEqual(yield* outputOf(url, ["get", "--raw", "simulate"]), "-x\n")
      })
    )
  )

  it.live("https reaches a node behind a proxy, and an unknown CA is named with its variable", () =>
    live(
      Effect.gen(function* () {
        const node = yield* standalone()
        const cwd = yield* emptyFolder
        const port = yield* freePort
        const command =
          "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy " +
          "-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem"
        yield* (yield* ChildProcess.make("openssl", command.split(" "), { cwd })).exitCode
        const read = (name: string) => FileSystem.FileSystem.use((fs) => fs.readFileString(`${cwd}/${name}`))
        const proxy = Tls.createServer({ cert: yield* read("cert.pem"), key: yield* read("key.pem") }, (near) => {
          const far = connect(node.port, "127.0.0.1").on("error", () => near.destroy())
          near.on("error", () => far.destroy()).pipe(far)
          far.pipe(near)
        }).listen(port, "127.0.0.1")
        yield* Effect.addFinalizer(() => Effect.sync(() => proxy.close()))
        const url = `https://127.0.0.1:${port}`
        assertMentions((yield* ask(url, ["list"])).stderr, "not trusted", "NODE_EXTRA_CA_CERTS")
        const env = { NODE_EXTRA_CA_CERTS: `${cwd}/cert.pem` }
        const trusted = yield* execute("", { args: ["list", "--count", "--url", url], env })
        assert.deepInclude(trusted, { exitCode: 0, stdout: "0\n" })
      })
    )
  )

  it.live(
    "import uses one connection for more keys and bytes than a request takes, and the later of two entries wins",
    () =>
      live(
        Effect.gen(function* () {
          const node = yield* standalone()
          const { connections, url } = yield* relay(node.port)
          const large = ["a", "b", "c"].map((key) => ({ key, value: "é".repeat(200_000) }))
          const input = `${jsonLines(...numbered(2500), ...large)}{"key":"k/7","value":1e20}\n`
          assertMentions(yield* outputOf(url, ["import", "-"], { input }), "2503")
          assert.strictEqual(connections(), 1)
          assert.strictEqual(yield* outputOf(node.url, ["list", "--count"]), "2503\n")
          assert.strictEqual(Number((yield* node.get("/v1/keys/k/7")).text), 1e20)
        })
      )
  )

  it.live("importing a list again renews the TTL only of the addresses that are still on the list", () =>
    live(
      Effect.gen(function* () {
        const { get, url } = yield* standalone()
        const load = (input: string, ttl: string, ...more: ReadonlyArray<string>) =>
          outputOf(url, ["import", "--prefix", "block/", "--value", '{"why":"drop"}', "--ttl", ttl, ...more, "-"], {
            input
          })
        const hoursOf = (address: string) =>
          Effect.map(get(`/v1/keys/block/${address}`), ({ headers }) =>
            Math.round(Number(headers["gossip-ttl-ms"]) / 3_600_000)
          )
        assertMentions(yield* load("; list\n192.0.2.0/24 ; SBL1\n2001:db8::1\n2001:db8::1\n", "1h"), "2 keys")
        yield* load("2001:db8::1\n", "5h")
        assertMentions(yield* load("2001:db8::1\n192.0.2.7\n", "9h", "--keep-existing"), "1 key")
        assert.deepStrictEqual(yield* Effect.forEach(["192.0.2.0/24", "2001:db8::1", "192.0.2.7"], hoursOf), [1, 5, 9])
        assert.strictEqual((yield* get("/v1/keys/block/192.0.2.7")).text, '{"why":"drop"}')
        assertMentions((yield* ask(url, ["import", "-"], { input: "192.0.2.7\n" })).stderr, "--value")
      })
    )
  )

  it.live("import names the lines that the node refuses, and sets the other keys", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone("--max-memory-mb", "1")
        const large = ["a", "b", "c"].map((key) => ({ key, value: "x".repeat(400_000) }))
        const tooLarge = { key: "d", value: "é".repeat(600_000) }
        const input = jsonLines(...numbered(2), tooLarge, ...large)
        const { exitCode, stderr, stdout } = yield* ask(url, ["import", "-"], { input })
        assert.strictEqual(exitCode, 1)
        assertMentions(stderr, "line 3", '"d"', "413", "line 6", '"c"', "--max-memory-mb")
        assertMentions(stdout, `${(yield* outputOf(url, ["list", "--count"])).trim()} keys`)
        assert.strictEqual(yield* outputOf(url, ["get", "k/1"]), "1\n")
      })
    )
  )

  it.live("import stops when its connection breaks, and counts the keys that may be missing", () =>
    live(
      Effect.gen(function* () {
        const node = yield* standalone()
        const { connections, url } = yield* relay(node.port, 40_000)
        const { exitCode, stderr, stdout } = yield* ask(url, ["import", "-"], { input: jsonLines(...numbered(2500)) })
        assert.deepStrictEqual([exitCode, connections()], [1, 1])
        assertMentions(stdout, "1000 keys")
        assertMentions(stderr, "1500 keys", "may be missing")
      })
    )
  )

  it.live("import, remove and status work over HTTP, and remove reports the announced keys that stay", () =>
    live(
      Effect.gen(function* () {
        const node = yield* standalone()
        const { url } = node
        yield* outputOf(url, ["import", "-"], { input: jsonLines(...numbered(50), { key: "l", value: 1 }) })
        assert.deepInclude(yield* ask(url, ["rm", "k/0"]), { exitCode: 0, stderr: "" })
        const again = yield* ask(url, ["delete", "k/0"])
        assert.strictEqual(again.exitCode, 0)
        assertMentions(again.stderr, "no key", "k/0")
        assert.strictEqual((yield* ask(url, ["get", "k/0"])).exitCode, 1)
        assertMentions(yield* outputOf(url, ["remove", "--prefix", "k/"]), "49")
        assert.match(yield* outputOf(url, ["status"]), /^standalone +0 +1 /m)
        yield* (yield* node.announce("web", "1")).next
        const all = yield* ask(url, ["remove", "--prefix", "", "--all"])
        assert.strictEqual(all.exitCode, 1)
        assertMentions(all.stdout + all.stderr, "1 key", "announced", "web")
      })
    )
  )

  it.live("both kinds of watch outlive a restart of the node, and print only what differs", () =>
    live(
      Effect.gen(function* () {
        const first = yield* standalone()
        yield* first.put("k/old", "1")
        yield* outputOf(first.url, ["broadcast", "-"], { input: "1\n2\n3\n" })
        const keys = yield* start({ args: ["watch", "--url", first.url, "--prefix", "k/"] })
        const values = yield* start({ args: ["watch", "--url", first.url] })
        const nextChange = Effect.map(Effect.map(keys.next, JSON.parse), ({ key, type }) => `${type} ${key}`)
        assert.strictEqual(yield* nextChange, "put k/old")
        assert.deepStrictEqual(yield* Effect.replicateEffect(values.next, 3), ["1", "2", "3"])
        yield* outputOf(first.url, ["broadcast", "4"])
        assert.strictEqual(yield* values.next, "4")
        yield* first.kill
        const second = yield* serve(["--standalone"], { port: first.port })
        assert.strictEqual(yield* nextChange, "remove k/old")
        yield* second.put("k/new", "1")
        yield* outputOf(second.url, ["broadcast", "-"], { input: "2\n5\n" })
        assert.deepStrictEqual([yield* nextChange, yield* values.next], ["put k/new", "5"])
      })
    )
  )

  it.live("an argument that is not UTF-8 is refused, and one with a real U+FFFD is not", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        const put = (key: string) => `"$0" "$1/maelstrom-gossip.cjs" put --url ${url} "$(printf '${key}')" 1; echo $?`
        const script = `${put(String.raw`caf\351`)}; ${put(String.raw`caf\357\277\275`)}`
        const shell = yield* ChildProcess.make("sh", ["-c", script, process.execPath, yield* dist])
        assert.strictEqual(yield* text(shell.stdout), process.platform === "linux" ? "2\n0\n" : "2\n2\n")
      })
    )
  )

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
        const file = `${yield* emptyFolder}/motd`
        const content = "\uFEFF\u001B[2J\u009B\r\nhello\n"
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

  it.live("broadcast accepts a large float as read prints it, and refuses an integer that would lose digits", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        const refused = yield* ask(url, ["broadcast", "-"], { input: "1234567890123456789\n" })
        assert.strictEqual(refused.exitCode, 1)
        assertMentions(refused.stderr, "line 1", "2^53")
        const input = '{"size":1234567890123456800}\n'
        yield* outputOf(url, ["broadcast", "-"], { input })
        yield* outputOf(url, ["broadcast", input])
        assert.strictEqual(yield* outputOf(url, ["read"]), input)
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
          { key: "z", value: 1, version: "v", ttl_ms: 0 }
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
})
