/**
 * Finds in Maelstrom's `jepsen.log` why Maelstrom gave up a run: a node had crashed, or could not be set up.
 *
 * Maelstrom notices a crash only when it stops the nodes. So a history does not show the crash, and the log does not
 * say when it happened. After a failure at `init` or `topology`, there is no history at all.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type { NodeId } from "../../node/protocol/Message.ts"
import { oneLine } from "../../node/text/Untrusted.ts"
import * as JepsenErrors from "./JepsenErrors.ts"
import * as JepsenLog from "./JepsenLog.ts"

/** A node whose process had ended by itself before Maelstrom stopped it. */
export interface Crash {
  readonly node: NodeId
  /** The exit status. It is 128 plus the number of the signal, if a signal ended the process. */
  readonly status: number
}

/** The first line on a node's stdout that Maelstrom rejected. It reads no further output of that node. */
interface Rejection {
  /** The exception, with its stack. */
  readonly exception: string
  /** Whether Maelstrom had already given up on the node, so that the line cannot be the cause. */
  readonly isLate: boolean
}

/** What a log says of the end of its run. */
export interface Ending {
  /** The exception with which the test crashed, with its stack; empty if it did not crash. */
  readonly exception: string
  readonly rejections: ReadonlyMap<NodeId, Rejection>
}

/** The title of an entry, and the classes of its exception and of those that wrap it, which precede the message. */
const beforeMessage = /^.*\n(?:[\w$]+\.[\w.$]+: )*/

const isTestCrash = ({ logger, text }: JepsenLog.Entry): boolean =>
  logger === "jepsen.core" && text.startsWith("Test crashed!\n")

/** Reads a log up to the entry with which Jepsen gives up the test. */
export const readEnding = Effect.fnUntraced(function* (logFile: string) {
  const rejections = new Map<NodeId, Rejection>()
  let isTearingDown = false
  let crash = ""
  const visit = (entry: JepsenLog.Entry): void => {
    const { logger, text, thread } = entry
    if (isTestCrash(entry)) crash = text.replace(beforeMessage, "")
    isTearingDown ||= logger === "maelstrom.db" && text.startsWith("Tearing down")
    if (logger !== "maelstrom.process" || !thread.endsWith(" stdout") || !text.startsWith("Error!\n")) return
    const exception = text.replace(beforeMessage, "")
    // Maelstrom says "No such node" only if it closes a client while it routes a message to that client.
    const isLate = isTearingDown || exception.startsWith("No such node in network")
    rejections.set(thread.slice(0, -" stdout".length), { exception, isLate })
  }
  yield* Stream.runForEachArray(Stream.takeUntil(JepsenLog.readEntries(logFile), isTestCrash), (entries) =>
    Effect.sync(() => entries.forEach(visit))
  )
  const ending: Ending = { exception: crash, rejections }
  return ending
})

/** The crash of a node that an exception reports. Undefined for any other, as when the analysis has failed. */
export const parse = (exception: string): Crash | undefined => {
  const [, node, status] = /^Node (\S+) crashed with exit status (-?\d+)\./.exec(exception) ?? []
  return node === undefined ? undefined : { node, status: Number(status) }
}

/** Names the node and its exit status, for a message. */
export const describe = ({ node, status }: Crash): string => `${oneLine(node)} crashed with exit status ${status}`

/** An exception without its stack. */
const messageOf = (exception: string): string =>
  exception
    .split(/\n\tat /, 1)
    .join("")
    .trim()

/** The parts of a rejection that only point to Maelstrom's source or manual. */
const boilerplate =
  /^Assert failed: |#maelstrom\.net\.message\.Message|\n(?:\(get queues |Did you mean to|See doc\/).*$/g

const describeRejection = (node: NodeId, { exception, isLate }: Rejection): string => {
  const reason = messageOf(exception).replaceAll(boilerplate, "").replaceAll(/\s+/g, " ").trim()
  const consequence = isLate ? " after the timeout" : ", and ignored all its further output"
  return `Maelstrom rejected a line of ${oneLine(node)}${consequence}: ${oneLine(reason)}`
}

/** A wrong `in_reply_to`, or a reply that is still in the node's buffer, leaves nothing in the log. */
const howToReply = (request: string): string =>
  `a node must reply with ${request}_ok and in_reply_to, end the line, and flush stdout`

const explainInitTimeout = (node: NodeId, rejection: Rejection | undefined): string => {
  const name = oneLine(node)
  if (rejection?.isLate === false) return `init timed out at ${name}; ${describeRejection(node, rejection)}`
  const advice = `${name} did not answer init within 10 s; ${howToReply("init")}; see its node-logs/${name}.log`
  return rejection === undefined ? advice : `${advice}; ${describeRejection(node, rejection)}`
}

/** The stack frames of the two setup requests. Only they tell which request an exception belongs to. */
const setupFrames = [
  ["topology", /\n\tat maelstrom\.workload\.broadcast\$\S*topology_BANG_/],
  ["init", /\n\tat maelstrom\.db\$\S*setup_BANG_/]
] as const

const initTimedOut = /^Expected node (\S+) to respond to an init message/
const cannotRun = /^Cannot run program "(.*?)"(?: \(in directory ".*"\))?: (?:error=\d+, )?(.*)/

/** Says with what exception the test crashed, and where to look next. */
const explainException = (exception: string): string => {
  // The log need not give a reason: the run may have been interrupted, or may still be going on.
  if (exception === "") return "see the end of its jepsen.log for how far the run got"
  const crash = parse(exception)
  if (crash !== undefined)
    return `${describe(crash)}; see "Test crashed!" in its jepsen.log for that node's last output`
  const [, program, why = ""] = cannotRun.exec(exception) ?? []
  if (program !== undefined)
    return `Maelstrom could not run ${oneLine(program)} (${oneLine(why)}); give --bin the path of an executable file`
  const [request] = setupFrames.find(([, frame]) => frame.test(exception)) ?? []
  const message = messageOf(exception)
  if (request !== undefined && message === "Client read timeout")
    return `the setup stopped at ${request}, which timed out; ${howToReply(request)}`
  const where = request === undefined ? "Maelstrom stopped" : `the setup stopped at ${request}`
  return `${where}: ${oneLine(JepsenErrors.parse(message).reason)}; see "Test crashed!" in its jepsen.log`
}

/** Says why a run ended before it had a history. */
export const explain = ({ exception, rejections }: Ending): string => {
  const [, timedOut] = initTimedOut.exec(exception) ?? []
  if (timedOut !== undefined) return explainInitTimeout(timedOut, rejections.get(timedOut))
  const crashed = parse(exception)?.node
  const first = [...rejections].find(([node, { isLate }]) => !isLate && node === (crashed ?? node))
  return explainException(exception) + (first === undefined ? "" : `; ${describeRejection(...first)}`)
}
