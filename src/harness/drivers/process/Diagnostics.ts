/**
 * What explains a run of executables that went wrong: why a node failed, and the last lines of each log.
 */
import { print } from "../../../protocol/JsonText.ts"
import type { NodeId } from "../../../protocol/Message.ts"
import type { Failure, History } from "../../history/History.ts"
import * as Unanswered from "../../history/Unanswered.ts"
import type { Unready } from "../../world/World.ts"
import type { Control } from "../Driver.ts"
import * as LogTail from "./LogTail.ts"

/** How long a run goes on after the first failure, to collect others: what is wrong with one node is mostly wrong with all. */
const gracePeriodMs = 300

/** Many languages buffer what is printed to a pipe. That is the first thing that people stumble over. */
const flushAdvice = "a node has to end each message with a line feed, and to flush it"

/** What a node did instead of getting ready, as words that follow its name. Only the first gets advice, which mostly fits all. */
const explainUnready = ({ node, reply, request }: Unready, isFirst: boolean, history: History): string => {
  if (reply !== undefined) return `answered ${request} with ${print(reply)}`
  if (!isFirst) return `did not answer ${request}`
  const asked = history.transmissions.findLast(({ dest, type }) => dest === node && type === request)
  const instead = asked === undefined ? undefined : Unanswered.explainRequest(history, asked)
  const hasSpoken = history.transmissions.some(({ src }) => src === node)
  const remedy = hasSpoken ? `the answer is ${request}_ok` : flushAdvice
  return `did not answer ${request}; ${instead === undefined ? remedy : `it ${instead}`}`
}

/** Collects the failures and logs of nodes. The first failure aborts the run. */
export interface Diagnostics {
  /** Records why a node cannot go on, as words that follow its name. */
  readonly fail: (node: NodeId, text: string, hasExited: boolean) => void
  readonly onUnready: (unready: ReadonlyArray<Unready>, history: History) => void
  readonly log: (node: NodeId, bytes: Uint8Array) => void
  readonly collected: () => Pick<History, "failures" | "logs">
}

/** Makes the diagnostics of a run. */
export const make = (nodes: ReadonlyArray<NodeId>, { abort, hasBegun, time }: Control): Diagnostics => {
  const failures: Array<Failure> = []
  const tails = LogTail.make(nodes)
  const fail: Diagnostics["fail"] = (node, text, hasExited) => {
    if (failures.length === 0) time.after(gracePeriodMs, abort)
    failures.push({ node, at: time.now, text, hasRun: hasBegun() || !hasExited })
  }
  return {
    fail,
    onUnready: (unready, history) =>
      unready.forEach((one, index) => fail(one.node, explainUnready(one, index === 0, history), false)),
    log: tails.add,
    collected: () => ({ failures, logs: tails.all() })
  }
}
