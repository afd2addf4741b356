/**
 * Real processes under real faults, held against the workload and the checker of `simulate -w map`.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import type { MapOperation } from "../../src/harness/checker/map/KeyHistory.ts"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import { survivors } from "../../src/harness/faults/Fault.ts"
import { Fault, type FaultPeriod } from "../../src/harness/history/History.ts"
import * as MapWorkload from "../../src/harness/workload/Map.ts"
import type { Asked } from "../../src/harness/workload/Workload.ts"
import type { RawBody } from "../../src/node/protocol/Wire.ts"
import { emptyFolder, live, start } from "../process/Executable.ts"
import { cluster, partitionableServers, proxy } from "./Servers.ts"

const nodes = [..."abcdefghijkl"]

/** The nodes at each of the two servers. */
const groups = [nodes.slice(0, 7), nodes.slice(7)] as const

/** A node that takes longer than half of this to answer is recorded as paused, so a busy machine raises no false alarm. */
const maxStallMs = 700

/** The final reads wait for all countdowns, so they are cut to this. */
const maxTtlMs = 2000

const workload = MapWorkload.map({ maxStallMs, brokerLatencyMs: 0, hasMessages: false })

const withShortTtl = (asked: Asked<MapOperation>): Asked<MapOperation> => {
  const { ttl_ms } = asked.body
  if (typeof ttl_ms !== "number" || workload.ask === undefined) return asked
  return workload.ask({ ...asked.body, ttl_ms: Math.min(ttl_ms, maxTtlMs) } as MapOperation["request"])
}

/** A node that can be asked, killed and started again. */
const pipedNode = Effect.fnUntraced(function* (url: string, name: string, folder: string) {
  const spawn = start({ folder: "test/nats", file: "PipedNode.mjs", args: [url, cluster, name, folder] })
  let child = yield* spawn
  let lastId = 0
  /** The body of the reply; undefined if the process has died. */
  const ask = Effect.fnUntraced(function* (body: object) {
    const { next, send } = child
    yield* send(JSON.stringify({ src: "client", dest: name, body: { ...body, msg_id: ++lastId } }))
    return Option.getOrUndefined(yield* Effect.option(Effect.map(next, (line): RawBody => JSON.parse(line).body)))
  })
  return {
    ask,
    signal: (signal: NodeJS.Signals) => Effect.suspend(() => child.signal(signal)),
    kill: Effect.suspend(() => Effect.andThen(child.signal("SIGKILL"), Effect.exit(child.exitCode))),
    restart: Effect.gen(function* () {
      const next = yield* spawn
      yield* next.send(JSON.stringify({ src: "client", dest: name, body: { type: "map_list", msg_id: ++lastId } }))
      yield* next.next
      child = next
    })
  }
})

/** Waits until all nodes hear each other, by announcements that are gone again afterwards. */
const awaitCluster = Effect.fnUntraced(function* (
  processes: ReadonlyArray<Effect.Success<ReturnType<typeof pipedNode>>>
) {
  for (const [request, count] of [
    [{ type: "map_announce", value: 0 }, processes.length],
    [{ type: "map_withdraw" }, 0]
  ] as const) {
    for (const [index, { ask }] of processes.entries()) yield* ask({ ...request, key: `up/${index}` })
    const until = (reply: RawBody | undefined) => Array.isArray(reply?.["entries"]) && reply["entries"].length === count
    for (const { ask } of processes)
      yield* Effect.repeat(Effect.delay(ask({ type: "map_list" }), "50 millis"), { until })
  }
})

it.live(
  "a dozen nodes keep the map's promises at every read under faults of nodes, links, routes and a server, and recover",
  () =>
    live(
      Effect.gen(function* () {
        const route = yield* partitionableServers
        const folder = yield* emptyFolder
        const link = yield* proxy(Number(new URL(route.urls[0]).port))
        const urlOf = (name: string) =>
          name === "c" ? `nats://127.0.0.1:${link.port}` : route.urls[groups[0].includes(name) ? 0 : 1]
        const processes = yield* Effect.forEach(nodes, (name) => pipedNode(urlOf(name), name, folder))
        const at = (name: string) => processes[nodes.indexOf(name)] ?? assert.fail()
        yield* awaitCluster(processes)

        const startMs = performance.now()
        const now = () => performance.now() - startMs
        const operations: Array<MapOperation> = []
        const faults: Array<FaultPeriod> = []
        const conversation = workload.converse?.(
          { nodes: nodes.length, clients: nodes.length },
          yield* Scenario.chance(1, "requests")
        )
        assert.isDefined(conversation)
        let lastRequestsAt = Infinity

        const runClient = Effect.fnUntraced(function* (node: string, place: number) {
          const { ask } = at(node)
          const client = `c${place}`
          while (survivors(nodes, faults).includes(node)) {
            const invoked = now()
            const final = lastRequestsAt < Infinity
            const turn = { client, place, now: invoked, survivors: survivors(nodes, faults) }
            const asked = final ? conversation.last(turn) : withShortTtl(conversation.next(turn))
            if (asked === undefined) return
            const reply = yield* ask(asked.body)
            const operation = asked.conclude({ client, node, final, invoked, completed: now() }, reply)
            if (now() - invoked > maxStallMs / 2)
              faults.push({ fault: Fault.Pause({ nodes: [node] }), from: invoked, to: now() })
            operations.push(operation)
            conversation.learn(operation)
            yield* Effect.sleep(asked.intervalMs ?? (final ? 20 : 100))
          }
        })
        const inject = Effect.fnUntraced(function* <E1, E2, R>(
          fault: Fault,
          begin: Effect.Effect<unknown, E1>,
          durationMs: number,
          end: Effect.Effect<unknown, E2, R>
        ) {
          yield* Effect.sleep("2 seconds")
          const from = now()
          yield* Effect.andThen(begin, Effect.andThen(Effect.sleep(durationMs), end))
          faults.push({ fault, from, to: now() })
        })
        const b = at("b")
        const d = at("d")
        const k = at("k")
        const nemesis = Effect.gen(function* () {
          yield* Effect.all(
            [
              inject(Fault.Crash({ nodes: ["b"] }), b.kill, 8000, b.restart),
              inject(Fault.Disconnect({ nodes: ["c"] }), link.cut, 5000, link.heal),
              inject(Fault.Pause({ nodes: ["d"] }), d.signal("SIGSTOP"), 6000, d.signal("SIGCONT")),
              inject(Fault.Die({ nodes: ["k"] }), k.kill, 0, Effect.void)
            ],
            { concurrency: "unbounded" }
          )
          yield* inject(Fault.Stall({ groups }), route.stall, 6000, route.heal)
          // The route is gone with the server, and takes a moment to come back.
          const frozen = route.first.signal("SIGSTOP")
          const thawed = route.first.signal("SIGCONT")
          yield* Effect.all(
            [
              inject(Fault.Hang({ nodes: groups[0] }), frozen, 6000, thawed),
              inject(Fault.Split({ groups }), route.cut, 6000, Effect.andThen(route.heal, Effect.sleep("2 seconds")))
            ],
            { concurrency: 2 }
          )
          lastRequestsAt = now()
        })
        yield* Effect.all([nemesis, ...nodes.map(runClient)], { concurrency: "unbounded" })

        const { complete, figures, problems } = workload.check({
          nodes,
          services: [],
          operations: operations.toSorted((one, other) => one.invoked - other.invoked),
          transmissions: [],
          faults,
          defects: [],
          lastRequestsAt
        })
        assert.deepStrictEqual(problems, [])
        assert.isTrue(complete)
        assert.isAbove(figures["acknowledged"] ?? 0, 100)
        assert.isAbove(figures["events"] ?? 0, 100)
      })
    )
)
