/**
 * Describes what became of the values of a broadcast run: which are missing, lost or were never acknowledged.
 */
import * as Schema from "effect/Schema"
import { Broadcast } from "../../node/protocol/Broadcast.ts"
import { key, type Value } from "../../node/protocol/Value.ts"
import { abbreviate, maxListed, number, plural, shortList } from "../../node/text/Words.ts"
import { type BroadcastReport, isBroadcast as isBroadcastReport, type Report } from "../checker/Report.ts"
import * as Forgotten from "../checker/set/Forgotten.ts"
import { provenLost } from "../checker/set/SetFindings.ts"
import type { Judgement } from "../checker/Verdict.ts"
import * as LastReads from "./LastReads.ts"
import { shortenSentence } from "./PlainText.ts"
import { entry, paragraph } from "./Terminal.ts"

const isBroadcast = Schema.is(Broadcast)

/** Whether reports list a run's values. After a message storm, a list would only show how far the nodes got. */
export const isListed = (report: Report): report is BroadcastReport =>
  isBroadcastReport(report) && report.history.storm === undefined

/** The values that were neither acknowledged nor read. Those whose broadcast was open at an abort do not count. */
export const unansweredValues = ({ history: { pending = [] }, verdict }: BroadcastReport): ReadonlyArray<Value> => {
  const open = new Set(pending.flatMap(({ request }) => (isBroadcast(request) ? [key(request.message)] : [])))
  return verdict.set.unacknowledged.filter((value) => !open.has(key(value)))
}

/** Formats the first values of a list. */
const formatValues = (values: ReadonlyArray<Value>): string => shortenSentence(shortList(values.map(key)))

/** Describes some {@link unansweredValues}. */
export const formatUnanswered = (values: ReadonlyArray<Value>): string =>
  `${plural(values.length, "value was", "values were")} never acknowledged, ` +
  `and no read shows ${values.length === 1 ? "it" : "them"}: ${formatValues(values)}`

/** The clause that limits a figure on the spread of values to the time before an abort; empty for a whole run. */
export const untilAbort = ({ convergence_checked }: Judgement): string =>
  convergence_checked === false ? " before the abort" : ""

const formatMissing = (report: BroadcastReport, suggestsExplain: boolean): ReadonlyArray<string> => {
  const all = LastReads.missing(report)
  const [first] = all
  if (first === undefined) return []
  return entry(
    "missing       ",
    `${plural(all.length, "value is", "values are")} missing at some nodes; the first is ` +
      `${key(first.value)}, at ${abbreviate(first.nodes)}` +
      (suggestsExplain ? ` (--explain ${key(first.value)} shows why)` : "")
  )
}

/** A line that counts some wrong values, says `what` is wrong with them, and lists the first. */
const wrongValues = (heading: string, values: ReadonlyArray<Value>, what: string): ReadonlyArray<string> =>
  values.length === 0
    ? []
    : entry(heading, `${plural(values.length, "value was", "values were")} ${what}: ${formatValues(values)}`)

/** Separates the missing values that amnesia explains from those that it does not. */
const formatForgotten = (report: BroadcastReport): ReadonlyArray<string> => {
  const { forgotten } = report
  if (forgotten.length === 0) return []
  const others = Forgotten.inexcusable(LastReads.missing(report), forgotten)
  return [
    `${number(forgotten.length)} of them forgotten by every node that had them:`,
    ...forgotten.slice(0, maxListed).flatMap((one) => paragraph(`${key(one.value)}: ${Forgotten.reason(one)}`, "  ")),
    ...(others.length === 0 ? [] : entry("", `${number(others.length)} of them not forgotten: ${formatValues(others)}`))
  ]
}

/** The lines of the text report on the wrong values. With `hasFlags`, they suggest `--explain`. */
export const formatWrong = (report: BroadcastReport, hasFlags: boolean): ReadonlyArray<string> => {
  const { set } = report.verdict
  const lost = provenLost(report.history, set.lost)
  const unanswered = unansweredValues(report)
  return [
    ...formatMissing(report, hasFlags && report.whyUntraceable === undefined),
    ...formatForgotten(report),
    ...wrongValues(
      "lost          ",
      lost,
      `known, but the newest reads no longer show ${lost.length === 1 ? "it" : "them"}`
    ),
    ...wrongValues("duplicated    ", set.duplicated, "listed more than once by a read"),
    ...wrongValues("unexpected    ", set.unexpected, "read that no client broadcast"),
    ...(unanswered.length === 0 ? [] : entry("unanswered    ", formatUnanswered(unanswered)))
  ]
}
