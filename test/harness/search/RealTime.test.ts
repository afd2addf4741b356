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
import * as Preference from "../../../src/harness/search/Preference.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Shrinker from "../../../src/harness/search/Shrinker.ts"
import { smallRuns } from "../../../src/harness/search/Swarm.ts"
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
      const [{ failures, undecided }] = yield* timed(
        Exploration.explore({
          run: () => Effect.delay(Effect.succeed(outcomeOf({ ...failure, isDoubtful: true })), 4000),
          recheck: () => Effect.delay(Effect.succeed(outcomeOf(failure)), 4000),
          overtimeMs,
          budget: { runs: Infinity, timeMs: 5000 },
          concurrency: 1
        })
      )
      assert.deepStrictEqual([failures[0]?.index, undecided?.index], indices)
    })
  )

  describe("in real time", () => {
    const withSize = (kind: string, size: number, isDoubtful = false): Failure => ({
      ...failure,
      kind,
      isDoubtful,
      script: { ...failure.script, requests: failure.script.requests.slice(0, size) }
    })
    /** Explores twelve runs at once. Those that are not listed pass, the small ones after 20 s and the others after 90 s. */
    const explore = (
      runs: Record<number, readonly [ms: number, Failure]>,
      recheck: Exploration.Options<never, never>["recheck"] = () => Effect.never
    ) =>
      Effect.map(
        timed(
          Exploration.explore({
            run: (index) => {
              const [ms, found] = runs[index] ?? [index < smallRuns ? 20_000 : 90_000]
              return Effect.delay(Effect.succeed(outcomeOf(found)), ms)
            },
            preference: Preference.mostFrequent,
            recheck,
            budget: { runs: Infinity, timeMs: 120_000 },
            concurrency: 12
          })
        ),
        ([
          {
            failures,
            tally: { unconfirmed },
            undecided
          },
          elapsedMs
        ]) => ({
          unconfirmed,
          indices: failures.map(({ index }) => index),
          elapsedMs,
          undecided
        })
      )

    it.effect("waits for the small runs after a crash, and prefers the smallest run of the most frequent failure", () =>
      Effect.gen(function* () {
        const result = yield* explore({
          0: [1000, withSize("node-failed", 10)],
          2: [30_000, withSize("lost", 30)],
          5: [35_000, withSize("lost", 20)]
        })
        assert.deepInclude(result, { indices: [5, 2, 0], elapsedMs: 35_000 })
      })
    )

    it.effect("does not wait after a failure that has hardly any requests", () =>
      Effect.gen(function* () {
        assert.deepInclude(yield* explore({ 1: [1000, withSize("node-failed", 0)] }), { indices: [1], elapsedMs: 1000 })
      })
    )

    const doubtedTwice = {
      1: [30_000, withSize("lost", 20, true)],
      2: [30_000, withSize("lost", 30, true)],
      9: [1000, withSize("node-failed", 10)]
    } as const

    it.effect.each([
      [true, [1, 9]],
      [false, [9]]
    ] as const)(
      "prefers a frequent but doubtful failure only if its recheck confirms it: %s",
      ([isConfirmed, indices]) =>
        Effect.gen(function* () {
          const recheck = () => Effect.succeed(outcomeOf(withSize("lost", 20, !isConfirmed)))
          assert.deepStrictEqual((yield* explore(doubtedTwice, recheck)).indices, [...indices])
        })
    )

    it.effect("needs no recheck if another run has confirmed the same failure", () =>
      Effect.gen(function* () {
        const result = yield* explore({ 1: [1000, withSize("lost", 10, true)], 2: [2000, withSize("lost", 30)] })
        assert.deepInclude(result, { indices: [2], elapsedMs: 20_000 })
      })
    )

    it.effect("neither prefers nodes that did not start to a bug, nor stops waiting because of them", () =>
      Effect.gen(function* () {
        const unstarted = { ...withSize("node-failed", 0), hasRun: false }
        const result = yield* explore({ 1: [1000, withSize("lost", 30)], 2: [2000, unstarted], 3: [2000, unstarted] })
        assert.deepInclude(result, { indices: [1, 2, 3], elapsedMs: 20_000 })
      })
    )

    it.effect("keeps half of the remaining time for a recheck, however long the small runs take", () =>
      Effect.gen(function* () {
        const result = yield* explore({ 1: [10_000, withSize("lost", 30, true)], 2: [200_000, failure] }, () =>
          Effect.delay(Effect.succeed(outcomeOf(failure)), 40_000)
        )
        assert.deepInclude(result, { indices: [1], elapsedMs: 105_000 })
      })
    )

    it.effect("rechecks one run of each doubtful failure, and is undecided if the time does not suffice for all", () =>
      Effect.gen(function* () {
        const rechecked: Array<number> = []
        const timedOut = withSize("unavailable: timeout", 10, true)
        const { undecided, unconfirmed } = yield* explore(
          { 1: [1000, timedOut], 2: [2000, timedOut], 3: [3000, withSize("lost", 30, true)] },
          ({ index }) => (rechecked.push(index), Effect.delay(Effect.succeed(outcomeOf(timedOut)), 60_000))
        )
        assert.deepStrictEqual([rechecked, undecided?.index, unconfirmed], [[1, 3], 3, 3])
      })
    )

    it.effect("keeps a confirmed failure when the time is over during the recheck of another", () =>
      Effect.gen(function* () {
        const { elapsedMs, indices, undecided } = yield* explore(doubtedTwice)
        assert.deepStrictEqual([indices, elapsedMs, undecided?.index], [[9], 120_000, 1])
      })
    )
  })

  it.effect("reports the earliest run that fails, however late it ends, and does not wait for later ones", () =>
    Effect.gen(function* () {
      const [{ failures }, elapsedMs] = yield* timed(
        Exploration.explore({
          run: (index) => Effect.delay(Effect.succeed(outcomeOf(failure)), [9000, 1000][index] ?? 60_000),
          budget: { runs: Infinity, timeMs: Infinity },
          concurrency: 3
        })
      )
      assert.deepStrictEqual([failures[0]?.index, elapsedMs], [0, 9000])
    })
  )

  it.effect.each([true, false])("rechecks a doubtful failure while nothing else runs; confirmed: %s", (isConfirmed) =>
    Effect.gen(function* () {
      const doubtful = outcomeOf({ ...failure, isDoubtful: true })
      let running = 0
      const alongside: Array<number> = []
      const [{ failures, tally }] = yield* timed(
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
        [alongside, failures[0]?.index, tally.runs, tally.unconfirmed],
        isConfirmed ? [[0], 1, 2, 0] : [[0], undefined, 6, 1]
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

  it.effect("pins the delays of messages from timers, if the failure needs one of them", () =>
    Effect.gen(function* () {
      const late = { fate: "late", cause: "timer", src: "n0", dest: "n1", type: "gossip", delay: 80 } as const
      const start = {
        ...failure,
        script: { ...failure.script, latency: 20 },
        timing: { ...failure.timing, fates: [late] }
      }
      // With latency, all the other requests are what delays that message.
      const [{ smallest }] = yield* shrink(
        (one) =>
          has(one, 7) && (one.fates.length > 0 || (one.latency === 20 && one.requests.length === 40))
            ? start
            : undefined,
        start
      )
      assert.deepStrictEqual([smallest.script.requests.length, smallest.script.fates], [1, [late]])
    })
  )

  it.effect("does not end with a script of many fates when its time is over in the middle of pinning", () =>
    Effect.gen(function* () {
      const fates = failure.script.requests.flatMap((_, id) =>
        ["a", "b", "c"].map((type) => ({ fate: "late", cause: id, src: "n0", dest: "n1", type, delay: 50 }) as const)
      )
      const start = { ...failure, fates, timing: { ...failure.timing, fates } }
      let isPinned = false
      const [{ smallest }] = yield* timed(
        Shrinker.shrink({
          failure: start,
          trial: (one) =>
            Effect.suspend(() => {
              const isFailing = one.requests.length === 40 || (one.fates.length > 50 && one.requests.length >= 20)
              isPinned ||= isFailing && one.requests.length < 40
              return Effect.delay(Effect.succeed(outcomeOf(isFailing ? start : undefined)), runMs)
            }),
          simplify: () => [],
          fixed: {},
          budget: { runs: 1000, timeMs: 5.5 * runMs },
          realTimeJobs: 24
        })
      )
      assert.deepStrictEqual([isPinned, smallest.script.fates.length], [true, 0])
    })
  )

  it.effect("only confirms a failure that has neither requests nor faults", () =>
    Effect.gen(function* () {
      const start = { ...failure, script: { ...failure.script, nodes: ["n0", "n1"], requests: [] } }
      const [{ repeats, runs }] = yield* shrink(() => start, start)
      assert.deepStrictEqual([runs, repeats], [2, { failed: 2, of: 2 }])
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
