/**
 * The hint that the node prints for a person who starts it in a terminal.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Sink from "effect/Sink"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as TestConsole from "effect/testing/TestConsole"
import { serve } from "../../src/cli/node/Node.ts"
import { assertMentions } from "../Mentions.ts"

/** What a node with empty input writes to stderr. */
const errorsOf = (stdinIsTerminal: boolean) =>
  Effect.gen(function* () {
    yield* serve({ profile: "default", settings: {}, peers: "all" })
    return (yield* TestConsole.errorLines).join("\n")
  }).pipe(
    Effect.provide(
      Stdio.layerTest({
        stdin: Stream.empty,
        stdout: () => Sink.drain,
        stdinIsTerminal: Effect.succeed(stdinIsTerminal)
      })
    )
  )

describe("the greeting", () => {
  it.effect("on a terminal, the greeting explains the input and gives a first message", () =>
    Effect.map(errorsOf(true), (errors) => {
      assertMentions(errors, "standard input", "JSON")
      assert.match(errors, /^\{.*"type":"init".*\}$/m)
      assert.include(errors, "--help")
    })
  )

  it.effect("the greeting is not printed if stdin is not a terminal", () =>
    Effect.map(errorsOf(false), (errors) => assert.notInclude(errors, "--help"))
  )
})
