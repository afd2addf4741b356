/**
 * Runs with scripted faults, on the ideal network.
 */
import type { History } from "../../../../src/harness/history/History.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { flood } from "./Programs.ts"

/** The default scenario of these runs. */
export const scenario: Scenario.Scenario = { ...Scenario.defaults, rate: 50, latency: 20, network: "ideal" }

/** Runs the flooding program under these faults. */
export const run = (faults: ReadonlyArray<Scenario.TimedFault>, rest: Partial<Scenario.Scenario> = {}) =>
  Simulation.run({ scenario: { ...scenario, ...rest, faults }, parts: flood })

/** The messages that were dropped, with the time and the reason. */
export const dropped = ({ transmissions }: History) =>
  transmissions.flatMap(({ dest, fate, src }) => (fate._tag === "Dropped" ? [{ dest, src, ...fate }] : []))
