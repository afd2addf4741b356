/**
 * The columns that a table of runs can have: the key, the label, the unit and the meaning of every figure.
 */
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import { capitalize } from "../../node/text/Words.ts"
import type { Column, Unit } from "./Figure.ts"

/** The figures that a run may have, apart from those of its checker. Figures.ts says which of them it has. */
const units = {
  availability: "share",
  requests: "count",
  "request latency, median": "ms",
  "request latency, p95": "ms",
  "request latency, at most": "ms",
  "messages per request": "ratio",
  "messages per broadcast": "ratio",
  "messages between nodes": "count",
  "bytes between nodes": "bytes",
  "messages when quiet": "count",
  "between zones per request": "ratio",
  "bytes between zones": "bytes",
  coverage: "share",
  "reached all": "share",
  "spread time, median": "ms",
  "spread time, p95": "ms",
  "spread time, at most": "ms",
  redundancy: "ratio",
  hops: "ratio",
  "stable latency, median": "ms",
  "stable latency, p95": "ms",
  "stable latency, at most": "ms",
  "healing time, at most": "ms"
} as const satisfies Readonly<Record<string, Unit>>

/** The label of a figure. */
export type Label = keyof typeof units

/** The column with this label. Its key is the label in snake case. */
export const labelled = (label: Label): Column => ({
  key: label.replaceAll(/\W+/g, "_"),
  label,
  unit: units[label]
})

/** The column of the checker's figure with this name. */
export const ofChecker = (name: string): Column => ({
  key: `checker.${name}`,
  label: name.replaceAll("_", " "),
  unit: "count"
})

const columns = Record.keys(units).map(labelled)

const find = (key: string): Result.Result<Column, string> => {
  const [, name] = /^checker\.(.+)/.exec(key) ?? []
  const found = name === undefined ? columns.find((one) => one.key === key) : ofChecker(name)
  if (found !== undefined) return Result.succeed(found)
  const keys = columns.map((one) => one.key).join(", ")
  return Result.fail(`${JSON.stringify(key)} is no figure; the keys are ${keys}, and a checker's, such as checker.lost`)
}

/** The columns with these keys. Fails with the reason if no run can have one of them. */
export const parse = (keys: ReadonlyArray<string>): Result.Result<ReadonlyArray<Column>, string> =>
  Result.all([...new Set(keys)].map(find))

/** Breaks a label into the two lines of a header: after its comma, or else in the middle. */
export const headerOf = ({ label }: Pick<Column, "label">): readonly [string, string] => {
  const words = label.split(" ")
  const split = words.findIndex((word) => word.endsWith(",")) + 1 || Math.floor(words.length / 2)
  return [words.slice(0, split).join(" "), words.slice(split).join(" ")]
}

const checkerMeanings = new Map([
  ["checker.stable", "shown by the newest reads"],
  ["checker.lost", "known, but the newest reads no longer show them"],
  ["checker.never_read", "shown by no read"],
  ["checker.in_doubt", "never acknowledged, but may have taken effect"],
  ["checker.conflicts", "keys for which a read showed concurrent values"],
  ["checker.expiry_lag_ms", "the most by which a countdown was behind its time to live"]
])

/** The explanation of a checker's figure whose name is not self-explanatory. */
export const checkerMeaning = ({ key }: Column): string | undefined => checkerMeanings.get(key)

/** What other figures mean, by their labels up to the comma. */
const meanings = new Map([
  ["coverage", "Coverage is the share of the nodes that received a value, whether or not they kept it."],
  ["reached all", "Reached all is the share of the values that reached every node."],
  ["spread time", "Spread time is from a value's first node to its last, for values that reached every node."],
  ["redundancy", "Redundancy is how many copies of a value a node is sent beyond the first."],
  ["hops", "Hops is the largest hop at which a node learned a value."],
  [
    "stable latency",
    "Stable latency is the time from the acknowledgement of a value to the last read without it; a summary counts only valid and complete runs."
  ]
])

/** The sentences that explain these columns. */
export const explain = (shown: ReadonlyArray<Column>): ReadonlyArray<string> => {
  const sentences = shown.flatMap((column) => {
    const meaning = checkerMeaning(column)
    return meaning === undefined
      ? (meanings.get(column.label.replace(/,.*/, "")) ?? [])
      : `${capitalize(column.label)}: ${meaning}.`
  })
  return [...new Set(sentences)]
}
