/** A test of the library runs a challenge on its own parts. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Challenge from "../../../src/harness/challenge/Challenge.ts"
import { parts as echo } from "../../../src/harness/programs/examples/echo.ts"
import { parts as registers } from "../../../src/harness/programs/examples/txn-rw-register.ts"
import { assertMentions } from "../../Mentions.ts"

it.effect("the nodes of one challenge pass it, and not another", () =>
  Effect.gen(function* () {
    const { passed, report } = yield* Challenge.run({ name: "1", parts: echo, seed: 7 })
    assert.deepStrictEqual([passed, report.workload, report.scenario.seed], [true, "echo", 7])
    assert.isFalse((yield* Challenge.run({ name: "1", parts: registers })).passed)
  })
)

it.effect("a name that is no single part of a challenge is refused", () =>
  Effect.map(Effect.flip(Challenge.run({ name: "3", parts: echo })), ({ message }) =>
    assertMentions(message, "3a", "not 3")
  )
)
