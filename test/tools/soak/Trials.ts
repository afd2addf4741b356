/**
 * What the soak tries: every profile under every kind of fault, and under most of them together, in the same cluster.
 */
import * as Settings from "../../../src/gossip/Settings.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { standard } from "../../harness/drivers/simulation/Standard.ts"

/** What goes wrong in a trial. */
export type Affliction = "none" | "all" | Scenario.FaultKind

/** Amnesia stands alone, because nothing else may lose values. */
const together = Scenario.faults.filter((fault) => fault !== "amnesia")

/** All that can go wrong. */
export const afflictions: ReadonlyArray<Affliction> = ["none", ...together, "all", "amnesia"]

/** The faults that come and go in such a trial. */
export const nemesisOf = (affliction: Affliction): ReadonlyArray<Scenario.FaultKind> => {
  if (affliction === "none") return []
  return affliction === "all" ? together : [affliction]
}

/** A profile under a fault. */
export interface Trial {
  readonly profile: Settings.Profile
  readonly affliction: Affliction
  /** The cluster and its clients; nemesis and seed are replaced. */
  readonly cluster: Scenario.Scenario
}

/** The standard run, with faults that come and go every few seconds. */
export const cluster: Scenario.Scenario = { ...standard, nemesis_interval: 5000 }

/**
 * A cluster with little to do. Where clocks alone are wrong, the danger is a node that sleeps for too long, and any message may
 * wake it.
 */
const idle: Partial<Scenario.Scenario> = { node_count: 5, rate: 1, latency: 50, nemesis_interval: 2000 }

/** Each of these profiles under each of these faults. */
export const make = (
  scenario: Scenario.Scenario,
  profiles: ReadonlyArray<Settings.Profile> = Settings.profileNames,
  chosen: ReadonlyArray<Affliction> = afflictions
): ReadonlyArray<Trial> =>
  chosen.flatMap((affliction) => {
    const trialled = affliction === "clock" ? { ...scenario, ...idle } : scenario
    return profiles.map((profile) => ({ profile, affliction, cluster: trialled }))
  })
