/**
 * What all long polls share: how many may wait, for how long, and how many one step answers.
 */
import type { Env } from "../runtime/parts/Component.ts"
import type { Header } from "../protocol/Wire.ts"

/** Long polls beyond this many are answered at once, so their clients fall back to polling. */
export const maxWaiting = 1024

/** A long poll ends this long before the node's deadline for replies, because its timer may be late. */
const replyMarginMs = 250

/** One step answers long polls until their answers have this many bytes. The others wait for the next tick. */
const maxAnswerBytesPerStep = 2 * 1024 * 1024

/** When a long poll that begins now ends, in ms of `Env.now`. */
export const deadlineOf = (request: Header, waitMs: number, env: Env): number =>
  Math.min(env.now + waitMs, (request.replyBy ?? Infinity) - replyMarginMs)

/** A long poll goes on waiting, or gets an answer of some size. */
export type Attempt<A, Answer> = { readonly waiting: A } | { readonly answer: Answer; readonly bytes: number }

interface Poll {
  /** When it is tried again, if a step has had no room for it. Otherwise minus infinity. */
  readonly notBeforeMs: number
}

/**
 * When the polls that have found no room go on; undefined if there are none. Until then no poll is answered, and then only by a tick. The
 * next tick waits until the answers of the last have left, so a slow disk or link holds back only one step's worth of them.
 */
export const resumeMs = (polls: ReadonlyArray<Poll>): number | undefined =>
  polls.findLast(({ notBeforeMs }) => notBeforeMs > -Infinity)?.notBeforeMs

/**
 * Tries to answer each long poll until the step's budget is spent. At an infinite time, which is a shutdown, the others are tried too, but
 * are told that there is no room for news.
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
