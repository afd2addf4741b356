/** An idle cluster costs almost nothing: all its nodes back off to the longest comparison interval, and stay there. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Gossip from "../../../../src/node/api/Gossip.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import * as Backoff from "../../../../src/node/gossip/data/Backoff.ts"
import * as Settings from "../../../../src/node/api/Settings.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"

const minute = 60_000

export const ways = [
  { how: "meetings", settings: Settings.defaults },
  { how: "no meetings", settings: { ...Settings.defaults, meeting_ms: 0 } }
]

/** Simulates half an hour without a write. */
export const assertBacksOff = Effect.fnUntraced(function* (
  settings: Settings.SettingsShape,
  count: number,
  seed: number
) {
  const parts = Gossip.Gossip.layerNoDeps.pipe(Layer.provide([Peers.layer, Settings.Settings.layer(settings)]))
  const scenario = {
    ...Scenario.defaults,
    node_count: count,
    latency: 50,
    time_limit: 1000,
    quiet: 30 * minute,
    seed
  }
  const { nodes, transmissions } = yield* Simulation.run({ scenario, parts })
  const slowest = Backoff.maxFactor * settings.repair_interval_ms
  const most = Math.ceil((25 * minute) / slowest)
  const late = transmissions.filter(({ sent, type }) => type === "gossip" && sent > 6 * minute)
  assert.isAtMost(late.length, 1.1 * most * nodes.length, `seed ${seed}`)
  // Over so long a time, a node occasionally receives nothing for long enough to suspect a partition.
  const silence = Backoff.silenceIntervals * settings.repair_interval_ms
  for (const node of nodes) {
    const heard = transmissions.filter(({ dest }) => dest === node).map(({ sent }) => sent + scenario.latency)
    const hasHeard = (at: number) => heard.some((time) => time < at && at - time < silence)
    const sent = late.filter(({ sent: at, src }) => src === node && hasHeard(at))
    assert.isAtMost(sent.length, most, `${node}, seed ${seed}`)
  }
})
