/**
 * One value as a command gets it: in an argument, or as all of standard input.
 */
import * as Effect from "effect/Effect"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Words from "../../node/text/Words.ts"
import { forNodes } from "../../service/client/RequestJson.ts"
import * as Process from "../Process.ts"

/** Quotes a string as JSON, and that for the shell. */
const quoted = (text: string): string => `'${JSON.stringify(text).replaceAll("'", `'\\''`)}'`

/** Parses an argument as a JSON value. */
export const parseArgument = (text: string): Effect.Effect<Value, Process.UsageError> =>
  Effect.fromResult(
    readValue(
      forNodes(text),
      "VALUE",
      `VALUE: must be JSON, quoted for the shell; a text is written as ${quoted(text)}`
    )
  ).pipe(Effect.mapError((message) => new Process.UsageError({ message })))

/** The upper limit of NATS's `max_payload`. */
const maxInputBytes = 64 * 1024 * 1024

const invalidInput = (reason: string) => new Process.UsageError({ message: `standard input: ${reason}` })

/** The value on standard input, which may span lines. */
export const readInput = Effect.gen(function* () {
  const { stdin } = yield* Stdio.Stdio
  let size = 0
  const chunks = yield* stdin.pipe(
    Stream.mapError(({ message }) => new Process.Failed({ message: `standard input cannot be read (${message})` })),
    Stream.takeWhile(({ length }) => (size += length) <= maxInputBytes),
    Stream.runCollect
  )
  if (size > maxInputBytes) return yield* invalidInput(`is longer than ${Words.number(maxInputBytes)} bytes`)
  const text = yield* Effect.try({
    try: () => new TextDecoder("utf-8", { fatal: true }).decode(Buffer.concat(chunks)),
    catch: () => invalidInput("is not UTF-8")
  })
  return yield* Effect.mapError(
    Effect.fromResult(readValue(forNodes(text), "VALUE", "must be one JSON value")),
    invalidInput
  )
})
