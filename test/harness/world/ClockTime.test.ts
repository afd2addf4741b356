import { assert, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import { ClockTime } from "../../../src/harness/world/time/ClockTime.ts"

it.effect("an event whose timer fires early sees its own time, and so do later events", () =>
  Effect.gen(function* () {
    const clock = { ...(yield* Clock.Clock), monotonicTimeNanosUnsafe: () => 0n, sleep: () => Effect.void }
    const seen: Array<number> = []
    const time: ClockTime = new ClockTime({
      clock,
      fork: Effect.runSync,
      onDue: () => time.take()?.run()
    })
    for (const at of [12.5, 10]) time.at(at, () => seen.push(time.now))
    assert.deepStrictEqual(seen, [12.5, 12.5])
  })
)

it.effect("timers that fire slightly early do not let a long chain of events run ahead of the clock", () =>
  Effect.gen(function* () {
    let passed = 0
    const clock = {
      ...(yield* Clock.Clock),
      monotonicTimeNanosUnsafe: () => BigInt(passed * 1e6),
      // Like a real timer, it truncates to integer ms.
      sleep: (duration: Duration.Duration) =>
        Effect.sync(() => void (passed += Math.trunc(Duration.toMillis(duration))))
    }
    const time: ClockTime = new ClockTime({ clock, fork: Effect.runSync, onDue: constVoid })
    for (let count = 0; count < 1000; count++) {
      time.after(2.4, constVoid)
      time.take()?.run()
    }
    assert.closeTo(time.now, 2400, 0.001)
    assert.closeTo(passed, time.now, 1.5)
  })
)
