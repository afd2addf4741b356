/**
 * Which figures of a run are shown to people, with their labels, explanations and number formats.
 */
import * as Record from "effect/Record"
import { number } from "../../node/text/Words.ts"
import { finalReadFailed, isRequest } from "../checker/Failures.ts"
import { nameOf } from "../checker/Finding.ts"
import type { Judgement } from "../checker/Verdict.ts"
import type { History } from "../history/History.ts"

/** The figures to show. `lost` is left out if values count as lost only because the final reads did not succeed. */
export const proven = ({ figures, findings = [] }: Judgement): Judgement["figures"] => {
  const names = new Set(findings.map(nameOf))
  return names.has(finalReadFailed) && !names.has("lost") ? Record.remove(figures, "lost") : figures
}

/** How many requests clients sent, and the share that succeeded. */
export interface RequestCounts {
  readonly count: number
  readonly successRate: number
}

/**
 * Counts the requests of a run. The verdict's `ops` and `availability` follow Maelstrom, which counts a client that
 * crashes on purpose as a failed request. This function does not count such crashes.
 */
export const countRequests = ({ operations }: History): RequestCounts => {
  const count = operations.filter(isRequest).length
  return { count, successRate: count === 0 ? 1 : operations.filter(({ ending }) => ending === "ok").length / count }
}

/** The label of a figure: `in_doubt` becomes "in doubt". */
export const label = (name: string): string => name.replaceAll("_", " ")

const meanings = new Map([
  ["stable", "shown by the newest reads"],
  ["lost", "known, but the newest reads no longer show them"],
  ["never_read", "shown by no read"],
  ["in_doubt", "never acknowledged, but may have taken effect"],
  ["conflicts", "keys for which a read showed concurrent values"],
  ["expiry_lag_ms", "the most by which a countdown was behind its time to live"]
])

/** The explanation of a figure whose label is not self-explanatory. */
export const meaning = (name: string): string | undefined => meanings.get(name)

/** Formats a figure: an integer without decimals, anything else with two. */
export const format = (value: number): string => number(value, Number.isInteger(value) ? 0 : 2)

/** Formats a latency in ms, with a decimal below 10 ms. */
export const formatLatency = (ms: number): string => `${number(ms, ms > 0 && ms < 10 ? 1 : 0)} ms`
