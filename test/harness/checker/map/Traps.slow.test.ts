/**
 * The map workload finds each trap by itself, under random faults. The real map passes the run that has caught it.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Parts from "../../../../src/node/api/Parts.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import * as Programs from "../../../../src/harness/programs/Programs.ts"
import * as Traps from "./Traps.ts"

const node: Parts.Options = { profile: "default", settings: {}, peers: "all", publish: true }
const base = { ...Scenario.defaults, node_count: 4, rate: 40, time_limit: 15_000, latency: 20, nemesis_interval: 3000 }

/** The rarest traps show in about one run of five. */
const maxSeeds = 50

/** There is no broker, because every connect to one gives a node a new writer id. */
const oftenRestored = {
  nemesis: ["restore", "partition"],
  nemesis_interval: 1000,
  node_count: 2,
  publish: false
} as const

const cases: ReadonlyArray<readonly [what: string, trap: Traps.Trap, kind: string, Partial<Scenario.Scenario>]> = [
  ["a writer id that is resumed from disk", Traps.resumedWriter, "lost-put", oftenRestored],
  ["a writer id that is resumed from disk", Traps.resumedWriter, "reused-version", oftenRestored],
  ["a grace period", Traps.gracePeriod, "resurrected", { nemesis: ["partition"], nemesis_interval: 6000 }],
  ["a plain version vector", Traps.versionVector, "lost-put", { nemesis: ["loss"] }],
  [
    "a map without masks",
    Traps.noMask,
    "went-back",
    { nemesis: ["loss"], loss_rate: 0.5, rate: 150, time_limit: 8000, nemesis_interval: 8000 }
  ],
  ["expiry by the meeting clock", Traps.meetingClockExpiry, "expired-early", { nemesis: ["clock"] }],
  ["expiry by the median clock", Traps.medianClockExpiry, "expired-early", { nemesis: ["clock"], node_count: 2 }],
  ["expiry by the median clock", Traps.medianClockExpiry, "expired-late", { nemesis: ["clock"], node_count: 2 }],
  ["relaying announcements", Traps.relayedAnnouncements, "ghost", { nemesis: ["crash", "loss"], publish: false }],
  [
    "one range for all old writers",
    Traps.mergedWriters,
    "lost-put",
    { nemesis: ["partition"], nemesis_interval: 8000 }
  ],
  ["applying each page's removals", Traps.eagerRemovals, "vanished-key", { nemesis: ["flap", "low-payload"] }],
  ["blaming peers for a broken link", Traps.blamesPeers, "vanished-announcement", { nemesis: ["disconnect"] }],
  [
    "a last survivor that is sure",
    Traps.lastSurvivor,
    "false-current",
    { nemesis: ["split"], nemesis_interval: 15_000, node_count: 2 }
  ],
  [
    "a node without a lease",
    Traps.noLease,
    "stale-current",
    { nemesis: ["slow"], nemesis_interval: 20_000, time_limit: 30_000, rate: 25, node_count: 3 }
  ],
  ["last write wins", Traps.lastWriteWins, "lost-put", { nemesis: ["partition"] }],
  ["a journal without uptime", Traps.renewedCountdowns, "expired-late", { nemesis: ["crash"], node_count: 1 }],
  ["not asking for announcements", Traps.unaskedAnnouncements, "missing-announcement", { nemesis: ["crash"] }]
]

for (const [what, trap, kind, changes] of cases) {
  it.live(`${what} is caught as ${kind}, in a run that the real map passes`, () =>
    Effect.gen(function* () {
      for (let seed = 1; seed <= maxSeeds; seed++) {
        const scenario = { ...base, publish: true, ...changes, seed }
        const workload = Programs.mapWorkload(scenario, node)
        const { verdict } = yield* Simulation.simulate({ scenario, workload, parts: Traps.partsWith(trap, node) })
        assert.deepStrictEqual(verdict.defects, [])
        if (verdict.signature?.includes(kind) !== true) continue
        assert.isFalse(verdict.valid)
        return assert.deepStrictEqual((yield* Programs.simulate("map", scenario, node)).verdict.signature, [])
      }
      assert.fail(`none of ${maxSeeds} runs has found it`)
    })
  )
}
