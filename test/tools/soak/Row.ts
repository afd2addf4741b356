/**
 * All runs of a trial in one row of a table, and the commands that repeat those that failed.
 */
import { number, percent } from "../../../src/text/Words.ts"
import { quantiles } from "../../../src/harness/checker/Quantiles.ts"
import type { Profile } from "../../../src/gossip/Settings.ts"
import { type Finding, healingLimit } from "./Finding.ts"
import type { Trial } from "./Trials.ts"

/** The cells of a row. */
export type Cells = ReadonlyArray<string>

/** What the columns say. */
export const head: Cells = [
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

/** The share of partitions that must heal in time. */
const promptly = 0.95

const isInTime = (profile: Profile) => (after: number) => after <= healingLimit[profile]

/** Whether a run failed, or too many partitions took longer to heal than they should. */
export const isFailed = ({ profile }: Trial, findings: ReadonlyArray<Finding>): boolean => {
  const healings = findings.flatMap((finding) => finding.healings)
  const isLate = healings.filter(isInTime(profile)).length < promptly * healings.length
  return isLate || findings.some(({ wrongs }) => wrongs.length > 0)
}

/** What was found in a trial. */
export const cells = ({ affliction, profile }: Trial, findings: ReadonlyArray<Finding>): Cells => {
  const healings = findings.flatMap((finding) => finding.healings)
  const times = quantiles(healings)
  const inTime = healings.filter(isInTime(profile)).length
  const forgotten = findings.flatMap((finding) => finding.forgotten)
  return [
    profile,
    affliction,
    number(findings.length),
    number(findings.filter(({ isWhole }) => isWhole).length),
    number(healings.length),
    ...(times === null
      ? ["", "", "", ""]
      : [number(times["0.5"]), number(times["0.95"]), number(times["1"]), percent(inTime / healings.length)]),
    number(forgotten.length),
    number(forgotten.filter((holders) => holders > 1).length),
    number(Math.max(...findings.map(({ quietMessages }) => quietMessages))),
    number(findings.filter(({ wrongs }) => wrongs.length > 0).length)
  ]
}

/** The runs that failed, what was wrong with each, and the commands that repeat them. */
export const failures = (findings: ReadonlyArray<Finding>): ReadonlyArray<string> =>
  findings
    .filter(({ wrongs }) => wrongs.length > 0)
    .map(({ command, seed, wrongs }) => `  seed ${seed}: ${wrongs.join("; ")}\n    ${command}`)
