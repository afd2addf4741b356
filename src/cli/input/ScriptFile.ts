/**
 * Reads the file of `--script`: a whole run as JSON, or actions to apply to a simulated run, one per line.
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

/** The lines of a file, which must not be blank. */
const readLines = Effect.fnUntraced(function* (path: string, limitBytes: number) {
  const fs = yield* FileSystem.FileSystem
  const bytes = yield* Effect.mapError(fs.readFile(path), () => refusal(path, "cannot be read"))
  if (bytes.length > limitBytes) return yield* refusal(path, `is longer than ${number(limitBytes)} bytes`)
  const utf8 = yield* Stream.runCollect(Encoding.toUtf8(Stream.succeed(bytes), (reason) => refusal(path, reason)))
  const lines: Array<string> = []
  for (const line of Lines.all(Buffer.concat(utf8))) {
    if (!Predicate.isString(line))
      return yield* refusal(path, `cannot be read: line ${lines.length + 1}: ${line.reason}`)
    lines.push(line)
  }
  if (lines.every((line) => line.trim() === "")) return yield* refusal(path, "is empty; was it written completely?")
  return lines
})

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
  const text = (yield* readLines(path, maxJsonBytes)).join("\n").trim()
  if (!text.startsWith("{")) return undefined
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

/** Reads the lines of a script. */
export const read = (path: string) => readLines(path, maxBytes)
