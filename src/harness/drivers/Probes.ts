/**
 * Checks liveness at the end of a run: every node is asked each type of request, again and again, until it answers.
 *
 * These requests are called probes, and the workload's checker does not see them. They are sent after the final reads,
 * because a probe that writes could repair what the faults had broken, and so hide a bug from those reads.
 */
import * as Arr from "effect/Array"
import type * as Random from "effect/Random"
import { ErrorCode, type NodeId } from "../../node/protocol/Message.ts"
import type { RawBody } from "../../node/protocol/Wire.ts"
import * as ExpectedErrors from "../checker/ExpectedErrors.ts"
import { isRequest } from "../checker/Failures.ts"
import { betweenServers, type History, type Operation } from "../history/History.ts"
import { causeOf, isTimedOut } from "../history/OperationCause.ts"
import type { Asked, Workload } from "../workload/Workload.ts"
import type { AskedWithin } from "../world/clients/Clients.ts"
import type { Time } from "../world/time/Time.ts"
import * as Conclusion from "../world/clients/Conclusion.ts"

/** A request that a node must answer. */
export interface Probe<Op extends Operation> {
  readonly node: NodeId
  readonly type: string
  /** The request of the next attempt. */
  readonly draw: () => Asked<Op>
}

/** How many requests to generate so that every common type of request is likely to be among them. */
const minDraws = 50

/** Whether an operation shows that its node works: it got a reply of the right form, or an expected error. */
const showsAnswer = (policy: ExpectedErrors.Policy, operation: Operation): boolean =>
  operation.ending === "ok" || ExpectedErrors.isExpected(policy, operation)

/** Whether one of these nodes gave no answer to its last request of some type. */
export const isAnyUnanswered = (
  policy: ExpectedErrors.Policy,
  operations: ReadonlyArray<Operation>,
  nodes: ReadonlyArray<NodeId>
): boolean => {
  const asked = new Set(nodes)
  const requests = operations.filter((one) => asked.has(one.node) && isRequest(one))
  const last = new Map(requests.map((one) => [`${one.f} ${one.node}`, one]))
  return last.values().some((one) => !showsAnswer(policy, one))
}

/**
 * Chooses the probes. Each node gets a new request of each type. It also gets the last request of each type that it
 * left unanswered, in case only one key is stuck.
 *
 * A stuck node may still answer at once for a value that it already knows. So each attempt generates a fresh request,
 * and the generator is first advanced past the values that the workload has used.
 */
export const choose = <Op extends Operation>(
  workload: Workload<Op>,
  operations: ReadonlyArray<Op>,
  nodes: ReadonlyArray<NodeId>,
  random: Random.Random
): ReadonlyArray<Probe<Op>> => {
  const source = workload.requests(random)
  const drawn = Array.from({ length: minDraws + 2 * operations.length }, () => source.next().value)
  const lastOfType = new Map(drawn.filter(({ leaves }) => leaves !== true).map((asked) => [asked.body.type, asked]))
  const drawLike = (last: Asked<Op>): Asked<Op> => {
    for (let left = minDraws; left > 0; left--) {
      const asked = source.next().value
      if (asked.body.type === last.body.type && asked.leaves !== true) return asked
    }
    return last
  }
  const unanswered = new Map(
    operations.filter((one) => isTimedOut(one) && nodes.includes(one.node)).map((one) => [`${one.f} ${one.node}`, one])
  )
  return [
    ...nodes.flatMap((node) => [...lastOfType].map(([type, last]) => ({ node, type, draw: () => drawLike(last) }))),
    ...[...unanswered.values()].flatMap(({ node, request }) => {
      const asked = workload.ask?.(request)
      return asked === undefined || asked.leaves === true ? [] : [{ node, type: asked.body.type, draw: () => asked }]
    })
  ]
}

/** One attempt at a probe, and its reply. */
interface Attempt<Op extends Operation> {
  readonly probe: Probe<Op>
  readonly asked: Asked<Op>
  readonly operation: Op
  readonly reply: RawBody | undefined
}

const isAnswered = <Op extends Operation>(policy: ExpectedErrors.Policy, { operation, reply }: Attempt<Op>): boolean =>
  reply?.["type"] === "error"
    ? ExpectedErrors.isExpected(policy, operation)
    : reply !== undefined && causeOf(operation) !== "malformed-reply"

const isRefused = <Op extends Operation>({ reply }: Attempt<Op>): boolean =>
  reply?.["code"] === ErrorCode.temporarilyUnavailable

/**
 * The timeout of the first attempts. It doubles after a timeout, but only once a late reply has shown that a node is
 * slow. A node that drops some replies instead, for example at its reply deadline, needs many attempts.
 */
export const firstTimeoutMs = 1000

/** The least time from one round of attempts to the next. */
export const roundMs = 1000

/** What the probes need of their run. */
export interface Options<Op extends Operation> {
  readonly workload: Workload<Op>
  readonly time: Time
  readonly ask: (node: NodeId, asked: AskedWithin<Op>) => void
  /** How long to keep retrying while the nodes make no progress. */
  readonly timeoutMs: number
  /**
   * When a node last answered a request that had timed out. It is then working off a backlog, which is progress too.
   */
  readonly lastLateReplyAt: () => number
  /** Whether an attempt has got a late reply. */
  readonly isSlow: () => boolean
  /** The reply that the client of an attempt got after its timeout, if any. */
  readonly lateReplyTo: (client: NodeId) => RawBody | undefined
  /** Called after each round of attempts, with the result so far. */
  readonly onRound: (result: Result) => void
}

/** The result of the probes. */
export interface Result {
  readonly answeredCount: number
  /** The last attempts of the probes that were never answered. */
  readonly hanging: ReadonlyArray<Operation>
}

/** Repeats the probes until all are answered, or the nodes make no progress. */
export const run = <Op extends Operation>(
  probes: ReadonlyArray<Probe<Op>>,
  { ask, isSlow, lastLateReplyAt, lateReplyTo, onRound, time, timeoutMs, workload }: Options<Op>,
  done: () => void
): void => {
  const answered = new Set<Probe<Op>>()
  /**
   * The probes whose latest attempt was answered. A probe is removed again if its node stops answering, as a former
   * leader does.
   */
  const served = new Set<Probe<Op>>()
  const expired: Array<Attempt<Op>> = []
  let progressAt = time.now
  const remainingMs = () => Math.max(progressAt, lastLateReplyAt()) + timeoutMs - time.now

  const note = (attempt: Attempt<Op>): void => {
    const { probe } = attempt
    if (!isAnswered(workload, attempt)) return void served.delete(probe)
    if (!answered.has(probe)) progressAt = time.now
    answered.add(probe)
    served.add(probe)
  }

  /** If an attempt has timed out, completes it with the newest late reply to any attempt at the same probe. */
  const withLateReply = (attempt: Attempt<Op>): Attempt<Op> => {
    const { asked, operation, probe } = attempt
    if (attempt.reply !== undefined) return attempt
    const replies = expired.map((one) => (one.probe === probe ? lateReplyTo(one.operation.client) : undefined))
    const reply = replies.findLast((one) => one !== undefined)
    if (reply === undefined) return attempt
    const { client, completed, final, invoked, node } = operation
    return {
      probe,
      asked,
      reply,
      operation: Conclusion.conclude(asked, { client, completed, final, invoked, node }, reply)
    }
  }

  /**
   * Whether a "temporarily unavailable" error is acceptable. Followers may refuse requests that only their leader
   * serves, so the error is accepted if exactly one node answers that type of request.
   */
  const isLeftToLeader = (attempt: Attempt<Op>): boolean =>
    isRefused(attempt) &&
    workload.mustSucceed !== true &&
    Arr.dedupe([...served].flatMap(({ node, type }) => (type === attempt.operation.f ? [node] : []))).length === 1

  const attemptAll = (
    open: ReadonlyArray<Probe<Op>>,
    refusedRequestTypes: ReadonlyArray<string>,
    attemptMs: number
  ): void => {
    // The leader may have changed, so a type of request that was refused goes to all nodes again.
    const round = probes.filter((probe) => open.includes(probe) || refusedRequestTypes.includes(probe.type))
    const startedAt = time.now
    const attempts: Array<Attempt<Op>> = []
    const endRound = () => {
      expired.push(...attempts.filter(({ reply }) => reply === undefined))
      const settled = attempts.map(withLateReply)
      settled.forEach(note)
      const failed = settled.filter(
        (one) => open.includes(one.probe) && !isAnswered(workload, one) && !isLeftToLeader(one)
      )
      onRound({ answeredCount: answered.size, hanging: failed.map(({ operation }) => operation) })
      if (failed.length === 0 || remainingMs() <= 0) return done()
      const nextMs = isSlow() && attempts.some(({ reply }) => reply === undefined) ? 2 * attemptMs : attemptMs
      const again = failed.map(({ probe }) => probe)
      const refused = failed.filter(isRefused).map(({ probe }) => probe.type)
      time.at(startedAt + roundMs, () =>
        attemptAll(again, refused, Math.max(firstTimeoutMs, Math.min(nextMs, remainingMs())))
      )
    }
    for (const probe of round) {
      const asked = probe.draw()
      const conclude: Asked<Op>["conclude"] = (circumstances, reply) => {
        const attempt = { probe, asked, reply, operation: Conclusion.conclude(asked, circumstances, reply) }
        note(attempt)
        if (attempts.push(attempt) === round.length) time.after(0, endRound)
        return attempt.operation
      }
      ask(probe.node, { body: asked.body, conclude, timeoutMs: attemptMs, acceptsLateReply: true })
    }
  }
  if (probes.length === 0) done()
  else attemptAll(probes, [], firstTimeoutMs)
}

/**
 * Whether unanswered probes should be reported as a stuck cluster. They should if the cluster has answered any request,
 * or if a message between servers was dropped. Otherwise the program may simply not support this cluster size, like
 * many Raft implementations on a single node.
 */
export const showsStuck = (policy: ExpectedErrors.Policy, history: History, { answeredCount }: Result): boolean => {
  const isBetweenServers = betweenServers(history)
  return (
    answeredCount > 0 ||
    history.operations.some(({ ending }) => ending === "ok") ||
    history.transmissions.some((one) => one.fate._tag === "Dropped" && isBetweenServers(one)) ||
    ExpectedErrors.find(ExpectedErrors.withPolicy(history, policy)).size > 0
  )
}
