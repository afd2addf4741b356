/**
 * The outcome of a challenge of Gossip Glomers, and how reports word it. `challenge/Pass.ts` has the rule for a pass.
 */
import * as Arr from "effect/Array"
import { list } from "../../node/text/Words.ts"
import { isPassed, type Judgement } from "../checker/Judgement.ts"
import { type Column, format } from "./Figure.ts"
import * as Terminal from "./Terminal.ts"

/**
 * A figure of a run, beside its limit.
 *
 * @category models
 * @since 0.14.0
 */
export interface Measured extends Column {
  /** Null if the run lacks the figure, which then misses the limit. */
  readonly value: number | null
  readonly below: number
  readonly met: boolean
}

/**
 * How a run did in its challenge. The JSON output has it as the field `challenge`.
 *
 * @category models
 * @since 0.14.0
 */
export interface Outcome {
  readonly name: string
  /** Empty for the second run of a challenge, and if the challenge was not judged. */
  readonly limits: ReadonlyArray<Measured>
  /** Null if the challenge was not judged. */
  readonly passed: boolean | null
  /** Whether the second run, under partitions, has passed. Absent if that run was not made. */
  readonly under_partitions?: boolean
  /** The flags that made the run another test, so that the challenge was not judged. */
  readonly changed_by?: ReadonlyArray<string>
}

/** The verdict on a run, with the outcome of its challenge if it has one. */
export interface Judged extends Pick<Judgement, "complete" | "valid"> {
  readonly challenge?: Outcome | undefined
}

/** Whether a run has passed its challenge. A run without a judged challenge only has to be valid and complete. */
export const hasPassed = (run: Judged): boolean => run.challenge?.passed ?? isPassed(run)

/** Whether a run has a challenge, and no flag has made it another test. */
export const isJudged = ({ challenge }: Judged): boolean => (challenge?.passed ?? null) !== null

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

const isOfSecondRun = ({ limits, under_partitions }: Outcome): boolean =>
  under_partitions !== undefined && limits.length === 0

/** Names what a run has tested, as in `3b` or `3d under partitions`. */
export const nameOf = (challenge: Outcome): string =>
  challenge.name + (isOfSecondRun(challenge) ? " under partitions" : "")

/** A sentence on the second run, or on why the challenge was not judged. Undefined if there is nothing to say. */
export const explain = (challenge: Outcome): string | undefined => {
  const { changed_by, name, under_partitions } = challenge
  if (changed_by !== undefined) return `with ${list(changed_by)}, this run is another test than challenge ${name}`
  if (isOfSecondRun(challenge)) return `${name} must also stay correct with --nemesis partition; this is that run`
  return under_partitions === true ? "a second run, with --nemesis partition, is valid and complete too" : undefined
}

/** The lines that follow the verdict of a text report: each figure beside its limit, and then the outcome. */
export const formatLines = (verdict: Judged, challenge: Outcome): ReadonlyArray<string> => [
  ...challenge.limits.flatMap((one) =>
    Terminal.entry(
      "limit         ",
      `${one.label}: ${formatValue(one)}, ${one.met ? "below" : "NOT BELOW"} ${formatLimit(one)}`
    )
  ),
  ...Arr.fromNullishOr(explain(challenge)).flatMap((text) => Terminal.entry("note          ", text)),
  ...Terminal.entry(
    "challenge     ",
    `${nameOf(challenge)} ${challenge.passed === null ? "not judged" : formatVerdict({ ...verdict, challenge })}`
  )
]

/** The warnings below a table: each missed limit, a failed second run, or why the challenge was not judged. */
export const warningsOf = ({ challenge }: Judged): ReadonlyArray<{ readonly kind: string; readonly text: string }> => {
  const { limits = [], name, passed, under_partitions } = challenge ?? {}
  const texts = [
    ...(challenge !== undefined && passed === null ? Arr.fromNullishOr(explain(challenge)) : []),
    ...(under_partitions === false ? [`${name} fails with --nemesis partition; the figures are those of that run`] : [])
  ]
  return [
    ...texts.map((text) => ({ kind: text, text })),
    ...limits
      .filter(({ met }) => !met)
      .map((one) => ({
        kind: one.key,
        text: `${one.label} is not below ${formatLimit(one)}: it is ${formatValue(one)}`
      }))
  ]
}

/** One sentence for each challenge with limits among these runs, for the legend of a table. */
export const describeLimits = (runs: ReadonlyArray<Judged>): ReadonlyArray<string> => {
  const sentences = runs.flatMap(({ challenge }) => {
    if (challenge === undefined || challenge.limits.length === 0) return []
    const limits = challenge.limits.map((one) => `${one.label} below ${formatLimit(one)}`)
    return [`The limits of ${challenge.name}: ${limits.join("; ")}.`]
  })
  return [...new Set(sentences)]
}
