/**
 * Readiness and delivery: `join`, `close`, SIGTERM and the probes keep their guarantees, with real servers and
 * processes.
 */
import { rejects } from "node:assert/strict"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import { join, type Member } from "../../src/promises.ts"
import { blocklist } from "../node/gossip/Sets.ts"
import { emptyFolder, live, run } from "../process/Executable.ts"
import { bundle } from "./Programs.ts"
import { client, cluster, freePort, node, pollSchedule, server } from "./Servers.ts"

/** An application that is a node, until the test ends. */
const member = (servers: string, name: string, data?: string) =>
  Effect.acquireRelease(
    Effect.promise(() =>
      join({ servers, cluster, node: name, ...(data === undefined ? { inMemory: true } : { data }) })
    ),
    (joined) => Effect.ignore(Effect.tryPromise(() => joined.close()))
  )

const statusOf = (joined: Member) => Effect.promise(() => joined.status())

const until = <A, E>(poll: Effect.Effect<A, E>, isDone: (found: A) => boolean) =>
  Effect.retry(Effect.filterOrFail(poll, isDone), pollSchedule)

const get = (port: number, path: string) =>
  Effect.tryPromise(async () => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    return { status: response.status, text: await response.text() }
  })

describe.concurrent("readiness and delivery", () => {
  it.live(
    "join resolves once the node has all of the cluster's values, and close once a peer has the node's writes",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* server()
          const values = blocklist(0, 6000)
          const first = yield* member(url, "first")
          yield* Effect.promise(() => Promise.all(values.map(first.add)))
          for (let job = 0; job < 3; job++) {
            yield* Effect.promise(async () => {
              const joined = await join({ servers: url, cluster, node: `job${job}`, inMemory: true })
              assert.lengthOf(await joined.known(), values.length + job)
              assert.deepStrictEqual([await joined.has(values[7] ?? 0), await joined.has("other")], [true, false])
              assert.includeMembers([...(await joined.members())], ["first", `job${job}`])
              await joined.add(job)
              await joined.close()
              assert.isTrue(await first.has(job))
            })
          }
        })
      )
  )

  it.live(
    "with a synced folder a node starts while NATS is down, reports that, and is ready once it has caught up",
    () =>
      live(
        Effect.gen(function* () {
          const nats = yield* server()
          const other = yield* member(nats.url, "other")
          const data = yield* emptyFolder
          yield* Effect.scoped(member(nats.url, "offline", data))
          yield* Effect.promise(() => other.add("theirs"))
          yield* nats.kill
          const offline = yield* member(nats.url, "offline", data)
          yield* Effect.promise(() => offline.add("ours"))
          assert.include(yield* statusOf(offline), { connected: false, current: false, unconfirmed: 1 })
          yield* nats.start
          yield* Effect.promise(() => offline.ready())
          assert.include(yield* statusOf(offline), { connected: true, current: true })
          yield* until(statusOf(offline), ({ unconfirmed, values }) => unconfirmed === 0 && values === 2)
          assert.isTrue(yield* Effect.promise(() => other.has("ours")))
        })
      )
  )

  it.live("close rejects if a write is on no disk and no peer can be reached, and resolves if it is on disk", () =>
    live(
      Effect.gen(function* () {
        const nats = yield* server()
        const inMemory = yield* member(nats.url, "a")
        const onDisk = yield* member(nats.url, "b", yield* emptyFolder)
        yield* until(statusOf(inMemory), ({ members }) => members.includes("b"))
        yield* nats.kill
        yield* Effect.promise(async () => {
          await Promise.all([inMemory.add(1), onDisk.add(2)])
          await Promise.all([rejects(inMemory.close(), /may be lost/), onDisk.close()])
        })
      })
    )
  )

  it.live("a node whose only peer was killed shows lag, and SIGTERM ends it with exit code 1", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const a = yield* node(url, "a")
        const b = yield* node(url, "b")
        yield* requests.joined("a", "a", "b")
        yield* b.kill
        yield* requests.add("only here", "a")
        yield* requests.joined("a", "a")
        const { lag, unconfirmed } = yield* requests.status("a")
        assert.strictEqual(unconfirmed, 1)
        assert.isAbove(lag, 0)
        yield* a.signal("SIGTERM")
        assert.strictEqual(yield* a.exitCode, 1)
      })
    )
  )

  it.live("a node that cannot catch up is live but not ready, and serves no requests addressed to any node", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const holder = yield* member(url, "holder")
        yield* Effect.promise(() => Promise.all([..."abcd"].map((letter) => holder.add(letter.repeat(600_000)))))
        const port = yield* freePort
        yield* node(url, "small", "--max-memory-mb", "1", "--metrics-port", `${port}`)
        const { status } = yield* until(get(port, "/readyz"), ({ text }) => text.includes("--max-memory-mb"))
        assert.deepStrictEqual([status, (yield* get(port, "/healthz")).status], [503, 200])
        const { text } = yield* get(port, "/metrics")
        for (const line of ["connected", "current", "memory_limit_bytes"].map(
          (name, index) => `gossip_${name}{node="small"} ${[1, 0, 1_048_576][index]}\n`
        )) {
          assert.include(text, line)
        }
        for (let turn = 0; turn < 20; turn++) assert.strictEqual((yield* requests.status(undefined)).node, "holder")
      })
    )
  )

  it.live("a node logs that it is out of memory, and warns of the dropped writes when it is current without them", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const holder = yield* member(url, "holder", yield* emptyFolder)
        const small = yield* node(url, "small", "--max-memory-mb", "1")
        const awaitLine = (pattern: RegExp) =>
          Effect.repeat(Queue.take(small.log), { until: (line) => pattern.test(line) })
        yield* awaitLine(/this node is current/)
        yield* Effect.promise(() => Promise.all([..."abcd"].map((key) => holder.map.put(key, key.repeat(600_000)))))
        assert.include(yield* awaitLine(/--max-memory-mb/), "WARN")
        yield* Effect.promise(() => holder.close())
        assert.include(yield* awaitLine(/dropped/), "WARN")
      })
    )
  )

  it.live("after a blocked event loop, the log of join ends with a warning that the node is current", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        yield* node(url, "peer")
        yield* (yield* client(url)).joined("peer", "peer")
        const { stderr } = yield* run("", { ...(yield* bundle("BlockedApplication")), args: [url, cluster] })
        const lines = stderr.split("\n").filter((line) => line.includes("this node is"))
        assert.match(lines[0] ?? stderr, /WARN.*this node is not current/)
        assert.match(lines.at(-1) ?? stderr, /WARN.*this node is current/)
      })
    )
  )

  it.live("serve spreads writes by NATS publish unless given a profile or a fanout, and logs who sends configure", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const plain = yield* node(url, "plain")
        yield* node(url, "profile", "--profile", "default")
        yield* node(url, "fanout", { MAELSTROM_GOSSIP_FANOUT: "2" })
        const names = ["plain", "profile", "fanout"]
        yield* Effect.forEach(names, (name) => requests.joined(name, ...names))
        const found = yield* Effect.forEach(names, (name) => requests.status(name))
        assert.deepStrictEqual(
          found.map(({ spreading }) => spreading),
          ["publish", "fanout", "fanout"]
        )
        yield* Effect.forEach(names, (name) => requests.add(name, name))
        yield* Effect.forEach(names, (name) => requests.has(name, 3))
        yield* requests.connection.request(
          `gossip.${cluster}.plain.operator`,
          '{"type":"configure","rounds":3}',
          "30 seconds"
        )
        const line = yield* Effect.repeat(Queue.take(plain.log), { until: (text) => text.includes("operator") })
        assert.include(line, "level=INFO")
      })
    )
  )
})
