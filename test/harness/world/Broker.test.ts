/**
 * The simulated broker, as the parts of a node see it: the members and the link that it reports, and the messages that it carries.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { betweenServers, Fault } from "../../../src/harness/history/History.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { startEpochMs } from "../../../src/harness/world/time/NodeClock.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import type { Link } from "../../../src/node/runtime/cluster/Link.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { assertMentions } from "../../Mentions.ts"

const Count = Message.body("count", { n: Schema.Int, padding: Schema.String })
const { send } = Output.of<typeof Count.Type>()

const all = ["n0", "n1", "n2"]
const base = { ...Scenario.defaults, node_count: 3, rate: 0, time_limit: 20_000, quiet: 1, latency: 10, publish: true }

/** Runs nodes of which n0 publishes a number every 100 ms. All times count from the start of the workload. */
const run = Effect.fnUntraced(function* (changes: Partial<Scenario.Scenario>, paddingBytes = 0) {
  const views: Array<{ self: string; at: number; nodes: ReadonlyArray<string>; link: Link | undefined }> = []
  const counts: Array<{ self: string; at: number; n: number }> = []
  const witness = Component.layer({
    name: "witness",
    requests: Message.union(Count),
    sends: Message.union(Count),
    initial: { n: 0, dueMs: 0 },
    due: ({ dueMs }) => dueMs,
    step: (state, input, { link, now, self, wall = 0 }) => {
      if (input._tag === "Received") counts.push({ self, at: wall - startEpochMs, n: input.message.n })
      if (input._tag !== "Tick") return [state, []]
      const body = { type: "count", n: state.n, padding: "x".repeat(paddingBytes) } as const
      return [{ n: state.n + 1, dueMs: now + 100 }, self === "n0" ? [send(link?.all ?? "", body)] : []]
    },
    members: (state, { link, nodes, self, wall = 0 }) => {
      views.push({ self, at: wall - startEpochMs, nodes, link })
      return [state, []]
    }
  })
  const history = yield* Simulation.run({ scenario: { ...base, ...changes }, parts: witness, workload: echo })
  const begunAt = history.inputs?.begunAt ?? 0
  return {
    history,
    viewOf: (node: string, atMs: number) => views.findLast(({ at, self }) => self === node && at <= begunAt + atMs),
    countsAt: (node: string, fromMs = 0, toMs = Infinity) =>
      counts.flatMap(({ at, n, self }) => (self === node && begunAt + fromMs < at && at < begunAt + toMs ? [n] : []))
  }
})

const during = (from: number, to: number, fault: Fault) => ({ faults: [{ from, to, fault }] })

const hasGap = (counts: ReadonlyArray<number>) => counts.some((n, index) => n !== (counts[0] ?? 0) + index)

describe("membership on the simulated broker", () => {
  it.effect("nodes know each other when the workload begins, by messages that the history does not list", () =>
    Effect.gen(function* () {
      const { history, viewOf } = yield* run({ time_limit: 2000 })
      for (const node of all) assert.containSubset(viewOf(node, 0), { nodes: all, link: { isDiscovered: true } })
      const types = history.transmissions.filter(betweenServers(history)).map(({ type }) => type)
      assert.deepStrictEqual([...new Set(types)], ["count"])
    })
  )

  it.effect(
    "peers drop a node at once if it shuts down gracefully, and after the failure timeout if it is killed",
    () =>
      Effect.gen(function* () {
        const faults = [
          { from: 1000, to: 15_000, fault: Fault.Leave({ nodes: ["n1"] }) },
          { from: 1000, to: 15_000, fault: Fault.Crash({ nodes: ["n2"] }) }
        ]
        const { viewOf } = yield* run({ faults })
        const members = [1500, 3500, 7500, 16_000].map((at) => viewOf("n0", at)?.nodes)
        assert.deepStrictEqual(members, [["n0", "n2"], ["n0", "n2"], ["n0"], all])
      })
  )

  it.effect("nodes on different sides of a split broker drop each other as members, but stay connected", () =>
    Effect.gen(function* () {
      const { countsAt, viewOf } = yield* run(during(1000, 12_000, Fault.Split({ groups: [["n0", "n1"], ["n2"]] })))
      assert.containSubset(viewOf("n2", 11_000), { link: { isConnected: true, connects: 1 } })
      assert.deepStrictEqual([viewOf("n2", 11_000)?.nodes, viewOf("n2", 14_000)?.nodes], [["n2"], all])
      assert.isEmpty(countsAt("n2", 1100, 12_000))
      assert.isFalse(hasGap(countsAt("n1")))
    })
  )

  it.effect(
    "a node that starts alone finishes peer discovery early if the broker is split, but not in a partition",
    () =>
      Effect.gen(function* () {
        const isDiscovered = Effect.fnUntraced(function* (make: typeof Fault.Split | typeof Fault.Partition) {
          const cut = { from: 0, to: 12_000, fault: make({ groups: [["n0", "n1"], ["n2"]] }) }
          const { viewOf } = yield* run({
            faults: [cut, { from: 500, to: 1000, fault: Fault.Amnesia({ nodes: ["n2"] }) }]
          })
          return viewOf("n2", 3000)?.link?.isDiscovered
        })
        assert.deepStrictEqual([yield* isDiscovered(Fault.Split), yield* isDiscovered(Fault.Partition)], [true, false])
      })
  )
})

describe("messages on the simulated broker", () => {
  it.effect.each(Scenario.networks)(
    "messages stay in order on the network %s, unless a fault reorders them",
    (network) =>
      Effect.gen(function* () {
        const slow = { network, latency: 200, latency_dist: "exponential", time_limit: 5000 } as const
        assert.isFalse(hasGap((yield* run(slow)).countsAt("n1")))
        assert.isTrue(
          hasGap((yield* run({ ...slow, ...during(0, 5000, Fault.Reorder({ jitter: 900 })) })).countsAt("n1"))
        )
      })
  )

  it.effect("a broker that hangs briefly delays messages, and loses none", () =>
    Effect.gen(function* () {
      const { countsAt, viewOf } = yield* run(during(1000, 3000, Fault.Hang({ nodes: all })))
      assert.isEmpty(countsAt("n1", 1001, 2999))
      assert.isFalse(hasGap(countsAt("n1")))
      assert.strictEqual(viewOf("n1", 9000)?.link?.connects, 1)
    })
  )

  it.effect("clients give up on a broker that hangs after about 4 s, and reconnect when it resumes", () =>
    Effect.gen(function* () {
      const { countsAt, viewOf } = yield* run(during(1000, 9000, Fault.Hang({ nodes: all })))
      const states = [3900, 5400, 9600].map((at) => viewOf("n1", at)?.link?.isConnected)
      assert.deepStrictEqual(states, [true, false, true])
      assert.isTrue(hasGap(countsAt("n1")))
    })
  )

  it.effect("a node knows at once that its link is down, and misses what is published until it has reconnected", () =>
    Effect.gen(function* () {
      const { countsAt, viewOf } = yield* run(during(1000, 3000, Fault.Disconnect({ nodes: ["n1"] })))
      assert.isFalse(viewOf("n1", 1001)?.link?.isConnected)
      assert.containSubset(viewOf("n1", 3600)?.link, { isConnected: true, connects: 2 })
      assert.deepStrictEqual([hasGap(countsAt("n1")), hasGap(countsAt("n2"))], [true, false])
    })
  )

  it.effect("a flapping link breaks each time that a connection has carried the configured number of bytes", () =>
    Effect.gen(function* () {
      const flap = Fault.Flap({ nodes: ["n1"], bytes: 3500, down: 1000 })
      const counts = (yield* run(during(0, 9000, flap), 1000)).countsAt("n1", 1, 9000)
      const firsts = counts.flatMap((n, index) => (counts.includes(n - 1) ? [] : [index]))
      assert.deepStrictEqual(firsts.slice(0, 4), [0, 3, 6, 9])
    })
  )

  it.effect("a stalled route loses nothing, and delivers in order when it resumes", () =>
    Effect.gen(function* () {
      const { countsAt, viewOf } = yield* run(during(1000, 9000, Fault.Stall({ groups: [["n0", "n1"], ["n2"]] })))
      assert.isEmpty(countsAt("n2", 1001, 8999))
      assert.isFalse(hasGap(countsAt("n2")))
      assert.deepStrictEqual([viewOf("n2", 8000)?.nodes, viewOf("n2", 12_000)?.nodes], [["n2"], all])
    })
  )

  it.effect("after a failover, what the old server held arrives after later messages", () =>
    Effect.gen(function* () {
      const { countsAt, viewOf } = yield* run(during(1000, 6000, Fault.Failover({ nodes: ["n0"], after: 2000 })))
      assert.strictEqual(viewOf("n0", 5000)?.link?.connects, 2)
      assert.isBelow(Math.min(...countsAt("n1", 5999, 6001)), Math.min(...countsAt("n1", 3000, 5999)))
    })
  )

  it.effect("a slow node falls further and further behind, and loses nothing", () =>
    Effect.gen(function* () {
      const { countsAt } = yield* run(during(0, 10_000, Fault.Slow({ nodes: ["n1"], each: 200 })))
      assert.isAtMost(countsAt("n1", 0, 10_000).length, 50)
      assert.deepStrictEqual(countsAt("n1"), countsAt("n2"))
    })
  )

  it.effect("a node that stutters runs only between its pauses", () =>
    Effect.gen(function* () {
      const { countsAt } = yield* run(during(0, 9000, Fault.Stutter({ nodes: ["n1"], pause: 3000, run: 1000 })))
      const hasRun = [1000, 3100, 5000, 7100, 8100, 9100].map((at) => countsAt("n1", at, at + 800).length > 0)
      assert.deepStrictEqual(hasRun, [false, true, false, true, false, true])
    })
  )

  it.effect("a node is told of a lower max_payload, and gets no larger message", () =>
    Effect.gen(function* () {
      const low = during(1000, 3000, Fault.LowPayload({ nodes: ["n1"], bytes: 2000 }))
      const { countsAt, viewOf } = yield* run(low, 2000)
      assert.deepStrictEqual([viewOf("n1", 2000)?.link?.maxBytes, viewOf("n1", 4000)?.link?.maxBytes], [2000, 2 ** 20])
      assert.isEmpty(countsAt("n1", 1001, 2999))
      assert.isFalse(hasGap((yield* run(low, 1900)).countsAt("n1")))
    })
  )

  it.effect.each(["hang", "split", "disconnect", "flap", "low-payload"] as const)(
    "the fault %s is refused without a broker",
    (kind) =>
      Effect.gen(function* () {
        const { message } = yield* Effect.flip(run({ publish: false, nemesis: [kind] }))
        assertMentions(message, kind, "--publish")
      })
  )
})
