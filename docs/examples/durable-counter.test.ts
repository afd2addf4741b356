/** Tests of durable-counter.ts: a simulated crash with and without a disk, the snapshot, and an unreadable record. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "maelstrom-gossip/simulation/Scenario"
import * as Simulation from "maelstrom-gossip/simulation/Simulation"
import { gCounter } from "maelstrom-gossip/workload/Counter"
import { Fault } from "maelstrom-gossip/world/History"
import { parts, persistence } from "./durable-counter.ts"

const faults = [{ from: 3000, to: 3100, fault: Fault.Crash({ nodes: ["n0"] }) }]
// With many clients and a high rate, requests queue up during an fsync, and the node handles several of them together.
// Only then does an `added` that journals just the latest addition lose the others.
const scenario = { ...Scenario.defaults, node_count: 1, rate: 500, concurrency: 10, time_limit: 4000, faults }

it.effect("the counter keeps its sum through a crash", () =>
  Effect.gen(function* () {
    const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: gCounter, disks: true })
    assert.deepStrictEqual(verdict.problems, [])
    assert.isTrue(verdict.valid && verdict.complete)
  })
)

it.effect("without a disk, the same crash loses acknowledged additions", () =>
  Effect.gen(function* () {
    const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: gCounter, disks: false })
    assert.deepStrictEqual(verdict.signature, ["wrong-sum"])
  })
)

// A short simulation never compacts the journal, so the snapshot needs a test of its own.
it("restore rebuilds the state from its snapshot", () => {
  // Every field differs from its initial value. Otherwise a snapshot could omit the field and pass.
  const state = { sum: 42, changedAtMs: 1500 }
  // The journal stores records as JSON.
  const records = Array.from(persistence.snapshot?.(state) ?? [], (record) => JSON.parse(JSON.stringify(record)))
  assert.deepStrictEqual(records.reduce(persistence.restore, persistence.without(state)), state)
})

it.each([Number.MAX_SAFE_INTEGER + 5, Infinity])("the sum %d, which restore would refuse, is not journaled", (sum) => {
  assert.throws(() => persistence.added({ sum: 0, changedAtMs: 0 }, { sum, changedAtMs: 1 }), /sum/)
})

it("liveBytes is about the size of the snapshot", () => {
  const state = { sum: 1_000_000, changedAtMs: 1_800_000_000_000 }
  const bytes = JSON.stringify([...(persistence.snapshot?.(state) ?? [])]).length
  assert.closeTo(persistence.liveBytes?.(state) ?? 0, bytes, bytes / 2)
})
