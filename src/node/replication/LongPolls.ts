/**
 * The limits that the long polls of the set and of the map share: how many polls may wait, for how long, and how many
 * bytes of answers one step may produce.
 */
import type { Env } from "../runtime/parts/Component.ts"
import type { Header } from "../protocol/Wire.ts"

/** If this many long polls are waiting, further ones are answered at once, so their clients fall back to polling. */
export const maxWaiting = 1024

/** A long poll ends this long before its request's deadline (`replyBy`), because the poll's timer may fire late. */
const replyMarginMs = 250

/**
 * The budget of one step: it answers long polls until the answers have this many bytes. The remaining polls are
 * deferred to the next tick.
 */
const maxAnswerBytesPerStep = 2 * 1024 * 1024

/** When a long poll that begins now ends, in ms of `Env.now`. */
export const deadlineOf = (request: Header, waitMs: number, env: Env): number =>
  Math.min(env.now + waitMs, (request.replyBy ?? Infinity) - replyMarginMs)

/** The result of trying to answer a long poll: either it goes on waiting, or it gets an answer of `bytes` bytes. */
export type Attempt<A, Answer> = { readonly waiting: A } | { readonly answer: Answer; readonly bytes: number }

interface Poll {
  /** When to try the poll again, if it was deferred because a step had spent its budget. Otherwise −∞. */
  readonly notBeforeMs: number
}

/**
 * When to resume the polls that were deferred because a step had spent its budget; undefined if there are none.
 *
 * While polls are deferred, only a tick at this time or later answers any poll. The node runs that tick only after the
 * previous tick's answers have been sent. So with a slow disk or connection, only one step's answers pile up in memory.
 */
export const resumeMs = (polls: ReadonlyArray<Poll>): number | undefined =>
  polls.findLast(({ notBeforeMs }) => notBeforeMs > -Infinity)?.notBeforeMs

/**
 * Tries to answer each long poll until the step's budget is spent, and defers the remaining polls.
 *
 * At a shutdown, `nowMs` is infinite and no later step will come. The remaining polls are then tried too, but with
 * `hasRoom` false, which tells `attempt` to answer without any new data.
 */
export const answerWithinBudget = <A extends Poll, Answer>(
  polls: ReadonlyArray<A>,
  nowMs: number,
  attempt: (poll: A, hasRoom: boolean) => Attempt<A, Answer>
): readonly [waiting: ReadonlyArray<A>, answers: ReadonlyArray<Answer>] => {
  const waiting: Array<A> = []
  const answers: Array<Answer> = []
  let leftBytes = maxAnswerBytesPerStep
  for (const poll of polls) {
    const result =
      leftBytes > 0 || nowMs === Infinity
        ? attempt(poll.notBeforeMs === -Infinity ? poll : { ...poll, notBeforeMs: -Infinity }, leftBytes > 0)
        : { waiting: { ...poll, notBeforeMs: nowMs + 1 } }
    if ("waiting" in result) waiting.push(result.waiting)
    else {
      answers.push(result.answer)
      leftBytes -= result.bytes
    }
  }
  return [waiting, answers]
}
