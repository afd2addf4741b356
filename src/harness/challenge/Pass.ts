/**
 * The rule for a pass: a run must be valid and complete, and stay below the limits of its challenge. If the challenge
 * has a second run, that run must be valid and complete too. A missed limit is no bug in a node, so it changes neither
 * `valid` nor `complete`.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { isPassed, type Judgement } from "../checker/Judgement.ts"
import type { Report } from "../checker/Report.ts"
import type { Measured, Outcome } from "../report/ChallengeText.ts"
import * as Column from "../report/Column.ts"
import * as Figures from "../report/Figures.ts"
import { type Challenge, isSecondRun, secondRunOf } from "./Table.ts"

/** What a run is to pass. */
export interface Goal extends Challenge {
  /** The flags that make the run another test than the challenge, which is then not judged. Default: none. */
  readonly changedBy?: ReadonlyArray<string>
}

/** Judges one run by itself. */
export const assess = (goal: Goal, report: Report): Outcome => {
  const { changedBy = [], name } = goal
  if (changedBy.length > 0) return { name, limits: [], passed: null, changed_by: changedBy }
  const figures = Figures.of(report)
  const limits = goal.limits.map(({ below, label }): Measured => {
    const column = Column.labelled(label)
    const value = figures.find(({ key }) => key === column.key)?.value ?? null
    return { ...column, value, below, met: value !== null && value < below }
  })
  const passed = isPassed(report.verdict) && limits.every(({ met }) => met)
  return { name, limits, passed, ...(isSecondRun(goal) && { under_partitions: passed }) }
}

/** The run that is to be shown, and the outcome of its challenge. */
export interface Decided<Run> {
  readonly run: Run
  readonly outcome: Outcome
}

/** Judges a first run, and makes the second run if the challenge needs it. A second run is shown only if it fails. */
export const decide = Effect.fnUntraced(function* <Run extends { readonly report: Report }, E, R>(
  goal: Goal,
  first: Run,
  runSecond: (second: Challenge) => Effect.Effect<Run, E, R>
): Effect.fn.Return<Decided<Run>, E, R> {
  const outcome = assess(goal, first.report)
  const secondGoal = secondRunOf(goal)
  if (outcome.passed !== true || secondGoal === undefined) return { run: first, outcome }
  const second = yield* runSecond(secondGoal)
  return isPassed(second.report.verdict)
    ? { run: first, outcome: { ...outcome, under_partitions: true } }
    : { run: second, outcome: assess(secondGoal, second.report) }
})

const isOutcome = Schema.is(
  Schema.Struct({
    name: Schema.String,
    limits: Schema.Array(
      Schema.Struct({
        key: Schema.String,
        label: Schema.String,
        unit: Schema.Literals(["ratio", "ms"]),
        value: Schema.NullOr(Schema.Finite),
        below: Schema.Finite,
        met: Schema.Boolean
      })
    ),
    passed: Schema.NullOr(Schema.Boolean),
    under_partitions: Schema.optionalKey(Schema.Boolean),
    changed_by: Schema.optionalKey(Schema.Array(Schema.String))
  })
)

/** The outcome that a run has saved, given the verdict that its history gets now. Undefined if it has saved none. */
export const restore = (saved: unknown, verdict: Judgement): Outcome | undefined =>
  isOutcome(saved) ? { ...saved, passed: saved.passed && isPassed(verdict) } : undefined
