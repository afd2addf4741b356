/** Partitions heal under steady writes, because a new value never postpones a comparison. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Gossip from "../../../../src/node/api/Gossip.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import * as Backoff from "../../../../src/node/gossip/data/Backoff.ts"
import * as Settings from "../../../../src/node/api/Settings.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../../src/harness/history/History.ts"

const millis = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 5000 }))

describe("under steady writes", () => {
  it.prop(
    "after a backoff reset, the next comparison comes within the base interval, and never later than it was due",
    { waits: Schema.Array(millis), base: millis, equal: Schema.Boolean },
    ({ base, equal, waits }) => {
      let backoff = equal ? Backoff.increase(Backoff.start(0, base), 0, base) : Backoff.start(0, base)
      let now = 0
      for (const wait of waits) {
        now += wait
        const next = Backoff.reset(backoff, now, base)
        assert.isAtMost(next.dueMs, Math.min(backoff.dueMs, now + base))
        assert.strictEqual(next.factor, 1)
        backoff = next
      }
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it.live.each([
    { where: "meetings are held", settings: {}, peers: Peers.layer },
    { where: "no meetings are held", settings: { meeting_ms: 0 }, peers: Peers.layer },
    { where: "nodes send to their neighbours only", settings: {}, peers: Peers.layerTopology }
  ])("a partition heals within 5 s where $where", ({ peers, settings }) =>
    Effect.gen(function* () {
      const parts = Gossip.Gossip.layerNoDeps.pipe(Layer.provide([peers, Settings.Settings.layer(settings)]))
      const groups = [
        ["n0", "n1"],
        ["n2", "n3", "n4"]
      ]
      const { healing, verdict } = yield* Simulation.simulate({
        scenario: {
          ...Scenario.defaults,
          rate: 20,
          latency: 20,
          time_limit: 10_000,
          faults: [{ from: 1000, to: 4000, fault: Fault.Partition({ groups }) }]
        },
        parts
      })
      assert.isTrue(verdict.valid)
      assert.deepStrictEqual(
        healing?.map(({ after }) => after !== null && after < 5000),
        [true],
        JSON.stringify(healing)
      )
    })
  )
})
