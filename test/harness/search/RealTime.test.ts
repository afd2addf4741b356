/**
 * Exploring and shrinking as in real time, with made-up outcomes and on the test's clock.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Random from "effect/Random"
import * as TestClock from "effect/testing/TestClock"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { keyOf } from "../../../src/harness/history/Inputs.ts"
import * as Exploration from "../../../src/harness/search/Exploration.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Shrinker from "../../../src/harness/search/Shrinker.ts"
import type { Failure } from "../../../src/harness/search/Trial.ts"
import { failure, outcomeOf } from "./Outcomes.ts"

/** Runs an effect to its end, and also returns how many ms that took. */
const timed = Effect.fnUntraced(function* <A>(effect: Effect.Effect<A>) {
  const fiber = yield* Effect.forkChild(Effect.zip(effect, Clock.currentTimeMillis))
  while (fiber.pollUnsafe() === undefined) yield* TestClock.adjust("1 second")
  return yield* Fiber.join(fiber)
})

describe("an exploration", () => {
  it.effect("ends with its budget, and does not count the runs in progress", () =>
    Effect.gen(function* () {
      const [{ tally }, elapsedMs] = yield* timed(
        Exploration.explore({
          run: (index) => Effect.delay(Effect.succeed(outcomeOf()), index === 0 ? 1000 : 60_000),
          budget: { runs: Infinity, timeMs: 5000 },
          concurrency: 2
        })
      )
      assert.deepStrictEqual([elapsedMs, tally.runs, tally.succeeded], [5000, 1, 1])
    })
  )

  it.effect("can be continued: it makes the unfinished runs again, and counts each run once", () =>
    Effect.gen(function* () {
      const [from] = yield* timed(
        Exploration.explore({
          run: (index) => Effect.delay(Effect.succeed(outcomeOf()), index === 0 || index > 2 ? 60_000 : 1000),
          budget: { runs: 3, timeMs: 5000 },
          concurrency: 2
        })
      )
      const made: Array<number> = []
      const { tally } = yield* Exploration.explore({
        from,
        run: (index) => Effect.sync(() => (made.push(index), outcomeOf())),
        budget: { runs: 5, timeMs: Infinity },
        concurrency: 1
      })
      assert.deepStrictEqual([made, tally.runs], [[0, 3, 4], 5])
    })
  )

  it.effect("abandons a run that takes much of the budget, and counts it as inconclusive", () =>
    Effect.gen(function* () {
      const budget = { runs: 3, timeMs: 80_000 }
      const run = yield* Exploration.withoutHogs(
        (index) => Effect.delay(Effect.succeed(outcomeOf()), index === 1 ? 70_000 : 1000),
        budget
      )
      const [{ tally }, elapsedMs] = yield* timed(Exploration.explore({ run, budget, concurrency: 1 }))
      assert.deepStrictEqual([elapsedMs, tally.runs, tally.inconclusive], [12_000, 3, 1])
    })
  )

  it.effect.each([
    [10_000, 0, undefined],
    [1000, undefined, 0]
  ] as const)("lets a recheck go on for %i ms after the budget; found: %s, undecided: %s", ([overtimeMs, ...indices]) =>
    Effect.gen(function* () {
      const [{ found, undecided }] = yield* timed(
        Exploration.explore({
          run: () => Effect.delay(Effect.succeed(outcomeOf({ ...failure, isDoubtful: true })), 4000),
          recheck: () => Effect.delay(Effect.succeed(outcomeOf(failure)), 4000),
          overtimeMs,
          budget: { runs: Infinity, timeMs: 5000 },
          concurrency: 1
        })
      )
      assert.deepStrictEqual([found?.index, undecided?.index], indices)
    })
  )

  it.effect.each([true, false])("rechecks a doubtful failure while nothing else runs; confirmed: %s", (isConfirmed) =>
    Effect.gen(function* () {
      const doubtful = outcomeOf({ ...failure, isDoubtful: true })
      let running = 0
      const alongside: Array<number> = []
      const [{ found, tally }] = yield* timed(
        Exploration.explore({
          run: (index) =>
            Effect.acquireUseRelease(
              Effect.sync(() => running++),
              () =>
                index === 1
                  ? Effect.delay(Effect.succeed(doubtful), 1000)
                  : Effect.delay(Effect.succeed(outcomeOf()), 3000),
              () => Effect.sync(() => running--)
            ),
          recheck: () => Effect.sync(() => (alongside.push(running), isConfirmed ? outcomeOf(failure) : doubtful)),
          budget: { runs: 6, timeMs: Infinity },
          concurrency: 4
        })
      )
      assert.deepStrictEqual(
        [alongside, found?.index, tally.runs, tally.unconfirmed],
        isConfirmed ? [[0], 1, 1, 0] : [[0], undefined, 6, 1]
      )
    })
  )
})

describe("shrinking in real time", () => {
  const runMs = 12_000
  const has = ({ requests }: Script, ...ids: ReadonlyArray<number>) =>
    ids.every((id) => requests.some((one) => one.id === id))
  const shrink = (decide: (script: Script, chance: number) => Failure | undefined, start = failure) =>
    timed(
      Shrinker.shrink({
        failure: start,
        trial: (candidate) =>
          Effect.delay(
            Effect.map(Random.next, (chance) => outcomeOf(decide(candidate, chance))),
            runMs
          ),
        simplify: () => [],
        fixed: {},
        budget: { runs: 1000, timeMs: 240_000 },
        realTimeJobs: 24
      }).pipe(Random.withSeed(1))
    )

  it.effect("finds two requests among forty within five minutes, and says how often the result repeats", () =>
    Effect.gen(function* () {
      const [{ repeats, runs, smallest }, elapsedMs] = yield* shrink((one) => (has(one, 7, 23) ? failure : undefined))
      assert.deepStrictEqual([smallest.script.requests.map(({ id }) => id), repeats], [[7, 23], { failed: 10, of: 10 }])
      assert.isBelow(elapsedMs, 300_000)
      assert.isAbove(runs * runMs, 2 * elapsedMs)
    })
  )

  it.effect("stretches a failure that hangs on milliseconds, with the fates of its messages", () =>
    Effect.gen(function* () {
      const copy = { fate: "twice", cause: 20, src: "n0", dest: "n1", type: "pass", delay: 5 } as const
      const start = {
        ...failure,
        suspects: [20, 22],
        timing: {
          arrivals: new Map(),
          fates: [copy, { ...copy, cause: 3 }],
          departures: new Map([[keyOf(copy), 2000]])
        }
      }
      const [{ smallest }] = yield* shrink(
        (one) =>
          has(one, 20, 21, 22) && one.fates.some(({ cause, delay = 0 }) => cause === 20 && delay >= 20)
            ? failure
            : undefined,
        start
      )
      assert.deepStrictEqual([smallest.script.requests.length, smallest.script.fates.length], [3, 1])
    })
  )

  it.effect("removes a request that only a late reply makes necessary", () =>
    Effect.gen(function* () {
      const late = { fate: "late", cause: 0, src: "n0", dest: "n1", type: "pass_ok", delay: 50 } as const
      const faults = [{ from: 0, to: 400, fault: Fault.Reorder({ jitter: 100 }) }]
      const start = {
        ...failure,
        script: { ...failure.script, time_limit: 400, requests: failure.script.requests.slice(0, 4), faults },
        timing: { ...failure.timing, fates: [late, { ...late, fate: "twice", type: "pass" } as const] }
      }
      const [{ smallest }] = yield* shrink((one) => {
        const suffers = (kind: string) => one.faults.length > 0 || one.fates.some(({ fate }) => fate === kind)
        return suffers("twice") && has(one, 0, 2, 3) && (has(one, 1) || !suffers("late")) ? start : undefined
      }, start)
      assert.deepStrictEqual([smallest.script.requests.length, smallest.script.fates.length], [3, 1])
    })
  )

  it.effect("limits the time of the confirming runs, and counts those that finished", () =>
    Effect.gen(function* () {
      let count = 0
      const [{ repeats }, elapsedMs] = yield* timed(
        Shrinker.shrink({
          failure,
          trial: () => Effect.suspend(() => Effect.delay(Effect.succeed(outcomeOf(failure)), ++count * runMs)),
          simplify: () => [],
          fixed: {},
          budget: { runs: 0, timeMs: 3.5 * runMs },
          realTimeJobs: 1
        })
      )
      assert.deepStrictEqual([repeats, elapsedMs], [{ failed: 3, of: 3 }, 3.5 * runMs])
    })
  )

  it.effect("goes on after runs that pass or fail for another reason", () =>
    Effect.gen(function* () {
      const [{ smallest }] = yield* shrink((one, chance) =>
        chance < 0.15 ? { ...failure, kind: "duplicated" } : chance > 0.3 && has(one, 7) ? failure : undefined
      )
      assert.isAtMost(smallest.script.requests.length, 3)
      assert.isTrue(has(smallest.script, 7))
    })
  )

  it.effect("prefers a script that always fails to a smaller one that sometimes does", () =>
    Effect.gen(function* () {
      const [{ repeats, smallest }] = yield* shrink((one, chance) =>
        has(one, 0, 1) || (one.requests.length === 1 && chance < 0.4) ? failure : undefined
      )
      assert.deepStrictEqual([smallest.script.requests.length, repeats?.failed], [2, 10])
    })
  )
})
