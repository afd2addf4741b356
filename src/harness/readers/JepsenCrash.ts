/**
 * Finds in Maelstrom's `jepsen.log` why Maelstrom gave up a run: a node had crashed, or could not be started.
 *
 * Maelstrom notices a crash only when it stops the nodes. So a history does not show the crash, and the log does not
 * say when it happened. After a failure at `init` or `topology`, there is no history at all.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { NodeId } from "../../node/protocol/Message.ts"
import { oneLine } from "../../node/text/Untrusted.ts"
import * as JepsenLog from "./JepsenLog.ts"

/** A node whose process had ended by itself before Maelstrom stopped it. */
export interface Crash {
  readonly node: NodeId
  /** The exit status. It is 128 plus the number of the signal, if a signal ended the process. */
  readonly status: number
}

/**
 * The entry with which Jepsen gives up a test, and the beginning of the next line, which names the exception. The entry
 * must begin its line, because with `--log-stderr` the log also has whatever the nodes print.
 */
const testCrashed = /\n[^[\n]{0,100}\[[^\]\n]{0,100}\] jepsen\.core: Test crashed!\r?\n([^\n]{1000}|[^\n]*(?=\n))/

/** At least the length of a match of `testCrashed`. */
const overlapChars = 2000

/** The classes of an exception and of those that wrap it, which precede its message. */
const exceptionClasses = /^(?:[\w$]+\.[\w.$]+: )*/

/** The first line of the message with which the test crashed; undefined if it did not crash. */
export const findMessage = (logFile: string) =>
  Stream.concat(JepsenLog.read(logFile), Stream.succeed("\n")).pipe(
    // Each chunk gets the end of the text before it, because the entry may be split between two chunks.
    Stream.scan(
      () => "\n",
      (before, chunk) => before.slice(-overlapChars) + chunk
    ),
    Stream.map((text) => (text.includes("Test crashed!") ? testCrashed.exec(text)?.[1] : undefined)),
    Stream.filter((exception) => exception !== undefined),
    Stream.map((exception) => exception.replace(exceptionClasses, "").trim()),
    Stream.runHead,
    Effect.map(Option.getOrUndefined)
  )

/** The crash of a node that a message reports. Undefined for any other message, as when the analysis has failed. */
export const parse = (message: string): Crash | undefined => {
  const [, node, status] = /^Node (\S+) crashed with exit status (-?\d+)\./.exec(message) ?? []
  return node === undefined ? undefined : { node, status: Number(status) }
}

/** Names the node and its exit status, for a message. */
export const describe = ({ node, status }: Crash): string => `${oneLine(node)} crashed with exit status ${status}`

const initTimedOut = /^Expected node (\S+) to respond to an init message/
const cannotRun = /^Cannot run program "(.*?)"(?: \(in directory ".*"\))?: (?:error=\d+, )?(.*)/

/** Says why a run ended before it had a history, and where to look next. */
export const explain = (message: string): string => {
  const crash = parse(message)
  if (crash !== undefined)
    return `${describe(crash)}; see "Test crashed!" in its jepsen.log for that node's last output`
  const [, node] = initTimedOut.exec(message) ?? []
  if (node !== undefined) {
    const name = oneLine(node)
    return (
      `${name} did not answer init; a node must reply with init_ok and in_reply_to, end the line, and flush stdout; ` +
      `see its node-logs/${name}.log`
    )
  }
  const [, program, reason = ""] = cannotRun.exec(message) ?? []
  return program === undefined
    ? `Maelstrom stopped with "${oneLine(message)}"; see "Test crashed!" in its jepsen.log`
    : `Maelstrom could not run ${oneLine(program)} (${oneLine(reason)}); give --bin the path of an executable file`
}
