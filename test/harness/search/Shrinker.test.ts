/**
 * How the shrinker spends its runs, against made-up nodes: what it adds to a script, what it confirms, and why it ends.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { descend } from "../../../src/harness/search/Descent.ts"
import type { Pass } from "../../../src/harness/search/Passes.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Shrinker from "../../../src/harness/search/Shrinker.ts"
import type { Failure } from "../../../src/harness/search/Trial.ts"
import { during, evenly, fateOf, idsOf, scriptOf } from "./Candidates.ts"
import { failure } from "./Outcomes.ts"

const crash = during(0, 50, Fault.Crash({ nodes: ["n0"] }))
const hasSecond = ({ requests }: Script) => requests.some(({ id }) => id === 1)

describe("a descent", () => {
  const start = { ...failure, script: scriptOf(evenly(5)) }
  const five = start.script
  const four = scriptOf(evenly(4))
  const three = scriptOf(evenly(3))
  const two = scriptOf(evenly(2))

  /** A pass that tries these scripts, whatever their answers. */
  const trying = (...scripts: ReadonlyArray<Script>): Pass =>
    function* (first) {
      let best = first
      for (const script of scripts) best = (yield script) ?? best
      return best
    }

  /** `fails` is told how many runs of the script there were before. */
  const descent = Effect.fnUntraced(function* (
    passes: Pass,
    effort: { width: number; confirmations: number },
    fails: (script: Script, earlier: number) => boolean
  ) {
    const [runs, accepted]: [Array<string>, Array<Failure>] = [[], [start]]
    const attempt = (script: Script) =>
      Effect.sync(() => {
        const earlier = runs.filter((ids) => ids === idsOf(script)).length
        runs.push(idsOf(script))
        return fails(script, earlier) ? { ...failure, script } : undefined
      }).pipe(Effect.tap(Effect.yieldNow))
    const result = yield* descend({ start, accepted, passes, effort, fixed: {}, attempt, isSpent: () => false })
    return { runs, accepted: accepted.map(({ script }) => script.requests.length), result: result?.script }
  })

  it.effect.each([1, 3])(
    "shrinking runs no script twice, whatever the order of its settings (%i in parallel)",
    (width) =>
      Effect.gen(function* () {
        const reordered = Object.assign({ time_limit: 0 }, four)
        const { runs } = yield* descent(
          trying(five, four, reordered, three, four, two, three),
          { width, confirmations: 0 },
          () => false
        )
        assert.deepStrictEqual(runs, [four, three, two].map(idsOf))
      })
  )

  it.effect.each([1, 2, 3])(
    "shrinking runs %i candidates in parallel, and accepts the first in order that fails",
    (width) =>
      Effect.gen(function* () {
        const untilAccepted: Pass = function* (best) {
          return (yield four) ?? (yield three) ?? (yield two) ?? best
        }
        const { accepted, runs } = yield* descent(untilAccepted, { width, confirmations: 0 }, () => true)
        assert.deepStrictEqual([runs, accepted], [[four, three, two].slice(0, width).map(idsOf), [5, 4]])
      })
  )

  it.effect.each([
    { edit: "fewer of many requests", from: [], candidate: four, repeats: 1, isKept: true },
    { edit: "fewer of many requests", from: [], candidate: four, repeats: 0, isKept: false },
    {
      edit: "as many requests",
      from: [four],
      candidate: scriptOf(evenly(4).map((at) => ({ id: at }))),
      repeats: 2,
      isKept: false
    },
    { edit: "fewer of a few requests", from: [three], candidate: two, repeats: 2, isKept: false },
    { edit: "fewer of a few requests", from: [three], candidate: two, repeats: 3, isKept: true }
  ])("whether shrinking keeps a script with $edit that fails in $repeats of three more runs: $isKept", (given) =>
    Effect.gen(function* () {
      const last = scriptOf([])
      const fails = (script: Script, earlier: number) =>
        idsOf(script) === idsOf(given.candidate) ? earlier <= given.repeats : script.requests.length > 0
      const { accepted, result } = yield* descent(
        trying(...given.from, given.candidate, last),
        { width: 1, confirmations: 3 },
        fails
      )
      const kept = [five, ...given.from, ...(given.isKept ? [given.candidate] : [])]
      assert.deepStrictEqual([result, accepted], [kept.at(-1), kept.map(({ requests }) => requests.length)])
    })
  )
})

interface Setup extends Partial<Omit<Shrinker.Options<never, never>, "failure" | "trial">> {
  readonly failure?: Partial<Failure>
}

/** Shrinks a script. `answer` says whether the run with a number fails, or how its failure differs from the first. */
const shrink = (
  script: Script,
  answer: (script: Script, run: number) => boolean | Partial<Failure>,
  setup: Setup = {}
) => {
  const first = { ...failure, ...setup.failure, script }
  const runs: Array<Script> = []
  const trial = (tried: Script) =>
    Effect.sync(() => {
      const found = answer(tried, runs.push(tried))
      return { failure: found === false ? undefined : { ...first, ...(found !== true && found) } }
    })
  const budget = { runs: 1000, timeMs: Infinity }
  const shrunk = Effect.runSync(
    Shrinker.shrink({ simplify: () => [], fixed: {}, budget, ...setup, failure: first, trial })
  )
  assert.strictEqual(shrunk.runs, runs.length)
  return { ...shrunk, script: shrunk.smallest.script, tried: runs }
}

describe("shrinking in virtual time", () => {
  const script = scriptOf(evenly(8), { nodes: ["n0", "n1"], latency: 50, faults: [crash] })

  it("shrinking gives candidates a message limit and disks, and strips needless settings from the result", () => {
    const shrunk = shrink(script, hasSecond, { failure: { messageCount: 7 } })
    assert.deepStrictEqual(shrunk.tried[0], { ...script, max_messages: 20_070, allow_inconclusive: true, disks: true })
    const rest = { time_limit: 20, scatter: 0, timer_lateness: 0, allow_inconclusive: true, disks: true }
    assert.deepStrictEqual([shrunk.ending, shrunk.script], ["done", scriptOf([{ id: 1, at: 10 }], rest)])
  })

  it.each([
    { fault: Fault.Leave({ nodes: ["n0"] }), disks: true },
    { fault: Fault.Restore({ nodes: ["n0"], age: 1 }), disks: true },
    { fault: Fault.Pause({ nodes: ["n0"] }), disks: undefined }
  ])("a script with the fault $fault._tag is shrunk with the setting disks: $disks", ({ disks, fault }) => {
    assert.strictEqual(shrink({ ...script, faults: [during(0, 1, fault)] }, () => false).tried[0]?.disks, disks)
  })

  it.each([{ node_count: 2 }, { concurrency: 2 }])("shrinking removes no node if the user has fixed %j", (fixed) => {
    assert.lengthOf(shrink(script, hasSecond, { fixed }).script.nodes, 2)
  })

  it.each([
    { fixed: {}, isPinned: true },
    { fixed: { latency: 50 }, isPinned: false },
    { fixed: { latency_dist: "constant" }, isPinned: false }
  ] as const)(
    "whether shrinking tries per-message delays if the user has fixed $fixed: $isPinned",
    ({ fixed, isPinned }) => {
      const timing = { ...failure.timing, fates: [fateOf("late", 0, { delay: 5 })] }
      const { tried } = shrink(script, (_, run) => run === 1, { fixed, failure: { timing } })
      assert.strictEqual(
        tried.some(({ fates }) => fates.length > 0),
        isPinned
      )
    }
  )

  it("shrinking removes only faults if the failure depends on the size of the run", () => {
    const shrunk = shrink(script, () => true, { failure: { category: "inconclusive" } })
    assert.deepStrictEqual(
      [shrunk.ending, shrunk.script],
      ["depends-on-size", { ...script, faults: [], max_messages: 20_000, disks: true }]
    )
  })

  it("in virtual time, shrinking rejects a candidate that fails with another kind of safety failure", () => {
    const shrunk = shrink(script, (one) => hasSecond(one) || { kind: "other" }, { failure: { category: "safety" } })
    assert.strictEqual(idsOf(shrunk.script), "1")
  })

  it.each<[string, (script: Script, run: number) => boolean | Partial<Failure>, Shrinker.Ending]>([
    ["the first run passes", (_, run) => run > 1, "not-deterministic"],
    ["the first two runs differ", (_, run) => ({ digest: Math.min(run, 2) }), "not-deterministic"],
    [
      "the result differs in its last run",
      (one, run) => hasSecond(one) && { digest: run > 1 ? run : 0 },
      "not-deterministic"
    ],
    ["only the additions to the script change its run", (one) => hasSecond(one) && { digest: 7 }, "done"]
  ])("if %s, shrinking says whether the nodes are deterministic", (_, answer, ending) => {
    const shrunk = shrink(script, answer)
    assert.deepStrictEqual([shrunk.ending, shrunk.script === script], [ending, ending !== "done"])
  })

  it("when its budget is spent, shrinking returns the latest of its smallest scripts, after one more run", () => {
    const progress: Array<number> = []
    const onProgress = ({ smallest }: Shrinker.State) => void progress.push(smallest.script.faults.length)
    const shrunk = shrink(script, hasSecond, { budget: { runs: 3, timeMs: Infinity }, onProgress })
    assert.deepStrictEqual([shrunk.ending, progress], ["budget", [1, 1, 1, 1]])
    assert.deepStrictEqual([shrunk.script.scatter, shrunk.script.latency], [0, undefined])
  })
})

describe("shrinking in real time", () => {
  const script = scriptOf([0.5, 100.5, 200.5], { quiet: 20_000, convergence_timeout: 60_000, liveness_timeout: 60_000 })
  const inRealTime = { realTimeJobs: 4 }
  const waitsOf = (one: Script | undefined) => [one?.quiet, one?.convergence_timeout, one?.liveness_timeout]
  const isConfirming = ({ convergence_timeout }: Script) => convergence_timeout === 60_000

  it("real-time shrinking uses whole ms, no jitter and short timeouts, but confirms with the full timeouts", () => {
    const shrunk = shrink(script, hasSecond, inRealTime)
    assert.deepStrictEqual([waitsOf(shrunk.tried[0]), waitsOf(shrunk.script)], [[10_000, 3000, 3000], waitsOf(script)])
    assert.deepInclude(shrunk.script, { scatter: 0, timer_lateness: 0 })
    assert.deepStrictEqual(
      [shrunk.script.requests.map(({ at }) => at), shrunk.repeats, shrunk.ending],
      [[100], { failed: 10, of: 10 }, "done"]
    )
  })

  it.each([
    { waits: { quiet: 1000, convergence_timeout: 60_000, liveness_timeout: 2000 }, shortened: [1000, 9000, 2000] },
    { waits: {}, shortened: [10_000, undefined, undefined] }
  ])("real-time shrinking cuts the quiet period and timeouts $waits to $shortened", ({ shortened, waits }) => {
    assert.deepStrictEqual(waitsOf(shrink(scriptOf([0], waits), hasSecond, inRealTime).tried[0]), shortened)
  })

  it.each([
    { found: { category: "safety" }, ids: "" },
    { found: { category: "safety", cause: "exit" }, ids: "1" },
    { found: { category: "convergence" }, ids: "1" }
  ] as const)(
    "real-time shrinking of a safety failure keeps the requests '$ids' if other candidates fail with $found",
    ({ found, ids }) => {
      const shrunk = shrink(script, (one) => hasSecond(one) || { kind: "other", ...found }, {
        ...inRealTime,
        failure: { category: "safety" }
      })
      assert.strictEqual(idsOf(shrunk.script), ids)
    }
  )

  it.each([
    { failed: 3, ids: "1" },
    { failed: 2, ids: "1 2" }
  ])(
    "shrinking keeps the requests $ids if the smallest script fails $failed of 10 runs, and a larger one 9",
    ({ failed, ids }) => {
      const counts = new Map<string, number>()
      const answer = (one: Script) => {
        if (!isConfirming(one)) return hasSecond(one) && one.time_limit === 5000
        counts.set(idsOf(one), (counts.get(idsOf(one)) ?? 0) + 1)
        return (counts.get(idsOf(one)) ?? 0) <= (idsOf(one) === "1" ? failed : 9)
      }
      assert.strictEqual(idsOf(shrink(script, answer, inRealTime).script), ids)
    }
  )

  it("shrinking returns the original script if the shrunk one never fails again, or if there is no time", () => {
    const never = shrink(script, (one) => !isConfirming(one), inRealTime)
    const late = shrink(script, () => true, { ...inRealTime, budget: { runs: 1000, timeMs: 0 } })
    assert.deepStrictEqual(
      [never, late].map((shrunk) => [shrunk.ending, shrunk.script]),
      [
        ["not-deterministic", script],
        ["budget", script]
      ]
    )
  })

  it.each([
    { realTimeJobs: 1, width: 1 },
    { realTimeJobs: 5, width: 2 }
  ])(
    "with $realTimeJobs jobs, real-time shrinking runs $width candidates at once, and reserves the other jobs",
    ({ realTimeJobs, width }) => {
      const shrunk = shrink(script, isConfirming, { realTimeJobs, budget: { runs: 1, timeMs: Infinity } })
      assert.deepStrictEqual(
        [shrunk.tried.filter((one) => !isConfirming(one)).length, shrunk.ending],
        [width, "budget"]
      )
    }
  )
})
