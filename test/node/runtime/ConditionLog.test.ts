import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import * as ConditionLog from "../../../src/node/runtime/diagnostics/ConditionLog.ts"
import { layerLogFrom } from "./Levels.ts"

it.effect.each([
  ["Info", ["Warn: down", "Info: up"]],
  ["Warn", ["Warn: down", "Warn: up"]],
  ["Error", []]
] as const)("a log of the level %s shows the end of a condition once, if it shows the warning", ([level, expected]) =>
  Effect.gen(function* () {
    const { end, warn } = ConditionLog.make()
    const log = new Array<string>()
    yield* Effect.provide(Effect.all([end("up"), warn("down"), end("up"), end("up")]), layerLogFrom(level, log))
    assert.deepStrictEqual<unknown>(log, expected)
  })
)

it.effect("a rate limit holds back the repeats of a warning, but not the warning that follows an end", () =>
  Effect.gen(function* () {
    const condition = ConditionLog.make()
    const log = new Array<string>()
    const warn = (text: string) => condition.warn(text, { intervalMs: 1000 })
    const steps = [warn("1"), warn("2"), TestClock.adjust(1000), warn("3"), condition.end("4"), warn("5")]
    yield* Effect.provide(Effect.all(steps), layerLogFrom("Warn", log))
    assert.deepStrictEqual(log, ["Warn: 1", "Warn: 3", "Warn: 4", "Warn: 5"])
  })
)
