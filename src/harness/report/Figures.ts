/**
 * Labels, explanations and number formats for the figures that checkers return.
 */
import { number } from "../../node/text/Words.ts"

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
