/**
 * Reads the file of `--script`: actions to apply to a simulated run, one per line.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as Lines from "../../protocol/Lines.ts"
import { number } from "../../text/Words.ts"
import * as Process from "../Process.ts"

/** A script must fit into the URL of the playground. */
const maxBytes = 100_000

/** Reads the lines of a script. */
export const read = Effect.fnUntraced(function* (path: string) {
  const fs = yield* FileSystem.FileSystem
  const refuse = (reason: string) => new Process.UsageError({ message: `--script: ${path} ${reason}` })
  const bytes = yield* Effect.mapError(fs.readFile(path), () => refuse("cannot be read"))
  if (bytes.length > maxBytes) return yield* refuse(`is longer than ${number(maxBytes)} bytes`)
  return yield* Effect.forEach(Lines.all(bytes), (line, index) =>
    Predicate.isString(line) ? Effect.succeed(line) : refuse(`cannot be read: line ${index + 1}: ${line.reason}`)
  )
})
