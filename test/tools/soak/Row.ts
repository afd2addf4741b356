/**
 * Summarizes the runs of one configuration as a table row, with the commands that reproduce its failures.
 */
import { number, percent } from "../../../src/node/text/Words.ts"
import { quantiles } from "../../../src/harness/checker/Quantiles.ts"
import type { Lossless } from "../../node/gossip/Profiles.ts"
import { type Finding, healingLimitMs } from "./Finding.ts"
import type { Config } from "./Configs.ts"

/** The cells of a row. */
export type Cells = ReadonlyArray<string>

/** The column headers. */
export const header: Cells = [
  "profile",
  "faults",
  "runs",
  "complete",
  "healings",
  "median ms",
  "95 %",
  "at most",
  "in time",
  "forgotten",
  "by several",
  "quiet",
  "failed"
]

/** Cells as a line for the terminal. */
export const line = (cells: Cells): string =>
  cells.map((cell, column) => (column < 2 ? cell.padEnd(11) : cell.padStart(11))).join("")

/** The fraction of partitions that must heal in time. */
const minFractionInTime = 0.95

const isInTime = (profile: Lossless) => (after: number) => after <= healingLimitMs[profile]

/** Whether a run failed, or too many partitions took longer to heal than they should. */
export const isFailed = ({ profile }: Config, findings: ReadonlyArray<Finding>): boolean => {
  const healings = findings.flatMap((finding) => finding.healings)
  const isLate = healings.filter(isInTime(profile)).length < minFractionInTime * healings.length
  return isLate || findings.some(({ problems }) => problems.length > 0)
}

/** The row for the findings of a configuration. */
export const cells = ({ faults, profile }: Config, findings: ReadonlyArray<Finding>): Cells => {
  const healings = findings.flatMap((finding) => finding.healings)
  const times = quantiles(healings)
  const inTime = healings.filter(isInTime(profile)).length
  const forgotten = findings.flatMap((finding) => finding.forgotten)
  return [
    profile,
    faults,
    number(findings.length),
    number(findings.filter(({ isComplete }) => isComplete).length),
    number(healings.length),
    ...(times === null
      ? ["", "", "", ""]
      : [number(times["0.5"]), number(times["0.95"]), number(times["1"]), percent(inTime / healings.length)]),
    number(forgotten.length),
    number(forgotten.filter((holders) => holders > 1).length),
    number(Math.max(...findings.map(({ quietMessages }) => quietMessages))),
    number(findings.filter(({ problems }) => problems.length > 0).length)
  ]
}

/** The failed runs, each with its problems and the command that reproduces it. */
export const failures = (findings: ReadonlyArray<Finding>): ReadonlyArray<string> =>
  findings
    .filter(({ problems }) => problems.length > 0)
    .map(({ command, seed, problems }) => `  seed ${seed}: ${problems.join("; ")}\n    ${command}`)
