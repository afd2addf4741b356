/**
 * Explorations of made-up runs, on the test's clock.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exploration from "../../../src/harness/search/Exploration.ts"
import * as Preference from "../../../src/harness/search/Preference.ts"
import { smallRuns } from "../../../src/harness/search/Swarm.ts"
import { type Failure, isConfirmed } from "../../../src/harness/search/Trial.ts"
import { failure, outcomeOf, timed } from "./Outcomes.ts"

type Options = Exploration.Options<never, never>

/** How long a run takes, how it fails in the end, and how it looks if it is judged before that. */
type Run = readonly [ms: number, end?: Failure | undefined, partial?: Failure]

const doubted: Failure = { ...failure, isDoubtful: true }

const sized = (kind: string, size: number, base = failure): Failure => ({
  ...base,
  kind,
  script: { ...failure.script, requests: failure.script.requests.slice(0, size) }
})

const runOf =
  (runAt: (index: number) => Run): Options["run"] =>
  (index, monitor) => {
    const [ms, end, partial] = runAt(index)
    monitor(() => outcomeOf(partial))
    return Effect.delay(Effect.succeed(outcomeOf(end)), ms)
  }

const explore = Effect.fnUntraced(function* (runAt: (index: number) => Run, options: Partial<Options> = {}) {
  const budget = { runs: Infinity, timeMs: 5000 }
  const startedAt = yield* Clock.currentTimeMillis
  const [state, endedAt] = yield* timed(Exploration.explore({ run: runOf(runAt), budget, concurrency: 2, ...options }))
  const indicesOf = (confirmed: boolean) =>
    state.failures.flatMap((one) => (isConfirmed(one.failure) === confirmed ? [one.index] : []))
  return {
    ...state.tally,
    state,
    elapsedMs: endedAt - startedAt,
    confirmed: indicesOf(true),
    inDoubt: indicesOf(false)
  }
})

describe("when the budget is spent", () => {
  it.effect("when the time budget ends, runs without a suspected failure are stopped and counted as unfinished", () =>
    Effect.gen(function* () {
      const result = yield* explore((index) => [index === 0 ? 1000 : 60_000])
      assert.deepInclude(result, { elapsedMs: 5000, runs: 1, succeeded: 1, unfinished: 2 })
    })
  )

  it.effect("an unfinished run that has violated safety fails the search", () =>
    Effect.gen(function* () {
      const result = yield* explore((index) => (index === 1 ? [60_000, undefined, failure] : [60_000]))
      assert.deepInclude(result, { elapsedMs: 5000, confirmed: [1] })
    })
  )

  it.effect.each([
    { name: "fails", run: [8000, failure, doubted], expected: { elapsedMs: 8000, confirmed: [1], unconfirmed: 0 } },
    { name: "comes right", run: [8000, undefined, doubted], expected: { elapsedMs: 8000, runs: 1, unconfirmed: 0 } },
    {
      name: "takes too long",
      run: [60_000, undefined, doubted],
      expected: { elapsedMs: 10_000, inDoubt: [1], unconfirmed: 1 }
    }
  ] as const)("a run with a suspected failure continues past the time budget, and $name", ({ expected, run }) =>
    Effect.map(
      explore((index) => (index === 1 ? run : [60_000])),
      (result) => assert.deepInclude<object>(result, expected)
    )
  )

  it.effect.each([
    [4000, { confirmed: [0], inDoubt: [] }],
    [7000, { confirmed: [], inDoubt: [0] }]
  ] as const)(
    "a recheck of %i ms confirms a failure only if it ends within twice the time budget: %j",
    ([ms, expected]) =>
      Effect.map(
        explore(() => [4000, doubted], { concurrency: 1, recheck: () => Effect.delay(Effect.succeed(failure), ms) }),
        (result) => assert.deepInclude<object>(result, expected)
      )
  )
})

it.effect("an interrupted exploration reports what its runs in progress have shown", () =>
  Effect.gen(function* () {
    let last = Exploration.initial
    const exploring = Exploration.explore({
      run: runOf((index) => (index === 1 ? [60_000, undefined, doubted] : [60_000])),
      budget: { runs: Infinity, timeMs: Infinity },
      concurrency: 2,
      onProgress: (state) => (last = state)
    })
    yield* timed(Exploration.within(1000, exploring))
    assert.deepInclude(last.tally, { unconfirmed: 1, unfinished: 1 })
  })
)

it.effect("a continued exploration makes the unfinished runs again, and counts each run once", () =>
  Effect.gen(function* () {
    const first = yield* explore((index) => [index === 0 ? 60_000 : 1000], { budget: { runs: 3, timeMs: 5000 } })
    const made: Array<number> = []
    const { runs } = yield* explore((index) => (made.push(index), [0]), {
      from: first.state,
      budget: { runs: 5, timeMs: Infinity },
      concurrency: 1
    })
    assert.deepStrictEqual([made, runs], [[0, 3, 4], 5])
  })
)

it.effect.each([
  [undefined, { elapsedMs: 12_000, runs: 2, unfinished: 1, confirmed: [] }],
  [failure, { elapsedMs: 11_000, confirmed: [1] }]
] as const)("a run that takes much of the budget is stopped, and judged as far as it got (%#)", ([partial, expected]) =>
  Effect.map(
    explore((index) => (index === 1 ? (partial ? [70_000, undefined, partial] : [70_000]) : [1000]), {
      budget: { runs: 3, timeMs: 80_000 },
      maxBudgetShare: 1 / 8,
      concurrency: 1
    }),
    (result) => assert.deepInclude<object>(result, expected)
  )
)

it.effect("the earliest run that fails is reported, however late it ends, and later ones are not waited for", () =>
  Effect.gen(function* () {
    const { confirmed, elapsedMs } = yield* explore((index) => [[9000, 1000][index] ?? 60_000, failure], {
      budget: { runs: Infinity, timeMs: Infinity },
      concurrency: 3
    })
    assert.deepStrictEqual([confirmed[0], elapsedMs], [0, 9000])
  })
)

describe("in real time", () => {
  /** Explores twelve runs at once. Those that are not listed pass, the small ones after 20 s and the others after 90 s. */
  const exploreTwelve = (runs: Record<number, Run>, recheck: Options["recheck"] = () => Effect.never) =>
    explore((index) => runs[index] ?? [index < smallRuns ? 20_000 : 90_000], {
      preference: Preference.mostFrequent,
      recheck,
      budget: { runs: 12, timeMs: 200_000 },
      concurrency: 12
    })

  it.effect(
    "after a node crashes, a search waits for its small runs, and prefers the smallest of the commonest failure",
    () =>
      Effect.gen(function* () {
        const result = yield* exploreTwelve({
          0: [1000, sized("node-failed", 10)],
          2: [30_000, sized("lost", 30)],
          5: [35_000, sized("lost", 20)]
        })
        assert.deepInclude(result, { confirmed: [5, 2, 0], elapsedMs: 35_000 })
      })
  )

  it.effect("a search does not wait for other runs once a run with hardly any requests has failed", () =>
    Effect.gen(function* () {
      const { confirmed, elapsedMs } = yield* exploreTwelve({ 1: [950, sized("node-failed", 0)] })
      assert.deepStrictEqual([confirmed, elapsedMs], [[1], 1000])
    })
  )

  it.effect("a suspected failure needs no recheck if another run has confirmed it", () =>
    Effect.gen(function* () {
      const result = yield* exploreTwelve({ 1: [1000, sized("lost", 10, doubted)], 2: [2000, failure] })
      assert.deepInclude(result, { confirmed: [2], inDoubt: [1], elapsedMs: 20_000 })
    })
  )

  it.effect(
    "a run whose nodes did not start ranks below a real failure, and does not end the wait for other runs",
    () =>
      Effect.gen(function* () {
        const unstarted = { ...sized("node-failed", 0), hasRun: false }
        const result = yield* exploreTwelve({ 1: [1000, failure], 2: [2000, unstarted], 3: [2000, unstarted] })
        assert.deepInclude(result, { confirmed: [1, 2, 3], elapsedMs: 20_000 })
      })
  )

  it.effect(
    "a search rechecks one run for each kind of suspected failure, and then goes on, keeping all as unconfirmed",
    () =>
      Effect.gen(function* () {
        const rechecked: Array<number> = []
        const timedOut = sized("unavailable: timeout", 10, doubted)
        const result = yield* exploreTwelve(
          { 1: [1000, timedOut], 2: [2000, timedOut], 3: [3000, doubted] },
          ({ index }) => Effect.sync(() => void rechecked.push(index))
        )
        assert.deepStrictEqual(rechecked, [1, 3])
        assert.deepInclude(result, { inDoubt: [1, 2, 3], unconfirmed: 3, runs: 12, unfinished: 0 })
      })
  )

  it.effect.each([
    { name: "fails", end: failure, expected: { confirmed: [9], inDoubt: [1] } },
    { name: "comes right", end: undefined, expected: { confirmed: [], inDoubt: [1], runs: 12 } }
  ])("a run with a suspected failure continues while another run is rechecked, and $name", ({ end, expected }) =>
    Effect.map(
      exploreTwelve({ 1: [1000, sized("timeout", 10, doubted)], 9: [50_000, end, doubted] }, () => Effect.undefined),
      (result) => assert.deepInclude<object>(result, expected)
    )
  )

  it.effect(
    "a failure that slow nodes may explain stays unconfirmed, because a recheck would give them no more time",
    () =>
      Effect.gen(function* () {
        const run = () => Effect.succeed({ ...outcomeOf(doubted), lateness: { _tag: "NotAwaited" } as const })
        const options = { run, budget: { runs: 1, timeMs: 5000 }, recheck: () => Effect.succeed(failure) }
        assert.deepInclude(yield* explore(() => [0], options), { confirmed: [], inDoubt: [0], late: 0 })
      })
  )

  it.effect.each([
    [failure, [1, 9]],
    [undefined, [9]]
  ] as const)(
    "a frequent suspected failure is preferred to a rare failure only if a recheck confirms it (%#)",
    ([again, indices]) =>
      Effect.gen(function* () {
        const runs = {
          1: [9000, sized("lost", 20, doubted)],
          2: [9000, doubted],
          9: [1000, sized("node-failed", 10)]
        } as const
        assert.deepStrictEqual((yield* exploreTwelve(runs, () => Effect.succeed(again))).confirmed, [...indices])
      })
  )
})
