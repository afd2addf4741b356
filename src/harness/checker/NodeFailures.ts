/**
 * Nodes that dropped out of a run: they failed and aborted it, or their output was no longer read. Also nodes that
 * Maelstrom might have stopped reading.
 */
import * as Arr from "effect/Array"
import type { Failure, History, Operation, Silence } from "../history/History.ts"
import { number } from "../../node/text/Words.ts"
import * as Finding from "./Finding.ts"
import * as MessageType from "../history/MessageType.ts"

/** Formats a node failure that aborted the run. */
const formatFailure = ({ at, node, text }: Failure): string => `${node} ${text} (at ${number(at)} ms)`

/**
 * Classifies a node failure. An overloaded machine can keep a process from starting or get it killed, so those failures
 * count as `availability`. Load cannot cause invalid output, so a protocol error counts as `safety`.
 */
const categoryOf = ({ cause, hasRun }: Failure): Finding.Category => {
  if (!hasRun || cause === "timeout" || cause === "signal") return "availability"
  if (cause === undefined) return "message-limit"
  return cause === "protocol" ? "safety" : "crash"
}

/** Whether a message storm has ended a run. In real time, such a run usually goes on to its final reads. */
export const isAbortedByStorm = ({ failures = [], storm }: History): boolean =>
  storm !== undefined && failures.some((failure) => categoryOf(failure) === "message-limit")

/**
 * The kind of finding for a node failure with this text. It uses only the first clause of the text. The rest is quoted
 * output or advice, which varies between nodes.
 */
export const kindOf = (text: string, nodes: History["nodes"]): string =>
  `node-failed: ${Finding.patternFor(nodes)(text.split(/[,:;(]/, 1)[0] ?? "").trim()}`

/** Reports the first node failure of each kind. */
export const findFailures = ({ failures = [], nodes }: History): ReadonlyArray<Finding.Finding> =>
  Finding.reportByKind(
    failures,
    ({ text }) => kindOf(text, nodes),
    (failure) => ({
      category: categoryOf(failure),
      text: formatFailure(failure),
      event: { node: failure.node, at: failure.at }
    }),
    1
  )

/** If a node wrote to a client that no longer existed: the request on which that client had given up. */
const abandonedRequest = (operations: History["operations"], { dest }: Silence): Operation | undefined =>
  operations.findLast(({ client, ending }) => client === dest && ending !== "ok")

/** Formats a message to an unknown destination or from an unknown source, after which its node was no longer read. */
const formatSilence = (operations: History["operations"], silence: Silence): string => {
  const { at, dest, line, node, src, type } = silence
  const unanswered = abandonedRequest(operations, silence)
  const whom =
    src !== undefined
      ? `as ${src}, which does not exist`
      : unanswered === undefined
        ? `to ${dest}, which does not exist`
        : `to ${dest}, who had left at ${number(unanswered.completed)} ms without an answer`
  const where = line === undefined ? "" : `, in line ${number(line)} of its output`
  const what = MessageType.describe(type)
  return `${node} wrote ${what} ${whom}, at ${number(at)} ms${where}; nothing that it wrote later was read`
}

/** Reports the first node whose output was no longer read. */
export const findSilences = ({ operations, silences = [] }: History): ReadonlyArray<Finding.Finding> =>
  Finding.report(
    "misaddressed",
    silences,
    (silence) => {
      const request = abandonedRequest(operations, silence)
      return {
        text: formatSilence(operations, silence),
        operations: request === undefined ? [] : [request],
        event: { node: silence.node, at: silence.at }
      }
    },
    1
  )

/** Reports the first node that answered one `init` twice. Under Maelstrom, such a node may drop out of the run. */
export const findSecondInitOk = ({ nodes, transmissions }: History): ReadonlyArray<Finding.Finding> => {
  // Each `init` comes from a client of its own, also after a restart.
  const replies = Arr.groupBy(
    transmissions.filter(({ dest, type }) => type === "init_ok" && !nodes.includes(dest)),
    ({ dest }) => dest
  )
  return Finding.report(
    "second-init-ok",
    Object.values(replies).flatMap((same) => same.slice(1, 2)),
    ({ by, dest, sent, src }) => ({
      text:
        `${by ?? src} sent a second init_ok to ${dest} at ${number(sent)} ms. Maelstrom may have closed that client, ` +
        "and then stops reading the node. Answer init once: Maelstrom's Go library answers it itself",
      event: { node: by ?? src, at: sent }
    }),
    1
  )
}
