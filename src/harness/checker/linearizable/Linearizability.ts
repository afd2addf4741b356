/**
 * The judge of registers: whether the requests have an order that explains every reply and keeps to time. Where there is none, it
 * finds the few requests that exclude one.
 */
import * as Arr from "effect/Array"
import type { Operation } from "../../history/History.ts"
import { key as identity, type Value } from "../../../protocol/Value.ts"
import * as Words from "../../../text/Words.ts"
import * as Anomaly from "../Anomaly.ts"
import * as Search from "./Search.ts"
import type { Judgement } from "../Verdict.ts"

/** A request to a register with this key. */
export type RegisterOperation =
  | Operation<{ readonly type: "read"; readonly key: Value }, { readonly type: "read_ok"; readonly value: Value }>
  | Operation<{ readonly type: "write"; readonly key: Value; readonly value: Value }>
  | Operation<{ readonly type: "cas"; readonly key: Value; readonly from: Value; readonly to: Value }>

/** What a request does to a register. */
interface Step extends Search.Step {
  readonly request: RegisterOperation
}

/** The value of a register that nobody has written. */
const missing = identity(null)

/** Requests that were refused tell nothing, and neither do reads that found nothing: Jepsen does not hold them against a node. */
const stepsOf = (request: RegisterOperation): ReadonlyArray<Step> => {
  const { completed, ending, invoked } = request
  const step = (from: Value | undefined, to: Value): ReadonlyArray<Step> => [
    {
      request,
      from: from === undefined ? undefined : identity(from),
      to: identity(to),
      begin: invoked,
      end: ending === "ok" ? completed : Infinity,
      isSure: ending === "ok"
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

/** The value that a request writes if it succeeds. */
const written = ({ request }: RegisterOperation): string | undefined =>
  request.type === "read" ? undefined : identity(request.type === "write" ? request.value : request.to)

/** The steps, but these may as well not have had their effect. */
const relax = (steps: ReadonlyArray<Step>, free: ReadonlySet<Step>): ReadonlyArray<Step> =>
  steps.flatMap((step) => {
    if (!free.has(step)) return [step]
    return Search.isRead(step) ? [] : [{ ...step, isSure: false }]
  })

/** How much is tried for one key. That takes some seconds. Beyond it, nobody can tell. */
const most = 5_000_000

/** The few steps that contradict each other, whatever the others did. */
const shrink = (
  all: ReadonlyArray<Step>,
  culprit: Step,
  values: ReadonlyArray<string>,
  effort: Search.Effort
): ReadonlyArray<Step> => {
  let steps = all
  const certain = () => steps.filter((step) => step !== culprit && step.isSure)
  for (let size = certain().length; size >= 1; size = Math.floor(size / 2)) {
    const left = certain()
    for (let from = 0; from < left.length && effort.left >= 0; from += size) {
      const fewer = relax(steps, new Set(left.slice(from, from + size)))
      if (Search.contradiction(fewer, values, effort) === culprit) steps = fewer
    }
  }
  return [...certain(), culprit]
}

/** The steps that prove that a step cannot have had its effect in time. */
const proof = (all: ReadonlyArray<Step>, culprit: Step): ReadonlyArray<Step> => {
  const steps = all.filter(({ begin }) => begin <= culprit.end)
  const anyValue = ["", ...new Set(steps.flatMap(({ from }) => from ?? []))]
  const certain = steps.filter(({ isSure }) => isSure)
  const effort = { left: most }
  // Mostly the last few requests suffice, whatever had happened before.
  for (let count = 2; count < certain.length; count *= 2) {
    const since = certain.at(-count)?.begin ?? 0
    const late = steps.filter(({ end }) => end >= since)
    const recent = relax(late, new Set(late.filter(({ begin }) => begin < since)))
    if (Search.contradiction(recent, anyValue, effort) === culprit) return shrink(recent, culprit, anyValue, effort)
  }
  return shrink(steps, culprit, [missing], effort)
}

/** What is wrong with a register, given all requests to it. */
const wrong = (
  operations: ReadonlyArray<RegisterOperation>,
  steps: ReadonlyArray<Step>,
  culprit: Step
): Anomaly.Anomaly => {
  const { request, from: value } = culprit
  const requests = proof(steps, culprit)
    .toSorted((a, b) => a.begin - b.begin)
    .map((step) => step.request)
  const tell = (why: string, ...others: ReadonlyArray<RegisterOperation>): Anomaly.Anomaly => {
    const found = `#${requests.indexOf(request) + 1} found the value ${value} in key ${identity(request.request.key)}`
    return { name: "nonlinearizable", text: `${found}, ${why}`, requests: [...requests, ...others] }
  }
  const writers = operations.filter((one) => one !== request && written(one) === value)
  if (requests.length > 1) {
    const why = "which the others here exclude"
    const last = writers.findLast(({ ending, invoked }) => ending !== "fail" && invoked < request.completed)
    return last === undefined || requests.includes(last)
      ? tell(why)
      : tell(`${why}; the last request to write it was #${requests.length + 1}`, last)
  }
  const refused = writers.find(({ ending, invoked }) => ending === "fail" && invoked < request.completed)
  if (refused !== undefined) return tell("though #2, which would have written it, was refused", refused)
  const later = writers.find(({ invoked }) => invoked > request.completed)
  return later === undefined ? tell("which nobody had written") : tell("which #2 wrote only later", later)
}

/** The first step that excludes an order; undefined if there is one, and unknown if there are too many to try. */
const contradiction = (steps: ReadonlyArray<Step>): Step | "unknown" | undefined =>
  Search.exists(steps, missing, { left: 20 * steps.length })
    ? undefined
    : Search.contradiction(steps, [missing], { left: most })

/**
 * Judges registers: valid if each key alone is linearizable and begins without a value; unknown if there are too many orders to try.
 */
export const judge = (operations: ReadonlyArray<RegisterOperation>): Judgement => {
  const keys = Object.entries(Arr.groupBy(operations, ({ request }) => identity(request.key)))
  const found = keys.map(([key, same]) => {
    const steps = same.flatMap(stepsOf)
    const culprit = contradiction(steps)
    const isUnknown = culprit === "unknown"
    return { key, isUnknown, anomalies: isUnknown || culprit === undefined ? [] : [wrong(same, steps, culprit)] }
  })
  const anomalies = found.flatMap((one) => one.anomalies)
  const unknown = found.flatMap(({ isUnknown, key }) => (isUnknown ? [key] : []))
  const told = Anomaly.report(anomalies)
  return {
    valid: anomalies.length > 0 ? false : unknown.length > 0 ? "unknown" : true,
    complete: true,
    figures: { keys: keys.length, anomalies: anomalies.length },
    ...told,
    problems: [
      ...told.problems,
      ...Words.truncateLines(
        unknown.map((key) => `there are too many orders in which requests to key ${key} can have happened`),
        "keys with too many orders"
      )
    ]
  }
}
