/**
 * `put`, `get`, `remove`, `list` and `watch --prefix` against a real server and real nodes.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Connection from "../../src/service/nats/Connection.ts"
import { assertMentions } from "../Mentions.ts"
import { assertRefused, live, run as runExecutable, start, text } from "../process/Executable.ts"
import { eventually, libraryNode, mapClient } from "./Keys.ts"
import { cluster, configurationFile, freePort, node, run, server } from "./Servers.ts"

/** A server with these nodes, all current. */
const clusterOf = Effect.fnUntraced(function* (names: ReadonlyArray<string>, ...flags: ReadonlyArray<string>) {
  const { url } = yield* server()
  const nodes = yield* Effect.forEach(names, (name) => node(url, name, ...flags))
  const requests = yield* mapClient(url)
  yield* requests.ready(...names)
  return { nodes, requests, url }
})

/** Runs a command that must succeed, and returns its lines. */
const linesOf = (url: string, command: string, ...args: ReadonlyArray<string>) =>
  Effect.map(run(url, command, ...args), ({ exitCode, lines, stderr }) => {
    assert.strictEqual(exitCode, 0, stderr)
    return lines
  })

const parse = (line: string) => JSON.parse(line)

describe.concurrent("put, get, remove, list and watch", () => {
  it.live("with --fanout 0, each command still sees what the previous command wrote at another node", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* clusterOf(["a", "b"], "--fanout", "0")
        assert.isEmpty(yield* linesOf(url, "put", "--node", "a", "flag", '{"on": true}'))
        assert.deepStrictEqual(yield* requests.contents("b"), { flag: { on: true } })
        yield* linesOf(url, "put", "flag", "null", "--ttl", "1h")
        assert.deepStrictEqual(yield* linesOf(url, "get", "flag"), ["null"])
        const [entry, ...conflicts] = (yield* linesOf(url, "get", "flag", "--conflicts")).map(parse)
        assert.deepInclude(entry, { key: "flag", version: (yield* requests.get("a", "flag")).entry?.version })
        assert.closeTo(entry.ttl_ms, 3_300_000, 300_000)
        assert.isEmpty(conflicts)
        assert.match((yield* linesOf(url, "status")).join("\n"), /values +keys .*\na +0 +1 /)
        yield* linesOf(url, "remove", "--node", "b", "flag")
        assert.deepInclude(yield* run(url, "get", "--node", "a", "flag"), { exitCode: 1, stdout: "" })
      })
    )
  )

  it.live("put takes any key and a value on standard input, and list prints both without control characters", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* clusterOf(["a"])
        const key = "-\u001B[2J\u009B\n東京"
        const put = (input: string) =>
          runExecutable(input, { args: ["put", "--nats", url, "--cluster", cluster, "--", key, "-"] })
        assert.strictEqual((yield* put('\uFEFF{\n  "ns": 1798000000000000000,\n  "text": "\\u0085"\n}\n')).exitCode, 0)
        assertRefused(yield* put("1\n2\n"), "standard input")
        const tooLarge = yield* put(`"${"x".repeat(2_000_000)}"`)
        assert.strictEqual(tooLarge.exitCode, 1)
        assertMentions(tooLarge.stderr, "max_payload")
        const [line = "", ...more] = yield* linesOf(url, "list")
        assert.notMatch(line, /\p{Cc}/u)
        assert.deepInclude(parse(line), { key, value: { ns: 1.798e18, text: "\u0085" } })
        assert.isEmpty(more)
        yield* requests.announce("a", "web", 1)
        const announced = yield* run(url, "remove", "web")
        assert.strictEqual(announced.exitCode, 1)
        assertMentions(announced.stderr, "announced", "a")
      })
    )
  )

  it.live("list prints all pages of a prefix in order, and ends quietly when its reader leaves", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* clusterOf(["a"])
        const keys = Array.from({ length: 2500 }, (_, index) => `k/${1000 + index}`)
        yield* Effect.forEach(["j", ...keys.toReversed(), "l"], (key) => requests.put("a", key, "v".repeat(100)), {
          concurrency: 100
        })
        assert.deepStrictEqual(
          (yield* linesOf(url, "list", "k/")).map((line) => parse(line).key),
          keys
        )
        for (const command of ["list", "watch --prefix ''"]) {
          const script = `set -o pipefail; "$0" dist/maelstrom-gossip.cjs ${command} --nats ${url} --cluster ${cluster} | head -1`
          const shell = yield* ChildProcess.make("bash", ["-c", script, process.execPath])
          const [stdout, stderr, exitCode] = yield* Effect.all(
            [text(shell.stdout), text(shell.stderr), shell.exitCode],
            {
              concurrency: "unbounded"
            }
          )
          assert.deepStrictEqual([parse(stdout).key, stderr, Number(exitCode)], ["j", "", 0])
        }
      })
    )
  )

  it.live("watch goes on after its node is killed, and prints only what has changed meanwhile", () =>
    live(
      Effect.gen(function* () {
        const { nodes, requests, url } = yield* clusterOf(["a"])
        for (const key of ["k/changed", "k/removed", "k/same", "other"]) yield* requests.put("a", key, 0)
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster, "--prefix", "k/"] })
        const next = (count: number) =>
          Effect.replicateEffect(
            Effect.map(Effect.map(watching.next, parse), ({ key, type }) => `${type} ${key}`),
            count
          )
        assert.deepStrictEqual(yield* next(3), ["put k/changed", "put k/removed", "put k/same"])
        yield* node(url, "b")
        yield* requests.ready("a", "b")
        yield* Effect.forEach(nodes, ({ kill }) => kill)
        yield* requests.put("b", "k/changed", 1)
        yield* requests.remove("b", "k/removed")
        // Without a peer, b is not current, and so cannot tell that a key is gone.
        yield* node(url, "c")
        assert.sameMembers(yield* next(2), ["put k/changed", "remove k/removed"])
        yield* requests.put("b", "k/brief", 0, 100)
        assert.deepStrictEqual(yield* next(2), ["put k/brief", "expire k/brief"])
      })
    )
  )

  it.live("the commands say that no node has a map, and work once one has, even without the set", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* mapClient(url)
        yield* libraryNode(url, "set", "set")
        yield* requests.ready("set")
        const failed = yield* Effect.all(
          [run(url, "get", "k"), run(url, "put", "k", "1"), run(url, "watch", "--prefix", "", "--node", "set")],
          { concurrency: "unbounded" }
        )
        assert.deepStrictEqual(
          failed.map(({ exitCode }) => exitCode),
          [3, 1, 1]
        )
        for (const { stderr } of failed) assert.match(stderr, /no node has a map|set has no map/)
        yield* libraryNode(url, "map", "map")
        yield* eventually(requests.status("set"), ({ nodes }) => assert.include(nodes, "map"))
        yield* linesOf(url, "put", "k", "1")
        assert.deepStrictEqual(yield* linesOf(url, "get", "k"), ["1"])
        assert.match((yield* linesOf(url, "status"))[1] ?? "", /^set +0 +no map /)
      })
    )
  )

  it.live(
    "import and remove --prefix work over NATS, and list, get and read print the same over HTTP as over NATS",
    () =>
      live(
        Effect.gen(function* () {
          const { requests, url } = yield* clusterOf(["a"])
          const port = yield* freePort
          yield* node(url, "b", "--http-port", `${port}`)
          yield* requests.ready("a", "b")
          const entries = Array.from({ length: 1200 }, (_, index) => ({
            key: `k/${1000 + index}`,
            value: [index, 1e20]
          }))
          const input = [...entries, { key: "l", value: 1 }].map((entry) => JSON.stringify(entry)).join("\n")
          const imported = yield* runExecutable(input, {
            args: ["import", "--nats", url, "--cluster", cluster, "--node", "a", "-"]
          })
          assertMentions(imported.stdout, "1201")
          yield* linesOf(url, "broadcast", "--node", "b", '{"a": 1e20}')
          for (const [command, ...args] of [["list"], ["get", "l", "--conflicts"], ["read"]] as const) {
            const overHttp = yield* runExecutable("", { args: [command, "--url", `127.0.0.1:${port}`, ...args] })
            assert.isNotEmpty(overHttp.lines)
            assert.deepStrictEqual(overHttp.lines, yield* linesOf(url, command, "--node", "b", ...args))
          }
          assertMentions((yield* linesOf(url, "remove", "--prefix", "k/"))[0], "1200")
          for (const name of ["a", "b"]) assert.deepStrictEqual(yield* requests.contents(name), { l: 1 })
        })
      )
  )

  it.live(
    "get --conflicts, list and status report incomplete results, and print no control character from a reply",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* clusterOf(["a"])
          const [real = ""] = yield* linesOf(url, "status", "--json")
          const name = "x\u001B[2J\u009B"
          const entry = { key: "k", value: 1, version: "v" }
          const replies: Record<string, object> = {
            gossip_status: {
              ...parse(real),
              node: name,
              nodes: [name],
              ready: true,
              current: false,
              reason: "lost\u0007 all"
            },
            map_get: { entry, conflicts: [], versions: ["v", "w"], omitted: 1, current: false },
            map_list: { entries: [entry], too_large: ["big"], cursor: "p-0", current: false }
          }
          const stub = yield* Connection.open({ servers: url })
          stub.subscribe("gossip.stub.*.cli", ({ payload, reply = "" }) => {
            const { type } = parse(new TextDecoder().decode(payload))
            stub.publish(reply, JSON.stringify({ type: `${type}_ok`, ...replies[type] }))
          })
          yield* stub.flush
          const ask = (command: string, ...args: ReadonlyArray<string>) =>
            Effect.tap(run(url, command, "--cluster", "stub", ...args), ({ stderr, stdout }) =>
              Effect.sync(() => assert.notMatch(stdout + stderr, /[^\P{Cc}\n]/u))
            )
          assertMentions((yield* ask("status")).lines.at(-1), "not current", "lost")
          const got = yield* ask("get", "--conflicts", "k")
          const listed = yield* ask("list")
          assert.deepStrictEqual([got.exitCode, got.lines.length, listed.exitCode, listed.lines.length], [3, 1, 1, 1])
          assertMentions(got.stderr, "not current", "1 more")
          assertMentions(listed.stderr, "big")
          assert.deepInclude(yield* ask("list", "--keys"), { exitCode: 3, stdout: "big\nk\n" })
        })
      )
  )

  it.live("after max_payload was lowered, a larger value is named, holds up no other key, and can be removed", () =>
    live(
      Effect.gen(function* () {
        const file = yield* configurationFile("")
        const configure = (line: string) => FileSystem.FileSystem.use((fs) => fs.writeFileString(file, line))
        const { kill, start: restart, url } = yield* server("-c", file)
        const requests = yield* Effect.andThen(node(url, "a"), mapClient(url))
        yield* requests.ready("a")
        for (const key of ["first", "large", "last"])
          yield* requests.put("a", key, "x".repeat(key === "large" ? 200_000 : 1))
        yield* Effect.all([kill, configure("max_payload: 65536"), restart])
        yield* requests.ready("a")
        const [listed, got] = yield* Effect.all([run(url, "list"), run(url, "get", "large")], { concurrency: 2 })
        assert.deepStrictEqual(
          listed.lines.map((line) => parse(line).key),
          ["first", "last"]
        )
        assert.deepStrictEqual([listed.exitCode, got.exitCode], [1, 3])
        for (const { stderr } of [listed, got]) assertMentions(stderr, '"large"')
        assertMentions((yield* linesOf(url, "remove", "--prefix", "lar"))[0], "1")
        assert.deepStrictEqual(yield* requests.contents("a"), { first: "x", last: "x" })
      })
    )
  )

  it.live("get exits with 3, not 1, if no server answers", () =>
    live(
      Effect.gen(function* () {
        const { kill, url } = yield* server()
        yield* kill
        assert.deepInclude(yield* run(url, "get", "k"), { exitCode: 3, stdout: "" })
      })
    )
  )
})
