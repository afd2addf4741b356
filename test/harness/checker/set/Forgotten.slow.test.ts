/**
 * Which missing values amnesia explains, in simulated runs.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import { Settings } from "../../../../src/node/api/Settings.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import { Read, ReadOk } from "../../../../src/node/protocol/Broadcast.ts"
import * as Forgotten from "../../../../src/harness/checker/set/Forgotten.ts"
import type { FaultPeriod } from "../../../../src/harness/history/History.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"

const forgetting: Scenario.Scenario = {
  ...Scenario.defaults,
  node_count: 7,
  rate: 60,
  latency: 100,
  nemesis: ["amnesia"],
  nemesis_interval: 1000
}

/** Nodes that batch new values for a while before they send them. */
const batching = Gossip.layerNoDeps.pipe(Layer.provide([Peers.layer, Settings.layer({}, "frugal")]))

/** The same nodes with a bug: their reads omit every value that ends in 0. */
const omitting = Handler.layer({
  request: Read,
  sends: [ReadOk],
  override: true,
  handle: Effect.fnUntraced(function* (_, { reply }) {
    const known = yield* Gossip.use((service) => service.known)
    return [reply({ type: "read_ok", messages: known.filter((value) => Number(value) % 10 !== 0) })]
  })
}).pipe(Layer.provideMerge(batching))

describe("a run with amnesia", () => {
  it.live("a run with amnesia misses only values that every node that had them forgot, if the program is correct", () =>
    Effect.gen(function* () {
      const {
        forgotten,
        history: happened,
        verdict
      } = yield* Simulation.simulate({
        scenario: forgetting,
        parts: batching
      })
      assert.isNotEmpty(forgotten)
      assert.isFalse(verdict.complete)
      assert.deepStrictEqual(Forgotten.inexcusable(verdict.set.incomplete, forgotten), [])
      for (const { by } of forgotten) {
        for (const { forgot, node } of by) {
          const isWiped = ({ fault, from }: FaultPeriod) =>
            from === forgot && fault._tag === "Amnesia" && fault.nodes.includes(node)
          assert.isTrue(happened.faults.some(isWiped))
        }
      }
    })
  )

  it.live("a run with amnesia has no excuse for values that a wrong program hides", () =>
    Effect.gen(function* () {
      const { forgotten, verdict } = yield* Simulation.simulate({ scenario: forgetting, parts: omitting })
      const values = Forgotten.inexcusable(verdict.set.incomplete, forgotten)
      assert.isAbove(values.length, 10)
      for (const value of values) assert.strictEqual(Number(value) % 10, 0)
      assert.isNotEmpty(forgotten)
    })
  )
})
