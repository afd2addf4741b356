/**
 * Nodes that may send only to their topology neighbours hold no meetings. They forward to every neighbour, because each
 * may be the only path to a part of the cluster.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"

describe("25 nodes that send only to their neighbours", () => {
  for (const topology of ["line", "grid", "tree4"] as const) {
    for (const profile of Settings.profileNames) {
      it.live(`25 nodes that send only to neighbours know every value: topology ${topology}, profile ${profile}`, () =>
        Effect.gen(function* () {
          const parts = Gossip.Gossip.layerNoDeps.pipe(
            Layer.provide([Peers.layerTopology, Settings.Settings.layer({}, profile)])
          )
          const scenario = { ...Scenario.defaults, node_count: 25, rate: 20, latency: 50, time_limit: 5000, topology }
          const { verdict } = yield* Simulation.simulate({ scenario, parts })
          assert.isTrue(verdict.valid)
          assert.isTrue(verdict.complete)
        })
      )
    }
  }
})
