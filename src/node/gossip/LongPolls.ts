/**
 * What all long polls share: how many may wait, for how long, and how many one step answers.
 */
import type { Env } from "../runtime/Component.ts"
import type { Header } from "../protocol/Wire.ts"

/** Long polls beyond this many are answered at once, so their clients fall back to polling. */
export const maxWaiting = 1024

/** A long poll ends this long before the node's deadline for replies, because its timer may be late. */
const replyMarginMs = 250

/** One step answers long polls until their answers have this many bytes. The others wait for the next ms. */
const maxAnswerBytesPerStep = 2 * 1024 * 1024

/** When a long poll that begins now ends, in ms of `Env.now`. */
export const deadlineOf = (request: Header, waitMs: number, env: Env): number =>
  Math.min(env.now + waitMs, (request.replyBy ?? Infinity) - replyMarginMs)

/** A long poll goes on waiting, or gets an answer of some size. */
export type Attempt<Poll, Answer> = { readonly waiting: Poll } | { readonly answer: Answer; readonly bytes: number }

/** Tries to answer each long poll until the step's budget is spent. At an infinite time, which is a shutdown, there is no limit. */
export const answerWithinBudget = <Poll extends { readonly notBeforeMs: number }, Answer>(
  polls: ReadonlyArray<Poll>,
  nowMs: number,
  attempt: (poll: Poll) => Attempt<Poll, Answer>
): readonly [waiting: ReadonlyArray<Poll>, answers: ReadonlyArray<Answer>] => {
  const waiting: Array<Poll> = []
  const answers: Array<Answer> = []
  let leftBytes = nowMs === Infinity ? Infinity : maxAnswerBytesPerStep
  for (const poll of polls) {
    const result = leftBytes > 0 ? attempt(poll) : { waiting: { ...poll, notBeforeMs: nowMs + 1 } }
    if ("waiting" in result) waiting.push(result.waiting)
    else {
      answers.push(result.answer)
      leftBytes -= result.bytes
    }
  }
  return [waiting, answers]
}
