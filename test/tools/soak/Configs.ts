/**
 * The soak's configurations: every profile under each kind of fault, and under most of them together, in the same
 * cluster.
 */
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { standard } from "../../harness/drivers/simulation/Standard.ts"
import { type Lossless, losslessProfiles } from "../../node/gossip/Profiles.ts"

/** The faults of a configuration: none, all, or one kind. */
export type FaultSelection = "none" | "all" | Scenario.FaultKind

/** Amnesia is tested separately, because it is the only fault that may lose values. */
const together = Scenario.faults.filter((fault) => fault !== "amnesia")

/** Every fault selection. */
export const faultSelections: ReadonlyArray<FaultSelection> = ["none", ...together, "all", "amnesia"]

/** The kinds of fault in a selection. */
export const nemesisOf = (faults: FaultSelection): ReadonlyArray<Scenario.FaultKind> => {
  if (faults === "none") return []
  return faults === "all" ? together : [faults]
}

/** A profile under a fault selection. */
export interface Config {
  readonly profile: Lossless
  readonly faults: FaultSelection
  /** The base scenario. Its nemesis and seed are overridden. */
  readonly cluster: Scenario.Scenario
}

/** The standard run, with faults that come and go every few seconds. */
export const cluster: Scenario.Scenario = { ...standard, nemesis_interval: 5000 }

/**
 * A mostly idle cluster. Under clock faults the risk is a node that oversleeps, and any message would wake it and hide
 * the bug.
 */
const idle: Partial<Scenario.Scenario> = { node_count: 5, rate: 1, latency: 50, nemesis_interval: 2000 }

/** Each of these profiles under each of these fault selections. */
export const make = (
  scenario: Scenario.Scenario,
  profiles: ReadonlyArray<Lossless> = losslessProfiles,
  chosen: ReadonlyArray<FaultSelection> = faultSelections
): ReadonlyArray<Config> =>
  chosen.flatMap((faults) => {
    const adjusted = faults === "clock" ? { ...scenario, ...idle } : scenario
    return profiles.map((profile) => ({ profile, faults, cluster: adjusted }))
  })
