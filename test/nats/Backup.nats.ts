/**
 * Runs the commands of docs/service/BACKUP.md against a cluster of two.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as ChildProcess from "effect/process/ChildProcess"
import { ask } from "../cli/client/Ask.ts"
import { assertMentions } from "../Mentions.ts"
import { dist, emptyFolder, live } from "../process/Executable.ts"
import { mapClient } from "./Keys.ts"
import { freePort, node, run, server } from "./Servers.ts"

describe("the manual of backups", () => {
  it.live(
    "restoring a folder as in BACKUP.md keeps its owner and undoes no removal; the page's recipes restore keys",
    () =>
      live(
        Effect.gen(function* () {
          const fs = yield* FileSystem.FileSystem
          const { url } = yield* server()
          const cwd = yield* emptyFolder
          const port = yield* freePort
          const data = `${cwd}/data`
          const blocks = [...(yield* fs.readFileString("docs/service/BACKUP.md")).matchAll(/^```sh\n(.*?)^```$/gms)]
          yield* fs.symlink(`${yield* dist}/maelstrom-gossip.cjs`, `${cwd}/maelstrom-gossip`)
          // The test itself stops and starts the service.
          yield* fs.writeFileString(`${cwd}/systemctl`, "#!/bin/sh\n", { mode: 0o755 })
          const follow = Effect.fnUntraced(function* (has: string) {
            const [, block = ""] = blocks.find(([whole]) => whole.includes(has)) ?? assert.fail(has)
            const script = block.replaceAll("/var/lib/gossip", data).replaceAll("8099", `${port}`)
            const env = { NATS_URL: url, PATH: `${cwd}:${process.env["PATH"]}` }
            const shell = yield* ChildProcess.make("sh", ["-ec", script], { cwd, env, extendEnv: true })
            assert.strictEqual(Number(yield* shell.exitCode), 0, script)
          })

          const requests = yield* mapClient(url)
          const [m1] = [yield* node(url, "m1", "--data", data), yield* node(url, "m2")]
          yield* requests.ready("m1", "m2")
          yield* requests.put("m1", "block/a", "old")
          yield* requests.put("m1", "block/b", "brief", 3_600_000)
          yield* requests.put("m1", "other", 1)
          yield* requests.add(7, "m1")
          yield* follow("mkdir backup")
          // The listing must have the stored value of a key that is announced too.
          yield* requests.announce("m1", "other", 2)
          yield* follow("> keys.new")
          yield* run(url, "remove", "--all")
          yield* run(url, "put", "block/a", '"new"')

          yield* m1.kill
          // Only root can give a folder away.
          if (process.getuid?.() === 0) yield* fs.chown(data, 61_234, 61_234)
          yield* follow("systemctl stop")
          const ownerOf = (path: string) => Effect.map(fs.stat(path), ({ uid }) => Option.getOrThrow(uid))
          assert.strictEqual(yield* ownerOf(`${data}/m1/journal`), yield* ownerOf(data))
          yield* node(url, "m1", "--data", data)
          yield* requests.ready("m1", "m2")
          assert.deepStrictEqual(yield* requests.contents("m1"), { "block/a": "new" })

          yield* follow("mkdir scratch")
          assert.deepStrictEqual(yield* requests.contents("m2"), { "block/a": "new", "block/b": "brief" })
          assert.closeTo((yield* requests.get("m2", "block/b")).entry?.ttl_ms ?? 0, 3_300_000, 300_000)
          yield* follow("< values.jsonl")
          assert.deepStrictEqual(yield* requests.contents("m2"), { "block/a": "old", "block/b": "brief", other: 1 })
        })
      )
  )
})

it.live("at a node that has lost its peer, the commands show what it has, and exit with 3 for what it may lack", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const port = yield* freePort
      const requests = yield* mapClient(url)
      yield* node(url, "m1", "--http-port", `${port}`)
      const peer = yield* node(url, "m2")
      yield* requests.ready("m1", "m2")
      yield* requests.put("m1", "k", 1)
      yield* requests.add(7, "m1")
      yield* peer.kill
      yield* requests.joined("m1", "m1")
      const file = `${yield* emptyFolder}/keys.jsonl`
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, '{"key": "other", "value": 2}'))
      const overHttp = (...args: ReadonlyArray<string>) => ask(`http://127.0.0.1:${port}`, args)
      const overNats = (command: string, ...args: ReadonlyArray<string>) => run(url, command, ...args)
      for (const command of [overHttp, overNats]) {
        assert.deepInclude(yield* command("list", "--keys"), { exitCode: 3, stdout: "k\n" })
        assert.deepInclude(yield* command("read"), { exitCode: 3, stdout: "7\n" })
        assert.deepInclude(yield* command("get", "k"), { exitCode: 0, stdout: "1\n" })
        assert.strictEqual((yield* command("import", "--keep-existing", file)).exitCode, 3)
        assert.strictEqual((yield* command("get", "other")).exitCode, 3)
        assert.strictEqual((yield* command("remove", "other")).exitCode, 3)
        assert.strictEqual((yield* command("remove", "--prefix", "other")).exitCode, 3)
      }
      const { exitCode, stderr, stdout } = yield* overHttp("list")
      assert.deepStrictEqual([exitCode, JSON.parse(stdout).key], [3, "k"])
      assertMentions(stderr, "not current")
    })
  )
)
