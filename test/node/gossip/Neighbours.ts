/**
 * Nodes that may send only to their topology neighbours hold no meetings. They forward to every neighbour, because each
 * may be the only path to a part of the cluster.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/api/Settings.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"

/** Each topology with each profile. */
export const cases = (["line", "grid", "tree4"] as const).flatMap((topology) =>
  Settings.profileNames.map((profile) => ({ topology, profile }))
)

/** Asserts that all of `count` nodes learn every value that is written within `timeLimitMs`. */
export const assertAllLearn = Effect.fnUntraced(function* (
  { profile, topology }: (typeof cases)[number],
  count: number,
  timeLimitMs: number
) {
  const parts = Gossip.Gossip.layerNoDeps.pipe(
    Layer.provide([Peers.layerTopology, Settings.Settings.layer({}, profile)])
  )
  const scenario = { ...Scenario.defaults, node_count: count, rate: 20, latency: 50, time_limit: timeLimitMs, topology }
  const { verdict } = yield* Simulation.simulate({ scenario, parts })
  assert.isTrue(verdict.valid)
  assert.isTrue(verdict.complete)
})
