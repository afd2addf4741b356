/**
 * The initial sync of real nodes, across restarts.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { eventually, mapClient } from "./Keys.ts"
import { freePort, node, partitionableServers, pollSchedule, run, server } from "./Servers.ts"

type Client = Effect.Success<ReturnType<typeof mapClient>>

const large = "x".repeat(90_000)

const awaitReason = ({ status }: Client, name: string, ...words: ReadonlyArray<string>) =>
  eventually(status(name), ({ reason = "" }) => assertMentions(reason, ...words))

const awaitCurrent = ({ status }: Client, name: string) =>
  eventually(status(name), ({ current }) => assert.isTrue(current))

const send = (port: number, path: string, init?: RequestInit) =>
  Effect.retry(
    Effect.tryPromise(async () => (await fetch(`http://127.0.0.1:${port}${path}`, init)).status),
    pollSchedule
  )

/** The statuses of a key that the node holds, a missing key, a list, the set and the probe. */
const readAll = (port: number) =>
  Effect.forEach(["/v1/keys/own", "/v1/keys/missing", "/v1/keys", "/v1/values", "/readablez"], (path) =>
    send(port, path)
  )

describe.concurrent("the initial sync", () => {
  it.live(
    "a node restarted during its initial sync answers 503, not 404, until an extra node lets the sync finish",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* server()
          const data = yield* emptyFolder
          const port = yield* freePort
          const requests = yield* mapClient(url)
          const flags = ["--data", data, "--http-port", `${port}`]
          const source = yield* node(url, "source")
          yield* requests.ready("source")
          for (const key of Arr.range(1, 30)) yield* requests.put("source", `${key}`, large)
          const first = yield* node(url, "joiner", ...flags, "--max-memory-mb", "1")
          yield* awaitReason(requests, "joiner", "room")
          yield* Effect.andThen(source.kill, first.kill)

          yield* node(url, "joiner", ...flags)
          yield* awaitReason(requests, "joiner", "lost", "source")
          assert.strictEqual((yield* run(url, "put", "own", "1")).exitCode, 0)
          assert.deepStrictEqual(yield* readAll(port), [200, 503, 503, 503, 503])
          assert.strictEqual((yield* Effect.flip(requests.get("joiner", "missing")))._tag, "TemporarilyUnavailable")

          yield* node(url, "further")
          yield* awaitCurrent(requests, "joiner")
          assert.deepStrictEqual(yield* readAll(port), [200, 404, 200, 200, 200])
        })
      )
  )

  it.live(
    "writes and compactions do not finish the initial sync, and after the sync a node restarts without NATS",
    () =>
      live(
        Effect.gen(function* () {
          const nats = yield* server()
          const data = yield* emptyFolder
          const port = yield* freePort
          const start = node(nats.url, "a", "--data", data, "--http-port", `${port}`)
          yield* nats.kill
          const first = yield* start
          // The journal is compacted several times.
          yield* Effect.repeat(send(port, "/v1/keys/own", { method: "PUT", body: `"${large}"` }), { times: 40 })
          const second = yield* Effect.andThen(first.kill, start)
          assert.deepStrictEqual(yield* readAll(port), [200, 503, 503, 503, 503])

          yield* nats.start
          yield* awaitCurrent(yield* mapClient(nats.url), "a")
          yield* Effect.all([second.kill, nats.kill, start])
          assert.deepStrictEqual(yield* readAll(port), [200, 404, 200, 200, 200])
        })
      )
  )

  it.live(
    "the manual's procedure to raise the memory limit of diskless nodes that are out of memory loses no write",
    () =>
      live(
        Effect.gen(function* () {
          const route = yield* partitionableServers
          const [url] = route.urls
          const requests = yield* mapClient(url)
          const beyond = yield* mapClient(route.urls[1])
          const small = yield* Effect.forEach(route.urls, (own, at) => node(own, `n${at}`, "--max-memory-mb", "1"))
          yield* requests.ready("n0", "n1")
          // Each gets writes for which the other has no room.
          yield* route.stall
          for (const key of Arr.range(1, 10))
            yield* Effect.all([requests.put("n0", `a${key}`, large), beyond.put("n1", `b${key}`, large)])
          yield* route.heal
          for (const { name } of small) yield* awaitReason(requests, name, "room")

          const larger = yield* node(url, "larger")
          yield* awaitCurrent(requests, "larger")
          for (const { exitCode, name, signal } of small) {
            assert.strictEqual(yield* Effect.andThen(signal("SIGTERM"), exitCode), 130)
            yield* node(url, name)
            yield* awaitCurrent(requests, name)
          }
          yield* larger.kill
          for (const { name } of small) assert.lengthOf(Object.keys(yield* requests.contents(name)), 20)
        })
      )
  )
})
