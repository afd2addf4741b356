/**
 * The progress line.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Sink from "effect/Sink"
import * as Stdio from "effect/Stdio"
import * as TestClock from "effect/testing/TestClock"
import * as TestConsole from "effect/testing/TestConsole"
import * as Progress from "../../../src/cli/runs/Progress.ts"
import { assertMentions } from "../../Mentions.ts"

const times = { time_limit: 20_000, quiet: 10_000 }

describe("the progress line", () => {
  it("the progress line shows virtual time, messages, the percentage done and the time left", () => {
    const state: Progress.State = { done: 0, active: new Map([[0, { at: 10_000, messages: 12_345 }]]) }
    assertMentions(
      Progress.formatLine(state, 1, () => times, 38_000),
      "10.0",
      "30.0 s",
      "12,345",
      "38 %",
      "62 s"
    )
  })

  it("the progress line shows the earliest unfinished run, and the percentage of all runs", () => {
    const state: Progress.State = {
      done: 2,
      active: new Map([
        [3, { at: 30_000, messages: 9 }],
        [2, { at: 0, messages: 5 }]
      ])
    }
    assertMentions(
      Progress.formatLine(state, 4, () => times, 3_600_000),
      "3 of 4",
      "0.0",
      "30.0 s",
      "5",
      "71 %",
      "25 min"
    )
  })

  it("the progress line of real processes is linear in real time", () => {
    const state: Progress.State = { done: 0, active: new Map([[0, { at: 15_000, messages: 60 }]]) }
    assertMentions(
      Progress.formatLine(state, 1, () => times, 15_000, "real"),
      "15.0",
      "30.0 s,",
      "60",
      "50 %",
      "15 s"
    )
  })

  it("the progress line gives no time estimate at the very start", () => {
    const state: Progress.State = { done: 0, active: new Map([[0, { at: 100, messages: 3 }]]) }
    assert.match(
      Progress.formatLine(state, 1, () => times, 10),
      / 0 % \w+$/
    )
  })
})

/** What is written to stderr, a terminal or not, during one second of a run. */
const shown = (isTerminal: boolean) =>
  Effect.gen(function* () {
    const written = yield* Ref.make("")
    const stdio = Stdio.layerTest({
      stderrIsTerminal: Effect.succeed(isTerminal),
      stderr: () => Sink.forEach((text) => Ref.update(written, (before) => before + String(text)))
    })
    yield* Effect.gen(function* () {
      const progress = yield* Progress.make(1, () => times)
      yield* progress.advance(0, { at: 5000, messages: 7 })
      yield* TestClock.adjust("1 second")
    }).pipe(Effect.scoped, Effect.provide(stdio))
    return yield* Ref.get(written)
  })

describe("progress", () => {
  it.effect("on a terminal, progress is one line that is redrawn and finally erased", () =>
    Effect.gen(function* () {
      const lines = (yield* shown(true)).split("\r\u001b[K")
      assertMentions(lines.at(-2), "5.0", "30.0 s", "7", "19 %", "5 s")
      assert.strictEqual(lines.at(-1), "")
      assert.isTrue(lines.every((line) => !line.includes("\n")))
    })
  )

  it.effect.each([
    [false, 4],
    [true, 0]
  ] as const)(
    "search logs progress lines only without a terminal (terminal: %s, lines in a minute: %i)",
    ([isTerminal, count]) =>
      Effect.gen(function* () {
        yield* Progress.showOrLogLine(Effect.succeed("searching"))
        yield* TestClock.adjust("1 minute")
        assert.lengthOf(yield* TestConsole.errorLines, count)
      }).pipe(Effect.provide(Stdio.layerTest({ stderrIsTerminal: Effect.succeed(isTerminal) })))
  )

  it.effect("progress is not shown without a terminal", () =>
    Effect.map(shown(false), (written) => assert.strictEqual(written, ""))
  )
})
