/**
 * The checker of `lin-kv`. Jepsen drops every failed operation, so a store that refuses every `cas` is linearizable for
 * it. But error 20 (key does not exist) and error 22 (precondition failed) say something about the register. A second
 * pass checks them as reads: error 20 reads a missing key, and error 22 reads any value but the expected one.
 */
import { ErrorCode } from "../../../node/protocol/Message.ts"
import { key as canonical } from "../../../node/protocol/Value.ts"
import type { History } from "../../history/History.ts"
import * as Completeness from "../Completeness.ts"
import * as Finding from "../Finding.ts"
import type { Judgement } from "../Judgement.ts"
import * as SharedState from "../SharedState.ts"
import * as Linearizability from "./Linearizability.ts"
import type { RegisterOperation, RequestStep } from "./Linearizability.ts"
import * as LostKeys from "./LostKeys.ts"

/** Converts error 20 or 22 to a read. */
const toErrorSteps = (request: RegisterOperation): ReadonlyArray<RequestStep> => {
  const read = (value: string, isNegated: boolean): ReadonlyArray<RequestStep> => [
    { request, from: value, to: value, begin: request.invoked, end: request.completed, isDefinite: true, isNegated }
  ]
  if (request.ending !== "fail") return []
  if (LostKeys.isRefusedAsMissing(request)) return read(Linearizability.missing, false)
  // The search does not tell null from a missing key, for which a node may answer with error 22.
  const isRefused = request.f === "cas" && request.errorCode === ErrorCode.preconditionFailed
  return isRefused && request.request.from !== null ? read(canonical(request.request.from), true) : []
}

/** An error that no linearization explains, and the operations that prove it, which include the error. */
interface WrongError {
  readonly error: RequestStep
  readonly proof: ReadonlyArray<RegisterOperation>
}

/** The operations are those of one key, and are linearizable without their errors. */
const findWrongError = (operations: ReadonlyArray<RegisterOperation>): ReadonlyArray<WrongError> => {
  const steps = operations.flatMap((one) => [...Linearizability.toSteps(one), ...toErrorSteps(one)])
  const isError = ({ request }: RequestStep): boolean => request.ending === "fail"
  const culprit = steps.some(isError) ? Linearizability.findCulprit(steps) : undefined
  if (culprit === undefined || culprit === "unknown") return []
  const counterexample = Linearizability.findCounterexample(steps, culprit)
  const error = counterexample.findLast(isError)
  const proof = counterexample.map(({ request }) => request).toSorted((a, b) => a.invoked - b.invoked)
  return error === undefined ? [] : [{ error, proof }]
}

const describe = ({ error: { from, isNegated, request }, proof }: WrongError): Finding.Occurrence => ({
  category: "safety",
  text:
    `#${proof.indexOf(request) + 1} got error ${isNegated === true ? "22 (precondition failed)" : "20 (key does not exist)"}, ` +
    `although the other requests here show that key ${canonical(request.request.key)} ` +
    `${isNegated === true ? `had the value ${from}` : "existed"} all the while`,
  operations: proof
})

const kindOf = ({ error }: WrongError): string => (error.isNegated === true ? "wrong-cas-error" : LostKeys.kind)

const nameOf = ({ request }: RegisterOperation, value: string): string =>
  `value ${value} of key ${canonical(request.key)}`

const findLeaks = SharedState.byName<RegisterOperation>(
  (one) => [Linearizability.written(one) ?? []].flat().map((value) => nameOf(one, value)),
  (one) =>
    one.f === "read" && one.ending === "ok" && one.reply.value !== null ? [nameOf(one, canonical(one.reply.value))] : []
)

/** Valid if every key is linearizable. Complete if a linearization also explains the errors, or the search gives up. */
export const check = (history: History<RegisterOperation>): Judgement => {
  const result = Linearizability.check(history.operations)
  const keys = [...Map.groupBy(history.operations, ({ request }) => canonical(request.key)).values()]
  const losses = keys.flatMap(LostKeys.findLoss)
  // A loss is the shortest proof of a wrong error 20, and needs no search.
  const wrongErrors = result.valid === true && losses.length === 0 ? keys.flatMap(findWrongError) : []
  return Completeness.add(result, [
    ...LostKeys.report(losses),
    ...Finding.reportByKind(wrongErrors, kindOf, describe),
    ...SharedState.find(history, findLeaks)
  ])
}
