/**
 * The formats of the log.
 */
import { assert, it } from "@effect/vitest"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Logging from "../../src/cli/Logging.ts"

it.effect.each(Logging.formats)("no control character of a peer's name reaches the log as %s", (format) =>
  Effect.gen(function* () {
    const name = "m\u001B[2J\u009B2J\u007F\u202E1"
    let line = ""
    yield* Effect.logInfo(name).pipe(
      Effect.provide(Logging.layer(format)),
      Effect.provideService(Console.Console, { ...globalThis.console, error: (text: string) => void (line += text) })
    )
    assert.match(line, /^[ -~]+$/)
    if (format === "json") assert.strictEqual(JSON.parse(line).message, name)
  })
)
