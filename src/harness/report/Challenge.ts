/**
 * Whether a run passes a challenge of Gossip Glomers: it must be valid and complete, and stay below the challenge's
 * limits. A missed limit is no bug in a node, so it changes neither `valid` nor `complete`.
 */
import { isPassed, type Judgement } from "../checker/Judgement.ts"
import type { Report } from "../checker/Report.ts"
import * as Column from "./Column.ts"
import { type Column as FigureColumn, format } from "./Figure.ts"
import * as Figures from "./Figures.ts"
import * as Terminal from "./Terminal.ts"

/** A figure that must be below a number, which is in the figure's unit. */
export interface Limit {
  readonly label: Column.Label
  readonly below: number
}

/** What a run needs to know of its challenge. */
export interface Goal {
  /** Its number, such as `3b`. */
  readonly name: string
  /** Default: none. */
  readonly limits?: ReadonlyArray<Limit>
}

/** A figure of a run, beside its limit. */
export interface Measured extends FigureColumn {
  /** Null if the run lacks the figure, which then misses the limit. */
  readonly value: number | null
  readonly below: number
  readonly met: boolean
}

/** How a run did in its challenge. The JSON output has it as the field `challenge`. */
export interface Outcome {
  readonly name: string
  readonly limits: ReadonlyArray<Measured>
  readonly passed: boolean
}

/** Compares a run with its challenge. */
export const assess = ({ limits = [], name }: Goal, report: Report): Outcome => {
  const figures = Figures.of(report)
  const measured = limits.map(({ below, label }): Measured => {
    const column = Column.labelled(label)
    const value = figures.find(({ key }) => key === column.key)?.value ?? null
    return { ...column, value, below, met: value !== null && value < below }
  })
  return { name, limits: measured, passed: isPassed(report.verdict) && measured.every(({ met }) => met) }
}

/** The verdict on a run, with the outcome of its challenge if it has one. */
export interface Judged extends Pick<Judgement, "complete" | "valid"> {
  readonly challenge?: Outcome | undefined
}

/** Whether a run has passed its challenge. A run without a challenge only has to be valid and complete. */
export const hasPassed = (run: Judged): boolean => run.challenge?.passed ?? isPassed(run)

/** Says whether a run has passed its challenge, and why not. It fits the column of verdicts in a table. */
export const formatVerdict = (run: Judged): string => {
  if (hasPassed(run)) return "passed"
  if (run.valid !== true) return `NOT PASSED: ${run.valid === false ? "not valid" : "unknown"}`
  return `NOT PASSED: ${run.complete ? "over limit" : "incomplete"}`
}

/** Formats the limit of a figure, with its unit. */
export const formatLimit = ({ below, unit }: Measured): string =>
  format({ unit: unit === "ratio" ? "count" : unit, value: below })

/** Formats the value of a figure, with its unit. */
export const formatValue = ({ unit, value }: Measured): string => (value === null ? "none" : format({ unit, value }))

/** The lines that follow the verdict of a text report: each figure beside its limit, and then the outcome. */
export const formatLines = (verdict: Judged, challenge: Outcome): ReadonlyArray<string> => [
  ...challenge.limits.flatMap((one) =>
    Terminal.entry(
      "limit         ",
      `${one.label}: ${formatValue(one)}, ${one.met ? "below" : "NOT BELOW"} ${formatLimit(one)}`
    )
  ),
  ...Terminal.entry("challenge     ", `${challenge.name} ${formatVerdict({ ...verdict, challenge })}`)
]

/** One sentence for each limit that a run has missed, for the warnings below a table. `key` identifies the limit. */
export const describeMisses = ({ challenge }: Judged): ReadonlyArray<{ readonly key: string; readonly text: string }> =>
  (challenge?.limits ?? [])
    .filter(({ met }) => !met)
    .map((one) => ({ key: one.key, text: `${one.label} is not below ${formatLimit(one)}: it is ${formatValue(one)}` }))
