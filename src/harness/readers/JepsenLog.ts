/**
 * The text of Maelstrom's `jepsen.log`. With `--logging-json`, each line of that file is a JSON object. This module
 * converts such a line to an entry of the ordinary log, so that other modules need to know only one format.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import type * as PlatformError from "effect/PlatformError"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { cutMiddle } from "../../node/text/Untrusted.ts"

/** The name of the log in a run's folder. */
export const fileName = "jepsen.log"

const decodeEntry = Schema.decodeOption(
  Schema.fromJsonString(
    Schema.Struct({
      logger_name: Schema.optionalKey(Schema.String),
      thread_name: Schema.optionalKey(Schema.String),
      message: Schema.String,
      stack_trace: Schema.optionalKey(Schema.String)
    })
  )
)

/** Empty for a line that is no entry, such as the last line of a run that was killed while it wrote that line. */
const toPlainEntry = (line: string): string =>
  Option.match(decodeEntry(line), {
    onNone: () => "",
    onSome: ({ logger_name = "jepsen.core", message, stack_trace = "", thread_name = "" }) =>
      `[${thread_name}] ${logger_name}: ${message}\n${stack_trace}\n`
  })

/** Streams the text of a log, which can have hundreds of MB. `bytesToRead` limits how much of the file is read. */
export const read = (
  file: string,
  bytesToRead?: number
): Stream.Stream<string, PlatformError.PlatformError, FileSystem.FileSystem> =>
  Stream.unwrap(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const text = Stream.decodeText(fs.stream(file, { bytesToRead }))
      // An ordinary log begins with a date.
      const isJson = Option.exists(yield* Stream.runHead(text), (head) => /^\s*\{/.test(head))
      return isJson ? Stream.mapArray(Stream.splitLines(text), (lines) => [lines.map(toPlainEntry).join("")]) : text
    })
  )

/** An entry of Jepsen or Maelstrom. Its text may have several lines, such as those of an exception. */
export interface Entry {
  readonly thread: string
  readonly logger: string
  readonly text: string
}

/** An entry must begin its line, because with `--log-stderr` the log also quotes whatever the nodes print. */
const header = /^[^[\n]{0,100}\[([^\]\n]{0,100})\] ((?:jepsen|maelstrom)\.[\w.-]{1,100}): /
const beforeHeader = /\n(?=[^[\n]{0,100}\[[^\]\n]{0,100}\] (?:jepsen|maelstrom)\.[\w.-]{1,100}: )/

/** A longer entry loses its middle, so that the time to read a log stays linear. */
const maxEntryChars = 100_000

const toEntries = (raw: string): ReadonlyArray<Entry> => {
  const [start, thread = "", logger = ""] = header.exec(raw) ?? []
  return start === undefined ? [] : [{ thread, logger, text: raw.slice(start.length).replaceAll("\r\n", "\n") }]
}

/** Streams the entries of a log. */
export const readEntries = (file: string): Stream.Stream<Entry, PlatformError.PlatformError, FileSystem.FileSystem> =>
  Stream.mapAccum(
    read(file),
    () => "",
    (unfinished, chunk) => {
      const parts = (unfinished + chunk).split(beforeHeader)
      return [cutMiddle(parts.pop() ?? "", maxEntryChars), parts.flatMap(toEntries)]
    },
    { onHalt: toEntries }
  )
