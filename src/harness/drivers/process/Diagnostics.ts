/**
 * Diagnostics for a failed run of executables: why each node failed, and the tail of its log.
 */
import { print } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { FailureCause } from "../../history/FailureCause.ts"
import type { Failure, History } from "../../history/History.ts"
import * as Unanswered from "../../history/Unanswered.ts"
import type { Unready } from "../../world/nodes/Setup.ts"
import type { Control } from "../Driver.ts"
import * as LogTail from "./LogTail.ts"

/** How long a run continues after the first failure, to collect more: a bug in one node is usually in all of them. */
const gracePeriodMs = 300

/** Many languages buffer stdout when it is a pipe. This is the most common beginner's mistake. */
const flushAdvice = "a node must end each message with a line feed, and flush stdout"

/**
 * Why a node failed setup, phrased to follow its name. Only the first node gets advice, which usually applies to all.
 */
const explainUnready = ({ node, reply, request }: Unready, isFirst: boolean, history: History): string => {
  if (reply !== undefined) {
    const rule = `; ${request}_ok may have no fields but type, in_reply_to and an integer msg_id`
    return `answered ${request} with ${print(reply)}${isFirst && reply["type"] === `${request}_ok` ? rule : ""}`
  }
  if (!isFirst) return `did not answer ${request}`
  const sentRequest = history.transmissions.findLast(({ dest, type }) => dest === node && type === request)
  const instead = sentRequest === undefined ? undefined : Unanswered.explainRequest(history, sentRequest)
  const hasSent = history.transmissions.some(({ src }) => src === node)
  const remedy = hasSent ? `the answer is ${request}_ok` : flushAdvice
  return `did not answer ${request}; ${instead === undefined ? remedy : `it ${instead}`}`
}

/** Collects the failures and logs of nodes. The first failure aborts the run. */
export interface Diagnostics {
  /** Records a fatal failure. `text` is phrased to follow the node's name. */
  readonly fail: (node: NodeId, text: string, cause: FailureCause) => void
  /** Records that a node cannot be run by this backend, which says nothing about whether it is right. */
  readonly cannotRun: (node: NodeId, text: string) => void
  readonly onUnready: (unready: ReadonlyArray<Unready>, history: History) => void
  readonly log: (node: NodeId, bytes: Uint8Array) => void
  readonly collected: () => Pick<History, "failures" | "logs" | "crashes" | "crashTimes">
}

/** Makes the diagnostics of a run. */
export const make = (nodes: ReadonlyArray<NodeId>, { abort, hasBegun, time }: Control): Diagnostics => {
  const failures: Array<Failure> = []
  const tails = LogTail.make(nodes)
  const fail: Diagnostics["fail"] = (node, text, cause) => {
    if (failures.length === 0) time.after(gracePeriodMs, abort)
    failures.push({
      node,
      at: time.now,
      text,
      cause,
      hasRun: hasBegun() || cause === "timeout" || cause === "protocol"
    })
  }
  return {
    fail,
    cannotRun: (node, text) => void failures.push({ node, at: time.now, text, hasRun: false, isUnsupported: true }),
    onUnready: (unready, history) =>
      unready.forEach((one, index) => {
        const text = explainUnready(one, index === 0, history)
        fail(
          one.node,
          one.isRestart ? `was restarted, and ${text}` : text,
          one.reply === undefined ? "timeout" : "protocol"
        )
      }),
    log: (node, bytes) => tails.add(node, bytes, time.now),
    collected: () => {
      const ended = failures.flatMap(({ cause, node }) => (cause === "exit" || cause === "signal" ? [node] : []))
      return { failures, logs: tails.all(), crashes: tails.crashes(ended), crashTimes: tails.crashTimes() }
    }
  }
}
