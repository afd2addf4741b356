/**
 * Durability: nodes crash while they write to their disks, and every acknowledged write must survive.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import * as Journal from "../../../../src/node/runtime/persistence/Journal.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../../src/harness/history/History.ts"
import { seeded } from "../../../node/gossip/Seeded.ts"

const nodes = Scenario.nodeIds(3)

/** All nodes crash simultaneously, 30 times during the workload. They stay down for longer than a message is in flight. */
const crashing = Effect.fnUntraced(function* <A, E, R>(seed: number, parts: Layer.Layer<A, E, R>) {
  const random = yield* seeded(`crashes ${seed}`)
  const crashes = Array.from({ length: 30 }, (_, index) => 100 * (index + random.nextDoubleUnsafe()))
  const scenario: Scenario.Scenario = {
    ...Scenario.defaults,
    node_count: nodes.length,
    rate: 300,
    latency: 5,
    time_limit: 3200,
    request_timeout: 30,
    seed,
    faults: crashes.map((from) => ({ from, to: from + 8, fault: Fault.Crash({ nodes }) }))
  }
  return yield* Simulation.simulate({ scenario, parts })
})

/** A buggy journal that does not wait for fsync, so the node sends values before they are durable. */
const skipsFsync = Layer.effect(
  Journal.Journal,
  Effect.map(Journal.Journal, (journal): Journal.Keeper => ({ ...journal, synced: Effect.void }))
)

describe("simultaneous crashes of all nodes", () => {
  // 240 crashes of three nodes.
  it.live("no acknowledged write is lost, whenever the nodes crash", () =>
    Effect.gen(function* () {
      let unanswered = 0
      for (let seed = 1; seed <= 8; seed++) {
        const { verdict } = yield* crashing(seed, Gossip.layer)
        const { defects, set } = verdict
        assert.deepStrictEqual(
          [set.lost, defects, verdict.valid, verdict.complete],
          [[], [], true, true],
          `seed ${seed}`
        )
        unanswered += set.unacknowledged_count
      }
      // Many of the crashes hit a write in progress.
      assert.isAbove(unanswered, 50)
    })
  )

  it.live(
    "nodes that compact their journals between crashes lose nothing, and no answered request counts as dropped",
    () =>
      Effect.gen(function* () {
        let snapshots = 0
        const messages = Message.union(Message.body("unused", {}))
        // Overwrites 20 kB every 10 ms.
        const churn = Component.layer({
          name: "churn",
          requests: messages,
          sends: messages,
          initial: 0,
          step: (last: number, input, { now }) => [input._tag === "Tick" ? now : last, []],
          due: (last, awake) => Math.max(last, awake) + 10,
          persistence: {
            perStep: false,
            added: (before, at) => (at === before ? [] : [{ kind: "put", at, ballast: "x".repeat(20_000) }]),
            restore: (_, { at }) => at,
            without: () => 0,
            liveBytes: () => 50,
            snapshot: (at) => (snapshots++, [{ kind: "put", at }])
          }
        })
        const crashes = [700, 1500].map((from) => ({ from, to: from + 1, fault: Fault.Crash({ nodes: ["n0"] }) }))
        const scenario = {
          ...Scenario.defaults,
          node_count: 1,
          rate: 100,
          time_limit: 2000,
          faults: crashes
        }
        const { history, verdict } = yield* Simulation.simulate({ scenario, parts: Layer.merge(Gossip.layer, churn) })
        assert.isAbove(snapshots, 3)
        assert.deepStrictEqual([verdict.set.lost, verdict.defects], [[], []])
        const count = (type: string, fate: string) =>
          history.transmissions.filter((message) => message.type === type && message.fate._tag === fate).length
        assert.isAbove(count("broadcast_ok", "Delivered"), 10)
        assert.isAtLeast(count("broadcast", "Delivered"), count("broadcast_ok", "Delivered"))
      })
  )

  it.live("the checker catches a node that sends a value before it is durable", () =>
    Effect.gen(function* () {
      let lost = 0
      for (let seed = 1; seed <= 3; seed++) {
        lost += (yield* crashing(seed, Layer.provideMerge(Gossip.layer, skipsFsync))).verdict.set.lost_count
      }
      assert.isAbove(lost, 0)
    })
  )

  it.live("a broadcast counts as dropped if and only if the crash lost it before its fsync", () =>
    Effect.gen(function* () {
      const request = { type: "broadcast", message: "x" } as const
      const fates = new Set<string>()
      for (let seed = 1; seed <= 30; seed++) {
        const scenario: Scenario.Scenario = {
          ...Scenario.defaults,
          node_count: 1,
          rate: 0.001,
          time_limit: 1000,
          sync_time: 400,
          seed,
          requests: [{ at: 100, node: "n0", request }],
          faults: [{ from: 300, to: 310, fault: Fault.Crash({ nodes: ["n0"] }) }]
        }
        const { operations, transmissions } = yield* Simulation.run({ scenario, parts: Gossip.layer })
        const asked = transmissions.find(({ type }) => type === "broadcast")
        const last = operations.find(({ final }) => final)
        const isKnown = last?.f === "read" && last.reply?.messages.includes("x") === true
        assert.strictEqual(asked?.fate._tag, isKnown ? "Delivered" : "Dropped", `seed ${seed}`)
        fates.add(asked?.fate._tag ?? "")
      }
      assert.strictEqual(fates.size, 2)
    })
  )
})
