/**
 * One sick node takes no other out of service: real processes, held against that invariant of `simulate -w map`.
 */
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as MapChecker from "../../src/harness/checker/map/MapChecker.ts"
import { Fault, type FaultPeriod, type ReadinessChange } from "../../src/harness/history/History.ts"
import type { GossipStatusOk } from "../../src/node/api/Status.ts"
import * as Messages from "../../src/service/map/Messages.ts"
import * as NatsTransport from "../../src/service/nats/NatsTransport.ts"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import {
  client,
  cluster,
  freePort,
  node,
  NotYet,
  partitionableServers,
  pollSchedule,
  proxy,
  server
} from "./Servers.ts"

type Client = Effect.Success<ReturnType<typeof client>>
type Status = typeof GossipStatusOk.Type

/** On a busy machine. The checker then allows 20 s. */
const maxStallMs = 1000

const awaitStatus = ({ status }: Client, name: string, holds: (found: Status) => boolean) =>
  Effect.retry(
    Effect.filterOrFail(status(name), holds, ({ reason = "current" }) => new NotYet({ message: `${name}: ${reason}` })),
    pollSchedule
  )

const awaitCurrent = (requests: Client, ...names: ReadonlyArray<string>) =>
  Effect.forEach(names, (name) => awaitStatus(requests, name, ({ current }) => current === true))

const awaitCluster = (requests: Client, ...names: ReadonlyArray<string>) =>
  Effect.andThen(
    Effect.forEach(names, (name) => requests.joined(name, ...names)),
    awaitCurrent(requests, ...names)
  )

/** Polls nodes that have been ready until they all are again, or for longer than they may take, and has the checker judge that. */
const assertBackInService = Effect.fnUntraced(function* (
  requests: Client,
  healthy: ReadonlyArray<string>,
  fault: Fault
) {
  const readiness: Array<ReadinessChange> = healthy.flatMap((name) => [
    { node: name, at: -1, isReady: true, reason: undefined },
    { node: name, at: 0, isReady: false, reason: "not connected" }
  ])
  const beganMs = performance.now()
  const now = () => performance.now() - beganMs
  const poll = Effect.fnUntraced(function* (name: string) {
    const found = Option.getOrUndefined(yield* Effect.option(requests.status(name)))
    readiness.push({ node: name, at: now(), isReady: found?.ready === true, reason: found?.reason })
    return found?.ready === true
  })
  while ((yield* Effect.forEach(healthy, poll)).includes(false) && now() < 25_000) yield* Effect.sleep("100 millis")
  assert.isBelow(now(), 25_000, JSON.stringify(readiness.slice(-healthy.length)))
  const faults: Array<FaultPeriod> = [{ fault, from: 0, to: now() }]
  const nodes = [...new Set([...healthy, ...("nodes" in fault ? fault.nodes : [])])]
  const history = {
    nodes,
    services: [],
    operations: [],
    transmissions: [],
    defects: [],
    faults,
    readiness,
    lastRequestsAt: now()
  }
  assert.deepStrictEqual(MapChecker.check(history, { maxStallMs, brokerLatencyMs: 0, hasMessages: false }).problems, [])
})

describe.concurrent("availability", () => {
  it.live("after a restart of NATS, the survivors do not wait for a dead node with a long failure timeout", () =>
    live(
      Effect.gen(function* () {
        const nats = yield* server()
        const requests = yield* client(nats.url)
        for (const name of "ab") yield* node(nats.url, name)
        const patient = yield* node(nats.url, "patient", "--failure-timeout", "10m")
        yield* awaitCluster(requests, "a", "b", "patient")
        yield* patient.kill
        yield* awaitStatus(requests, "a", ({ silent }) => silent?.join() === "patient")
        yield* Effect.andThen(nats.kill, nats.start)
        yield* assertBackInService(requests, ["a", "b"], Fault.Die({ nodes: ["patient"] }))
        yield* awaitCurrent(requests, "a", "b")
      })
    )
  )

  it.live("a peer that is stuck in its journal replay delays neither reconnecting nodes nor a joining node", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const link = yield* proxy(Number(new URL(url).port))
        for (const name of "ab") yield* node(`nats://127.0.0.1:${link.port}`, name)
        yield* awaitCluster(requests, "a", "b")
        // A transport that nobody reads from is that of a node whose replay never ends.
        yield* Layer.build(NatsTransport.layer({ servers: url, cluster, node: "slow" }))
        yield* Effect.andThen(link.cut, link.heal)
        yield* assertBackInService(requests, ["a", "b"], Fault.Crash({ nodes: ["slow"], slow_replay: true }))
        yield* node(url, "joiner")
        yield* awaitCurrent(requests, "a", "b", "joiner")
      })
    )
  )

  it.live(
    "nodes that run out of memory through conflicts stay ready, say why, and recover when the keys are rewritten",
    () =>
      live(
        Effect.gen(function* () {
          const route = yield* partitionableServers
          const clients = [yield* client(route.urls[0]), yield* client(route.urls[1])] as const
          const [requests] = clients
          const put = (name: string, key: string) =>
            clients[name === "a" ? 0 : 1].ask(name, {
              request: { type: "map_put", key, value: "x".repeat(90_000) },
              reply: Messages.PutOk
            })
          const keys = [..."0123456789"]
          for (const [index, name] of [..."ab"].entries())
            yield* node(route.urls[index] ?? "", name, "--max-memory-mb", "1")
          yield* awaitCluster(requests, "a", "b")
          yield* route.stall
          // A full node takes a pulled version that is later than its own, so each node gets the later one of only every second key.
          for (const key of keys) {
            for (const name of Number(key) % 2 === 0 ? "ab" : "ba") yield* Effect.delay(put(name, key), "5 millis")
          }
          yield* route.heal
          for (const name of "ab") {
            const { reason = "" } = yield* awaitStatus(
              requests,
              name,
              (found) => found.reason?.includes("no room") === true
            )
            assertMentions(reason, "conflicts", "MB", "--max-memory-mb")
          }
          yield* assertBackInService(requests, ["a", "b"], Fault.LowMemory({ nodes: ["a", "b"], bytes: 2 ** 20 }))
          for (const key of keys) yield* put("a", key)
          yield* awaitCurrent(requests, "a", "b")
        })
      )
  )

  it.live("a node that joins while the owner of an announcement is blocked is not current until it has the key", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const list = (name: string) => requests.ask(name, { request: { type: "map_list" }, reply: Messages.ListOk })
        yield* node(url, "a")
        const owner = yield* node(url, "owner", "--failure-timeout", "10m")
        yield* awaitCluster(requests, "a", "owner")
        yield* requests.ask("owner", {
          request: { type: "map_announce", key: "web", value: 1 },
          reply: Messages.AnnounceOk
        })
        yield* awaitStatus(requests, "a", ({ map }) => map?.keys === 1)
        yield* owner.signal("SIGSTOP")
        yield* awaitStatus(requests, "a", ({ silent }) => silent !== undefined)
        yield* node(url, "joiner")
        yield* awaitStatus(requests, "joiner", ({ ready }) => ready === true)
        assert.deepInclude(yield* list("joiner"), { entries: [], current: false })
        yield* owner.signal("SIGCONT")
        yield* awaitCurrent(requests, "joiner")
        assert.lengthOf((yield* list("joiner")).entries, 1)
      })
    )
  )

  it.live(
    "a node whose wall clock has jumped ahead, as after a suspension, is not current until a peer confirms its data",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* server()
          const requests = yield* client(url)
          const port = yield* freePort
          const folder = yield* emptyFolder
          const jump = `const { now } = Date; Date.now = () => now() + (require("fs").existsSync(__dirname + "/woke") ? 20000 : 0)`
          Fs.writeFileSync(`${folder}/jump.cjs`, jump)
          const peer = yield* node(url, "peer", "--failure-timeout", "10m")
          // A node without a ready peer needs no proof, so the first heartbeat that the sleeper hears must say "ready".
          yield* awaitCurrent(requests, "peer")
          yield* node(url, "sleeper", "--http-port", `${port}`, { NODE_OPTIONS: `--require ${folder}/jump.cjs` })
          yield* awaitCluster(requests, "peer", "sleeper")
          yield* Effect.andThen(peer.signal("SIGSTOP"), Effect.sleep("200 millis"))
          Fs.writeFileSync(`${folder}/woke`, "")
          const { headers } = yield* Effect.promise(() => fetch(`http://127.0.0.1:${port}/v1/keys/k`))
          assert.deepStrictEqual(
            [headers.get("Gossip-Current"), (yield* requests.status("sleeper")).current],
            ["false", false]
          )
          yield* peer.signal("SIGCONT")
          yield* awaitCurrent(requests, "sleeper")
        })
      )
  )
})
