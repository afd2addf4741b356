/**
 * A file that says what is done by hand to a simulated run, a line for each deed.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as Lines from "../../protocol/Lines.ts"
import { number } from "../../text/Words.ts"
import * as Process from "../Process.ts"

/** The longest script, in bytes. It has to fit into the address of a page. */
const longest = 100_000

/** The lines of a script. */
export const read = Effect.fnUntraced(function* (path: string) {
  const fs = yield* FileSystem.FileSystem
  const refuse = (reason: string) => new Process.UsageError({ message: `--script: ${path} ${reason}` })
  const bytes = yield* Effect.mapError(fs.readFile(path), () => refuse("cannot be read"))
  if (bytes.length > longest) return yield* refuse(`is longer than ${number(longest)} bytes`)
  return yield* Effect.forEach(Lines.all(bytes), (line, place) =>
    Predicate.isString(line) ? Effect.succeed(line) : refuse(`cannot be read: line ${place + 1}: ${line.reason}`)
  )
})
