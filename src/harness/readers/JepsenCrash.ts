/**
 * Finds the crash of a node in Maelstrom's `jepsen.log`. Maelstrom notices a crash only when it stops the nodes. So a
 * history does not show the crash, and the log does not say when it happened. After a crash at `init` or `topology`,
 * there is no history at all.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { NodeId } from "../../node/protocol/Message.ts"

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

const nodeCrashed = /^(?:[\w.$]+: )*Node (\S+) crashed with exit status (-?\d+)\./

/** The exception with which the test crashed. It reads the log in chunks, because a log can have hundreds of MB. */
const findException = <E>(log: Stream.Stream<string, E>) =>
  Stream.concat(log, Stream.succeed("\n")).pipe(
    // Each chunk gets the end of the text before it, because the entry may be split between two chunks.
    Stream.scan(
      () => "\n",
      (before, chunk) => before.slice(-overlapChars) + chunk
    ),
    Stream.map((text) => (text.includes("Test crashed!") ? testCrashed.exec(text)?.[1] : undefined)),
    Stream.filter((exception) => exception !== undefined),
    Stream.runHead
  )

/** The crash that made Maelstrom fail its run. Undefined if the run ended in any other way. */
export const find = Effect.fnUntraced(function* (logFile: string) {
  const fs = yield* FileSystem.FileSystem
  const exception = yield* findException(Stream.decodeText(fs.stream(logFile)))
  const [, node, status] = nodeCrashed.exec(Option.getOrElse(exception, () => "")) ?? []
  const crash: Crash | undefined = node === undefined ? undefined : { node, status: Number(status) }
  return crash
})

/** Names the node and its exit status, for a message. */
export const describe = ({ node, status }: Crash): string => `${node} crashed with exit status ${status}`
