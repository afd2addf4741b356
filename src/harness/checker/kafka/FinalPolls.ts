/**
 * Distinguishes lost messages from messages that the final polls did not reach.
 *
 * Jepsen calls every acknowledged message that no poll shows `unseen`, and so does the verdict. But a poll that timed
 * out says nothing about its node's data, so the finding is then about that poll.
 */
import { number, plural } from "../../../node/text/Words.ts"
import type { Operation } from "../../history/History.ts"
import type { Anomaly } from "../Anomaly.ts"
import { causeOf } from "../../history/OperationCause.ts"
import * as Failures from "../Failures.ts"
import * as Finding from "../Finding.ts"
import type { LogOperation, Poll } from "./LogOrder.ts"

/** An acknowledged message beyond the point that polls have reached. */
export interface Unreached {
  /** Names the message and its key. */
  readonly what: string
  readonly send: Operation
}

const durationMs = ({ completed, invoked }: Operation): number => completed - invoked

/** How far a poll advanced its client: the most messages of one key that it showed from the requested offset on. */
const progressOf = ({ reply, request }: Poll): number =>
  Object.entries(reply?.msgs ?? {}).reduce(
    (most, [key, shown]) => Math.max(most, shown.filter(([offset]) => offset >= (request.offsets?.[key] ?? 0)).length),
    0
  )

/**
 * The final poll that best shows why clients may not have come to the end: the first that did not succeed, or else the
 * slowest. Undefined if there was no final poll, or if some final poll returned nothing new, which shows that it
 * reached the end of the logs.
 */
export const findObstacle = (operations: ReadonlyArray<LogOperation>): Poll | undefined => {
  const polls = operations.filter((one) => one.f === "poll").filter(({ final }) => final)
  if (polls.some((poll) => poll.ending === "ok" && progressOf(poll) === 0)) return undefined
  return polls.find(({ ending }) => ending !== "ok") ?? polls.toSorted((a, b) => durationMs(b) - durationMs(a))[0]
}

/** Jepsen's anomaly `unseen` for a message that the final polls did not reach. */
export const toUnseen = ({ send, what }: Unreached): Anomaly => ({
  name: "unseen",
  category: "convergence",
  text: `#1 sent ${what}, and the final polls did not get as far as that`,
  requests: [send]
})

/**
 * Whether a client has spent more time between its final polls than in them. Maelstrom's clients poll only five times a
 * second, however fast the node answers.
 */
const hasMostlyWaited = (polls: ReadonlyArray<Operation>): boolean => {
  const spanMs = (polls.at(-1)?.completed ?? 0) - (polls[0]?.invoked ?? 0)
  return polls.reduce((busyMs, one) => busyMs + durationMs(one), 0) < spanMs / 2
}

/** How the final polls fell short, as a predicate, and what shows that. */
const explain = (poll: Poll, operations: ReadonlyArray<LogOperation>): readonly [what: string, why: string] => {
  if (poll.ending !== "ok") return ["failed", Failures.describe(poll)]
  const own = operations.filter(({ client, f, final }) => final && f === "poll" && client === poll.client)
  const shown = `showed at most ${plural(progressOf(poll), "message", "messages")} of a key`
  return hasMostlyWaited(own)
    ? ["were too few", `${poll.client} made ${number(own.length)} of them, and #1 at ${poll.node} ${shown}`]
    : ["were too slow", `#1, the slowest, took ${number(durationMs(poll))} ms at ${poll.node}, and ${shown}`]
}

/** Reports the final polls, if they have left messages unread. The finding counts the messages. */
export const report = (
  poll: Poll,
  unreached: ReadonlyArray<Unreached>,
  operations: ReadonlyArray<LogOperation>
): ReadonlyArray<Finding.Finding> => {
  const cause = poll.ending === "ok" ? "timeout" : causeOf(poll)
  const [shortfall, why] = explain(poll, operations)
  return Finding.report(
    `${Failures.finalReadFailed}: ${cause}`,
    unreached,
    ({ what }) => ({
      // These polls cannot be repeated. With this category, a search replays the run with a longer quiet period, in
      // case the nodes only had a backlog.
      category: "convergence",
      text: `the final polls ${shortfall} to reach ${what}: ${why}`,
      operations: [poll]
    }),
    1
  )
}
