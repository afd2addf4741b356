/**
 * The linearizability checker for registers. It looks for an order of the operations that explains every reply and
 * respects real time. If there is none, it shrinks the history to a small counterexample.
 */
import * as Arr from "effect/Array"
import type { Operation } from "../../history/History.ts"
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import * as Anomaly from "../Anomaly.ts"
import * as Finding from "../Finding.ts"
import * as Problems from "../Problems.ts"
import * as Search from "./Search.ts"
import type { Judgement } from "../Verdict.ts"

/** An operation on the register with this key. */
export type RegisterOperation =
  | Operation<{ readonly type: "read"; readonly key: Value }, { readonly type: "read_ok"; readonly value: Value }>
  | Operation<{ readonly type: "write"; readonly key: Value; readonly value: Value }>
  | Operation<{ readonly type: "cas"; readonly key: Value; readonly from: Value; readonly to: Value }>

/** A step of the search, with the operation that it models. */
export interface RequestStep extends Search.RegisterStep {
  readonly request: RegisterOperation
}

/** The initial value of a register. */
export const missing = canonical(null)

/**
 * Converts an operation to at most one step. Failed operations constrain nothing, and neither do reads of a missing
 * key, which Jepsen accepts at any time.
 */
export const toSteps = (request: RegisterOperation): ReadonlyArray<RequestStep> => {
  const { completed, ending, invoked } = request
  const step = (from: Value | undefined, to: Value): ReadonlyArray<RequestStep> => [
    {
      request,
      from: from === undefined ? undefined : canonical(from),
      to: canonical(to),
      begin: invoked,
      end: ending === "ok" ? completed : Infinity,
      isDefinite: ending === "ok"
    }
  ]
  if (ending === "fail") return []
  switch (request.f) {
    case "read":
      return request.ending === "ok" && request.reply.value !== null
        ? step(request.reply.value, request.reply.value)
        : []
    case "write":
      return step(undefined, request.request.value)
    case "cas":
      return step(request.request.from, request.request.to)
  }
}

/** The value that an operation writes if it succeeds. */
export const written = ({ request }: RegisterOperation): string | undefined =>
  request.type === "read" ? undefined : canonical(request.type === "write" ? request.value : request.to)

/** The value that a successful read or compare-and-set found in its register. */
const foundBy = (operation: RegisterOperation): Value => {
  if (operation.f === "cas") return operation.request.from
  return operation.f === "read" && operation.ending === "ok" ? operation.reply.value : null
}

/**
 * Makes the steps in `free` optional: they may or may not have taken effect. Optional reads constrain nothing and are
 * dropped.
 */
const relax = (steps: ReadonlyArray<RequestStep>, free: ReadonlySet<RequestStep>): ReadonlyArray<RequestStep> =>
  steps.flatMap((step) => {
    if (!free.has(step)) return [step]
    return Search.isRead(step) ? [] : [{ ...step, isDefinite: false }]
  })

/** The search budget for one key, which takes a few seconds to use up. Beyond it, the result is unknown. */
const maxBudget = 5_000_000

/**
 * Shrinks a counterexample by delta debugging: relaxes ever smaller chunks of steps for as long as `culprit` still
 * cannot be linearized. Returns the steps that remain required.
 */
const shrink = (
  all: ReadonlyArray<RequestStep>,
  culprit: RequestStep,
  values: ReadonlyArray<string>,
  budget: Search.Budget
): ReadonlyArray<RequestStep> => {
  let steps = all
  const required = () => steps.filter((step) => step !== culprit && step.isDefinite)
  for (let size = required().length; size >= 1; size = Math.floor(size / 2)) {
    const candidates = required()
    for (let from = 0; from < candidates.length && budget.left >= 0; from += size) {
      const fewer = relax(steps, new Set(candidates.slice(from, from + size)))
      if (Search.findNonlinearizable(fewer, values, budget) === culprit) steps = fewer
    }
  }
  return [...required(), culprit]
}

/** Finds a small set of steps that proves that `culprit` cannot be linearized. */
export const findCounterexample = (
  all: ReadonlyArray<RequestStep>,
  culprit: RequestStep
): ReadonlyArray<RequestStep> => {
  const steps = all.filter(({ begin }) => begin <= culprit.end)
  const anyValue = ["", ...new Set(steps.flatMap(({ from }) => from ?? []))]
  const required = steps.filter(({ isDefinite }) => isDefinite)
  const budget = { left: maxBudget }
  // Usually the last few operations suffice, whatever value the register had before them.
  for (let count = 2; count < required.length; count *= 2) {
    const since = required.at(-count)?.begin ?? 0
    const late = steps.filter(({ end }) => end >= since)
    const recent = relax(late, new Set(late.filter(({ begin }) => begin < since)))
    if (Search.findNonlinearizable(recent, anyValue, budget) === culprit)
      return shrink(recent, culprit, anyValue, budget)
  }
  return shrink(steps, culprit, [missing], budget)
}

/** Builds the anomaly for a step that cannot be linearized, given all operations on its register. */
const toAnomaly = (
  operations: ReadonlyArray<RegisterOperation>,
  steps: ReadonlyArray<RequestStep>,
  culprit: RequestStep
): Anomaly.Anomaly => {
  const { request, from: value } = culprit
  const counterexample = findCounterexample(steps, culprit).toSorted((a, b) => a.begin - b.begin)
  const requests = counterexample.map((step) => step.request)
  const anomaly = (why: string, ...others: ReadonlyArray<RegisterOperation>): Anomaly.Anomaly => {
    const found = `#${requests.indexOf(request) + 1} found the value ${value} in key ${canonical(request.request.key)}`
    return {
      name: "nonlinearizable",
      text: `${found}, ${why}`,
      requests: [...requests, ...others],
      value: foundBy(request)
    }
  }
  const writers = operations.filter((one) => one !== request && written(one) === value)
  if (requests.length > 1) {
    const [first] = counterexample
    const why =
      requests.length === 2 && first !== undefined && first.end < culprit.begin
        ? `though the key held ${first.to} after #1, and no other request explains the change`
        : "which the other requests here rule out"
    const last = writers.findLast(({ ending, invoked }) => ending !== "fail" && invoked < request.completed)
    return last === undefined || requests.includes(last)
      ? anomaly(why)
      : anomaly(`${why}; the last request to write it was #${requests.length + 1}`, last)
  }
  const failed = writers.find(({ ending, invoked }) => ending === "fail" && invoked < request.completed)
  if (failed !== undefined) return anomaly("though #2, which would have written it, failed", failed)
  const later = writers.find(({ invoked }) => invoked > request.completed)
  return later === undefined ? anomaly("which nobody had written") : anomaly("which #2 wrote only later", later)
}

/**
 * The first step that cannot be linearized; undefined if the steps are linearizable, and unknown if the budget runs
 * out.
 */
export const findCulprit = (steps: ReadonlyArray<RequestStep>): RequestStep | "unknown" | undefined =>
  Search.findsLinearization(steps, missing, { left: 20 * steps.length })
    ? undefined
    : Search.findNonlinearizable(steps, [missing], { left: maxBudget })

/**
 * Checks each key as a register that starts without a value: valid if all are linearizable; unknown if a search exceeds
 * its budget.
 */
export const check = (operations: ReadonlyArray<RegisterOperation>): Judgement => {
  const keys = Object.entries(Arr.groupBy(operations, ({ request }) => canonical(request.key)))
  const found = keys.map(([key, same]) => {
    const steps = same.flatMap(toSteps)
    const culprit = findCulprit(steps)
    const isUnknown = culprit === "unknown"
    return { key, isUnknown, anomalies: isUnknown || culprit === undefined ? [] : [toAnomaly(same, steps, culprit)] }
  })
  const anomalies = found.flatMap((one) => one.anomalies)
  const unknown = found.flatMap(({ isUnknown, key }) => (isUnknown ? [key] : []))
  const gaveUp = unknown.map(
    (key) => `the linearizability search gave up on key ${key}: its requests have too many possible orders`
  )
  const summary = Anomaly.summarize(anomalies, "safety")
  return Problems.derive({
    valid: anomalies.length > 0 ? false : unknown.length > 0 ? "unknown" : true,
    ...(anomalies.length === 0 && unknown.length > 0 && { unknown_reason: gaveUp[0] }),
    complete: true,
    figures: { keys: keys.length, anomalies: anomalies.length },
    ...summary,
    findings: [
      ...summary.findings,
      ...Finding.report("search-gave-up", gaveUp, (text) => ({ category: "inconclusive", text }))
    ]
  })
}
