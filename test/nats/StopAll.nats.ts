/** All nodes of a cluster get SIGTERM at once, as from `docker compose down`, while those in memory take writes. */
import { rmSync, statSync, writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Queue from "effect/Queue"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { mockDisk } from "../service/journal/MockDisk.ts"
import { eventually, mapClient } from "./Keys.ts"
import { cluster, node, run, server } from "./Servers.ts"

const writers = ["m1", "m2", "m3"]

it.live.each([[["d1"]], [["d1", "d2"]]] as const)(
  "a cluster with disks at %j that is stopped all at once keeps every acknowledged write",
  ([keepers]) =>
    live(
      Effect.gen(function* () {
        const nats = yield* server()
        const folder = yield* emptyFolder
        const requests = yield* mapClient(nats.url)
        const startKeepers = Effect.forEach(keepers, (name) => node(nats.url, name, "--data", `${folder}/${name}`))
        const nodes = [...(yield* startKeepers), ...(yield* Effect.forEach(writers, (name) => node(nats.url, name)))]
        yield* requests.ready(...keepers, ...writers)

        const acknowledged: Array<string> = []
        const writeUntilRefused = Effect.fnUntraced(
          function* (name: string) {
            for (let count = 0; ; count++) {
              yield* requests.put(name, `${name}/${count}`, count)
              acknowledged.push(`${name}/${count}`)
            }
          },
          (writes) => Effect.ignore(writes)
        )
        const writing = yield* Effect.forkChild(
          Effect.forEach(writers, writeUntilRefused, { concurrency: "unbounded" })
        )
        yield* eventually(Effect.void, () => assert.isAbove(acknowledged.length, 200))
        for (const { signal } of nodes) yield* signal("SIGTERM")
        const exitCodes = yield* Effect.forEach(nodes, ({ exitCode }) => exitCode)
        yield* Fiber.interrupt(writing)

        yield* startKeepers
        yield* requests.ready(...keepers)
        const kept = yield* requests.contents("d1")
        assert.isEmpty(acknowledged.filter((key) => !(key in kept)))
        assert.deepStrictEqual(
          exitCodes,
          nodes.map(() => 130)
        )
      })
    )
)

it.live("a disk that is stopped during a slow commit stores the waiting writes, and skips the waiting reads", () =>
  live(
    Effect.gen(function* () {
      const nats = yield* server()
      const folder = yield* emptyFolder
      const requests = yield* mapClient(nats.url)
      const startDisk = node(nats.url, "d1", "--data", `${folder}/d1`, mockDisk(folder))
      const disk = yield* startDisk
      const writer = yield* node(nats.url, "m1")
      yield* requests.ready("d1", "m1")
      yield* requests.put("m1", "before", 0)
      yield* requests.shows("d1", { before: 0 })

      const hang = `${folder}/hang-fdatasync-journal`
      writeFileSync(hang, "")
      yield* requests.put("m1", "first", 1)
      yield* eventually(
        Effect.sync(() => statSync(hang).size),
        (size) => assert.strictEqual(size, 1)
      )
      yield* requests.put("m1", "second", 2)
      const { connection } = requests
      // More reads than the node takes from its inbox at once.
      const readCount = 300
      let replyCount = 0
      connection.subscribe("replies", () => void replyCount++)
      for (let count = 0; count < readCount; count++) {
        connection.publish(`gossip.${cluster}.d1.test`, '{"type":"read"}', "replies")
      }
      yield* connection.flush
      for (const { signal } of [disk, writer]) yield* signal("SIGTERM")
      // The writer gives up after 3 s, long after the disk's linger and grace periods.
      yield* writer.exitCode
      rmSync(hang)
      assert.strictEqual(yield* disk.exitCode, 130)

      yield* startDisk
      yield* requests.ready("d1")
      assert.deepStrictEqual(yield* requests.contents("d1"), { before: 0, first: 1, second: 2 })
      assert.isBelow(replyCount, readCount)
    })
  )
)

it.live("a disk whose replies wait for a frozen NATS server exits before its connection times out", () =>
  live(
    Effect.gen(function* () {
      const nats = yield* server()
      const folder = yield* emptyFolder
      const requests = yield* mapClient(nats.url)
      const disk = yield* node(nats.url, "d1", "--data", folder)
      const peer = yield* node(nats.url, "m1")
      yield* requests.ready("d1", "m1")
      yield* peer.signal("SIGTERM")
      yield* requests.ready("d1")
      yield* requests.put("d1", "large", "x".repeat(900_000))

      // The node gets the reads only after the server has frozen. Their replies exceed its window of unflushed bytes.
      yield* disk.signal("SIGSTOP")
      const { connection } = requests
      for (let count = 0; count < 20; count++) {
        connection.publish(`gossip.${cluster}.d1.test`, '{"type":"map_get","key":"large"}', "replies")
      }
      yield* connection.flush
      yield* nats.signal("SIGSTOP")
      yield* Effect.addFinalizer(() => Effect.ignore(nats.signal("SIGCONT")))
      yield* disk.signal("SIGCONT")
      yield* disk.signal("SIGTERM")
      assert.strictEqual(yield* disk.exitCode, 130)
      assert.notInclude((yield* Queue.collect(disk.log)).join("\n"), "no connection to NATS")
    })
  )
)

it.live("a disk whose journal fails beside a peer in memory exits, and does not wait for its commit", () =>
  live(
    Effect.gen(function* () {
      const nats = yield* server()
      const folder = yield* emptyFolder
      const requests = yield* mapClient(nats.url)
      const disk = yield* node(nats.url, "d1", "--data", folder)
      yield* node(nats.url, "m1")
      yield* requests.ready("d1", "m1")
      writeFileSync(`${folder}/d1/journal`, "")
      yield* requests.put("m1", "k", 1)
      assert.strictEqual(yield* disk.exitCode, 3)
    })
  )
)

/** Starts a disk and a peer in memory, and sends the disk SIGTERM while the commit of a peer's write hangs. */
const stopDuringCommit = Effect.gen(function* () {
  const { url } = yield* server()
  const folder = yield* emptyFolder
  const requests = yield* mapClient(url)
  const disk = yield* node(url, "d1", "--data", folder, mockDisk(folder))
  yield* node(url, "m1")
  yield* requests.ready("d1", "m1")
  const hang = `${folder}/hang-fdatasync-journal`
  writeFileSync(hang, "")
  yield* requests.put("m1", "first", 1)
  yield* eventually(
    Effect.sync(() => statSync(hang).size),
    (size) => assert.strictEqual(size, 1)
  )
  yield* disk.signal("SIGTERM")
  yield* Effect.repeat(Queue.take(disk.log), { until: (line) => line.includes("storing") })
  return { disk, folder, requests, url, resumeDisk: Effect.sync(() => rmSync(hang)) }
})

it.live("a leaving disk refuses writes while its commit hangs, and the commands succeed beside it", () =>
  live(
    Effect.gen(function* () {
      const { disk, requests, resumeDisk, url } = yield* stopDuringCommit
      assert.strictEqual((yield* Effect.flip(requests.put("d1", "late", 1)))._tag, "TemporarilyUnavailable")
      const commands = [run(url, "put", "k", "1"), run(url, "remove", "k"), run(url, "get", "first"), run(url, "list")]
      for (const { exitCode, stderr } of yield* Effect.all(commands, { concurrency: "unbounded" })) {
        assert.strictEqual(exitCode, 0, stderr)
      }
      yield* resumeDisk
      assert.strictEqual(yield* disk.exitCode, 130)
    })
  )
)

it.live("a journal that fails during the shutdown is logged, and gives exit code 3", () =>
  live(
    Effect.gen(function* () {
      const { disk, folder, resumeDisk } = yield* stopDuringCommit
      rmSync(`${folder}/d1/journal`)
      yield* resumeDisk
      assert.strictEqual(yield* disk.exitCode, 3)
      assertMentions((yield* Queue.collect(disk.log)).join("\n"), "ERROR", `${folder}/d1/journal`)
    })
  )
)
