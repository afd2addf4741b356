/** Running nodes that their transport ends: NATS withdraws a `subscribe` permission, or their name is taken. */
import { rejects } from "node:assert/strict"
import { assert, describe, it, vi } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import { join } from "../../src/promises.ts"
import { assertEachMentions, assertMentions } from "../Mentions.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { mapClient } from "./Keys.ts"
import { cluster, configurationFile, node, server } from "./Servers.ts"

const configuration = (subscribe: string) => {
  const users = [
    { user: "node", password: "secret", permissions: { subscribe } },
    { user: "admin", password: "secret" }
  ]
  return JSON.stringify({ authorization: { users, timeout: 60 } })
}

/** A server at which the user `node` may subscribe to everything, until `withdraw` has run. */
const revocableServer = Effect.gen(function* () {
  const file = yield* configurationFile(configuration(">"))
  const { signal, url } = yield* server("-c", file)
  const as = (user: string) => url.replace("//", `//${user}:secret@`)
  const narrow = FileSystem.FileSystem.use((fs) => fs.writeFileString(file, configuration("other")))
  return { as, withdraw: Effect.andThen(narrow, signal("SIGHUP")) }
})

/** Runs a lone node, with or without two keys and a value, until it is denied access. Returns its log. */
const logOfDenied = Effect.fnUntraced(function* (hasData: boolean, ...flags: ReadonlyArray<string>) {
  const { as, withdraw } = yield* revocableServer
  const requests = yield* mapClient(as("admin"))
  const denied = yield* node(as("node"), "a", ...flags)
  yield* requests.ready("a")
  if (hasData) yield* Effect.all([requests.put("a", "x", 1), requests.put("a", "y", 1), requests.add(1, "a")])
  yield* withdraw
  assert.strictEqual(yield* denied.exitCode, 1)
  const log = (yield* Queue.collect(denied.log)).join("\n")
  assertMentions(log, "does not let this process listen")
  return log
})

describe.concurrent("a node that NATS denies access", () => {
  it.live("without a data folder, it logs the writes that may be lost, and the data that it drops", () =>
    live(
      Effect.map(logOfDenied(true), (log) => assertMentions(log, "3 writes may be lost", "drops", "2 keys", "1 value"))
    )
  )

  it.live("without data, or with a data folder, it logs no loss", () =>
    live(
      Effect.gen(function* () {
        const nodes = [logOfDenied(false), logOfDenied(true, "--data", yield* emptyFolder)]
        assert.notMatch((yield* Effect.all(nodes, { concurrency: 2 })).join(), /may be lost|drops/)
      })
    )
  )

  it.live("under join, it logs its lost write once; closed() names the denial, and close() still resolves", () =>
    live(
      Effect.gen(function* () {
        const { as, withdraw } = yield* revocableServer
        const logged = yield* Effect.acquireRelease(
          Effect.sync(() => vi.spyOn(console, "error").mockReturnValue()),
          (spy) => Effect.sync(() => spy.mockRestore())
        )
        const gossip = yield* Effect.acquireRelease(
          Effect.promise(() => join({ servers: as("node"), cluster, node: "a", inMemory: true })),
          ({ close }) => Effect.ignore(Effect.tryPromise(close))
        )
        yield* Effect.promise(() => gossip.add(1))
        yield* withdraw
        yield* Effect.promise(() => rejects(gossip.closed(), /does not let this process listen/).then(gossip.close))
        const losses = logged.mock.calls.map(String).filter((line) => /may be lost|drops/.test(line))
        assertEachMentions(losses, ["1 write may be lost"])
      })
    )
  )
})

it.live("a paused node without a data folder logs its loss when it finds that a replacement has taken its name", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const requests = yield* mapClient(url)
      const first = yield* node(url, "a")
      yield* requests.ready("a")
      yield* requests.put("a", "x", 1)
      yield* first.signal("SIGSTOP")
      const replacement = yield* node(url, "a")
      yield* Effect.repeat(Queue.take(replacement.log), { until: (line) => line.includes("this node is current") })
      yield* first.signal("SIGCONT")
      assert.strictEqual(yield* first.exitCode, 1)
      assertMentions((yield* Queue.collect(first.log)).join("\n"), "1 write may be lost", "drops", "1 key", "already")
    })
  )
)

it.live("a paused node that is stopped as it wakes refuses no write that its replacement has got too", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const requests = yield* mapClient(url)
      const first = yield* node(url, "a")
      yield* requests.ready("a")
      // Without a peer to take this write, the node keeps reading for 3 s after SIGTERM.
      yield* requests.put("a", "x", 1)
      yield* first.signal("SIGSTOP")
      const replacement = yield* node(url, "a")
      yield* Effect.repeat(Queue.take(replacement.log), { until: (line) => line.includes("this node is current") })
      const { connection } = requests
      const replyTypes = new Set<string>()
      connection.subscribe(
        "replies",
        ({ payload }) => void replyTypes.add(JSON.parse(Buffer.from(payload).toString()).type)
      )
      const put = Effect.sync(() =>
        connection.publish(`gossip.${cluster}.a.test`, '{"type":"map_put","key":"k","value":1}', "replies")
      )
      // More than the node reads before it handles the signal.
      yield* Effect.repeat(put, { times: 2000 })
      yield* connection.flush
      yield* first.signal("SIGTERM")
      yield* first.signal("SIGCONT")
      yield* first.exitCode
      yield* requests.put("a", "last", 1)
      assert.deepStrictEqual([...replyTypes], ["map_put_ok"])
    })
  )
)
