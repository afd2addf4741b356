/**
 * The warnings below a table of runs: all that spoils a row, and that the row has no room for.
 */
import * as Arr from "effect/Array"
import { isPassed } from "../checker/Judgement.ts"
import { plural } from "../../node/text/Words.ts"
import { isDefect } from "../checker/Defects.ts"
import * as Finding from "../checker/Finding.ts"
import * as StormWarning from "../checker/storm/StormWarning.ts"
import * as Challenge from "./ChallengeText.ts"
import * as Kinds from "../checker/Kinds.ts"
import { shortenSentence } from "./PlainText.ts"
import type { Outline } from "./Summary.ts"

/** A warning of one run. Warnings of the same kind are shown once, with the text of the first. */
interface Warning {
  readonly kind: string
  readonly text: string
}

const plain = (text: string): Warning => ({ kind: text, text })

/**
 * The kinds of finding in a run that passed. The findings' own sentences cite requests, which a table does not show. A
 * message storm is left out, because it is logged as soon as its run ends.
 */
const findingsOf = (outline: Outline): ReadonlyArray<Warning> => {
  const names = isPassed(outline) ? (outline.findings ?? []).map(Finding.nameOf) : []
  return Arr.difference(Arr.dedupe(names), [StormWarning.kind]).map((name) =>
    plain([name, ...Arr.fromNullishOr(Kinds.meaning(name))].join(": "))
  )
}

/** Why the figures of a run may mislead, or are missing: its first defect, its abort, and a trace that failed. */
const flawsOf = ({ failures = [], findings = [], why_untraceable }: Outline): ReadonlyArray<Warning> =>
  [
    ...Arr.fromNullishOr(findings.find(isDefect)),
    ...failures.slice(0, 1).map(({ node, text }) => ({
      kind: "aborted",
      text: `an abort excludes the cost and the timings from the summary: ${node} ${text}`
    })),
    ...Arr.fromNullishOr(why_untraceable).map((why) => ({
      kind: "untraceable",
      text: `values cannot be traced: ${why}`
    }))
  ].map(({ kind, text }) => ({ kind, text: shortenSentence(text) }))

/** As in the report of a single run, the machine is not blamed beside a storm, which may be what overloads it. */
const overloadOf = ({ findings, overload }: Outline): ReadonlyArray<Warning> =>
  overload === undefined || StormWarning.textIn(findings) !== undefined ? [] : [{ kind: "overload", text: overload }]

/**
 * The warnings of some runs: flaws, why a verdict is unknown, the findings of runs that passed, faults that had no
 * effect, and an overloaded machine. Each sentence says how many runs it concerns. `shown` is a run whose whole report
 * follows.
 */
export const of = (outlines: ReadonlyArray<Outline>, shown?: Outline): ReadonlyArray<string> => {
  const all = outlines.flatMap((outline) => {
    const { ineffective_faults = [], seed, unknown_reason: reason } = outline
    const isNewReason = reason !== undefined && reason !== shown?.unknown_reason
    return [
      ...flawsOf(outline),
      ...(isNewReason ? [plain(`the validity is unknown: ${shortenSentence(reason)}`)] : []),
      ...findingsOf(outline),
      ...Challenge.warningsOf(outline),
      ...ineffective_faults.map(({ text }) => plain(text)),
      ...overloadOf(outline)
    ].map((warning) => ({ ...warning, seed }))
  })
  return Object.values(Arr.groupBy(all, ({ kind }) => kind)).map(
    (same) => `in ${plural(same.length, "run", "runs")}, ${same[0].text} (first with seed ${same[0].seed})`
  )
}
