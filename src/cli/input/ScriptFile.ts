/**
 * Reads the file of `--script`: a whole run as JSON, or actions to apply to a simulated run, one per line.
 * Both kinds may have comments.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as Stream from "effect/Stream"
import * as Lines from "../../node/protocol/Lines.ts"
import { findFlaw } from "../../node/protocol/Literals.ts"
import { describeRepeatedKey } from "../../harness/readers/Invalid.ts"
import * as Encoding from "../../node/text/Encoding.ts"
import { number } from "../../node/text/Words.ts"
import * as Script from "../../harness/search/Script.ts"
import { validate } from "../../harness/search/Validation.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as Process from "../Process.ts"

/** A script must fit into the URL of the playground. */
const maxBytes = 100_000

/** The script of a run with a million requests is about this long. */
const maxJsonBytes = 200_000_000

const refusal = (path: string, reason: string) => Process.usage(`--script: ${path} ${reason}`)

/** A JSON string, in which no comment can begin, or a comment. Either may lack its end. */
const stringOrComment = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|(?:#|\/\/)[^\n]*|\/\*.*?(?:\*\/|$)/gs

/**
 * Replaces comments with spaces, so that errors keep their line and column. Returns undefined if a block comment has no
 * end, because that comment would silently remove the rest of the script.
 */
const blankComments = (text: string): string | undefined => {
  const parts: Array<string> = []
  let from = 0
  for (const { 0: token, index } of text.matchAll(stringOrComment)) {
    if (token.startsWith('"')) continue
    if (token.startsWith("/*") && !token.endsWith("*/")) return undefined
    parts.push(text.slice(from, index), token.replaceAll(/[^\n]/g, " "))
    from = index + token.length
  }
  return parts.join("") + text.slice(from)
}

/** The text of a file, without comments, and with line feeds as its line ends. It must not be blank. */
const readText = Effect.fnUntraced(function* (path: string, limitBytes: number) {
  const fs = yield* FileSystem.FileSystem
  const bytes = yield* Effect.mapError(fs.readFile(path), () => refusal(path, "cannot be read"))
  if (bytes.length > limitBytes) return yield* refusal(path, `is longer than ${number(limitBytes)} bytes`)
  const utf8 = yield* Stream.runCollect(Encoding.toUtf8(Stream.succeed(bytes), (reason) => refusal(path, reason)))
  // Latin-1 preserves every byte, so that `Lines` can still name the line that is not UTF-8.
  const withLineFeeds = Buffer.concat(utf8).toString("latin1").replaceAll(/\r\n?/g, "\n")
  const lines: Array<string> = []
  for (const line of Lines.all(Buffer.from(withLineFeeds, "latin1"))) {
    if (!Predicate.isString(line))
      return yield* refusal(path, `cannot be read: line ${lines.length + 1}: ${line.reason}`)
    lines.push(line)
  }
  if (lines.every((line) => line.trim() === "")) return yield* refusal(path, "is empty; was it written completely?")
  const text = blankComments(lines.join("\n"))
  if (text === undefined) return yield* refusal(path, "has a comment that begins with /* and never ends; add */")
  if (text.trim() === "") return yield* refusal(path, "has nothing but comments")
  return text
})

/** Whether a text is meant as JSON, even if a title or a Markdown fence precedes it. Actions begin with a time. */
const isJson = (text: string): boolean => /^[ \t]*[[{]/m.test(text) && !/^\s*\d/.test(text)

/** Describes what parsing has changed in a script: a repeated key, or a number that it has rounded. */
const findMisreading = (text: string): string | undefined =>
  describeRepeatedKey(text) ?? findFlaw(`{"body":${text}}`, {})

/** Reads and validates a JSON script of one of these workloads. Returns undefined if the file is not JSON. */
export const readJson = Effect.fnUntraced(function* <Name extends string>(
  path: string,
  workloads: ReadonlyArray<Name>
) {
  const fs = yield* FileSystem.FileSystem
  const refuse = (reason: string) => refusal(path, reason)
  const { size, type } = yield* Effect.mapError(fs.stat(path), () => refuse("cannot be read"))
  // A pipe can be read only once, so leave it unread: the caller may still read it as a script of actions.
  if (type !== "File") return undefined
  if (size > maxJsonBytes) return yield* refuse(`is longer than ${number(maxJsonBytes)} bytes`)
  const text = yield* readText(path, maxJsonBytes)
  if (!isJson(text)) return undefined
  const toUsageError = Effect.mapError(({ message }: { readonly message: string }) => refuse(`is invalid: ${message}`))
  const script = yield* toUsageError(Script.parse(text))
  const misreading = findMisreading(text)
  if (misreading !== undefined) return yield* refuse(`is invalid: ${misreading}`)
  const workload = workloads.find((name) => name === script.workload)
  if (workload === undefined) return yield* refuse(`is invalid: workload: must be one of ${workloads.join(", ")}`)
  const known = Workloads.names.find((name) => name === script.workload)
  if (known !== undefined) yield* toUsageError(Workloads.workloads[known]((make) => validate(script, make())))
  return { script, workload }
})

/** Reads the lines of a script of actions. It is called for the files that {@link readJson} has not taken. */
export const read = Effect.fnUntraced(function* (path: string) {
  const text = yield* readText(path, maxBytes)
  if (isJson(text)) return yield* refusal(path, "is a pipe, but a script in JSON must be a regular file; save it first")
  return text.split("\n").map((line) => line.trim())
})
