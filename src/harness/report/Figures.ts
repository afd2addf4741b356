/**
 * Which figures of a run are shown to people, with their labels, explanations and number formats.
 */
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import { Broadcast } from "../../node/protocol/Broadcast.ts"
import { key, type Value } from "../../node/protocol/Value.ts"
import { number, plural, shortList } from "../../node/text/Words.ts"
import { finalReadFailed, isRequest } from "../checker/Failures.ts"
import { nameOf } from "../checker/Finding.ts"
import type { Quantiles } from "../checker/Quantiles.ts"
import type { BroadcastReport } from "../checker/Report.ts"
import type { Judgement, Verdict } from "../checker/Verdict.ts"
import type { History } from "../history/History.ts"
import { shortenSentence } from "./PlainText.ts"
import * as Terminal from "./Terminal.ts"

/**
 * The figures to show. `lost` is left out if values count as lost only because the final reads did not succeed. If the
 * run was aborted before them, `never_read` is left out too, because those values may have been on their way.
 */
export const proven = ({ convergence_checked, figures, findings = [] }: Judgement): Judgement["figures"] => {
  if (convergence_checked === false)
    return Record.filter(figures, (_, name) => name !== "lost" && name !== "never_read")
  const names = new Set(findings.map(nameOf))
  return names.has(finalReadFailed) && !names.has("lost") ? Record.remove(figures, "lost") : figures
}

/** Whether a run has any figures. It has none if a node failed before the first request was answered. */
export const hasBegun = ({ failures, ops }: Verdict): boolean => ops > 0 || failures === undefined

const StableValues = Schema.Struct({
  stable_count: Schema.Finite,
  stable_latencies: Schema.NullOr(Schema.Struct({ "0.5": Schema.Finite, "0.95": Schema.Finite, "1": Schema.Finite }))
})

/** How many values the set checker found stable, and their stable latencies in ms. */
export type StableValues = typeof StableValues.Type

// The name of the field is not enough, because a user's checker may return anything as `set`.
const hasStableValues = Schema.is(Schema.Struct({ set: StableValues }))

/** The stable values in a judgement of the set checker, as for `broadcast` and `g-set`. Otherwise undefined. */
export const stableValuesOf = (judgement: Judgement): StableValues | undefined =>
  hasStableValues(judgement) ? judgement.set : undefined

/** Formats the median and the maximum of times in ms. */
export const formatQuantiles = ({ "0.5": median, "1": longest }: Pick<Quantiles, "0.5" | "1">): string =>
  `${number(median)} ms (median), ${number(longest)} ms (at most)`

/** Formats the number of stable values, and their stable latency. */
export const formatStable = ({ stable_count, stable_latencies }: StableValues): string =>
  stable_latencies === null
    ? "no value"
    : `${plural(stable_count, "value", "values")}; stable latency ${formatQuantiles(stable_latencies)}: ` +
      "the time from the acknowledgement to the last read without the value"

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

const isBroadcast = Schema.is(Broadcast)

/** The values that were neither acknowledged nor read. Those whose broadcast was open at an abort do not count. */
export const unansweredValues = ({ history: { pending = [] }, verdict }: BroadcastReport): ReadonlyArray<Value> => {
  const open = new Set(pending.flatMap(({ request }) => (isBroadcast(request) ? [key(request.message)] : [])))
  return verdict.set.unacknowledged.filter((value) => !open.has(key(value)))
}

/** Formats the first values of a list. */
export const formatValues = (values: ReadonlyArray<Value>): string => shortenSentence(shortList(values.map(key)))

/** Describes some {@link unansweredValues}. */
export const formatUnanswered = (values: ReadonlyArray<Value>): string =>
  `${plural(values.length, "value was", "values were")} never acknowledged, ` +
  `and no read shows ${values.length === 1 ? "it" : "them"}: ${formatValues(values)}`

/** The clause that limits a figure on the spread of values to the time before an abort; empty for a whole run. */
export const untilAbort = ({ convergence_checked }: Judgement): string =>
  convergence_checked === false ? " before the abort" : ""

/** The predicate for the values that did not reach every node. In an aborted run, they still might have. */
export const describeUnreached = ({ convergence_checked }: Judgement): string =>
  convergence_checked === false ? "did not reach every node before the abort" : "never reached every node"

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

/** The lines of a checker's figures in a text report. The figure `stable` comes with the stable latency. */
export const formatLines = (judgement: Judgement, { withMeanings = false } = {}): ReadonlyArray<string> => {
  const stable = stableValuesOf(judgement)
  return Object.entries(proven(judgement)).flatMap(([name, figure]) => {
    const heading = label(name).padEnd(14)
    if (name === "stable" && stable !== undefined) return Terminal.entry(heading, formatStable(stable))
    return Terminal.entry(heading, format(figure) + (withMeanings && meanings.has(name) ? ` (${meaning(name)})` : ""))
  })
}
