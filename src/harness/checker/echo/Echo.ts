/**
 * The echo checker: every reply must equal its request.
 */
import { key, type Value } from "../../../node/protocol/Value.ts"
import * as Words from "../../../node/text/Words.ts"
import type { History, Operation } from "../../history/History.ts"
import * as Completeness from "../Completeness.ts"
import * as Finding from "../Finding.ts"
import * as Problems from "../Problems.ts"
import * as Unanswered from "../Unanswered.ts"
import type { Judgement } from "../Verdict.ts"

type EchoOperation = Operation<
  { readonly type: "echo"; readonly echo: Value },
  { readonly type: "echo_ok"; readonly echo: Value }
>

const formatWrong = ({ invoked, node, reason, reply, request }: EchoOperation): string =>
  `${node} was sent ${key(request.echo)} at ${Words.number(invoked)} ms and answered ` +
  (reply === undefined ? `with an error: ${reason}` : key(reply.echo))

/** Checks the history of an echo workload. A definite error counts as a wrong reply. */
export const check = (history: History<EchoOperation>): Judgement => {
  const { operations } = history
  const answered = operations.filter((operation) => operation.ending === "ok")
  const wrong = operations.filter(
    ({ ending, reply, request }) => ending === "fail" || (reply !== undefined && key(reply.echo) !== key(request.echo))
  )
  const result = Problems.derive({
    valid: wrong.length > 0 ? false : answered.length === 0 ? "unknown" : true,
    ...(wrong.length + answered.length === 0 && {
      unknown_reason: "no echo was answered, so there was nothing to check"
    }),
    complete: true,
    findings: Finding.reportByKind(
      wrong,
      ({ ending }) => (ending === "ok" ? "wrong-echo" : "refused-echo"),
      (one) => ({ category: "safety", text: formatWrong(one), operations: [one] })
    ),
    figures: { answered: answered.length, wrong: wrong.length }
  })
  return Completeness.add(
    result,
    Unanswered.find(history, ({ ending }) => ending === "fail")
  )
}
