/**
 * Shrinking as in real time, with made-up outcomes and on the test's clock.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { keyOf } from "../../../src/harness/history/Inputs.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Shrinker from "../../../src/harness/search/Shrinker.ts"
import type { Failure } from "../../../src/harness/search/Trial.ts"
import { failure, outcomeOf, timed } from "./Outcomes.ts"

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

  it.effect("real-time shrinking reduces forty requests to two within five minutes, and says how often they fail", () =>
    Effect.gen(function* () {
      const [{ repeats, runs, smallest }, elapsedMs] = yield* shrink((one) => (has(one, 7, 23) ? failure : undefined))
      assert.deepStrictEqual([smallest.script.requests.map(({ id }) => id), repeats], [[7, 23], { failed: 10, of: 10 }])
      assert.isBelow(elapsedMs, 300_000)
      assert.isAbove(runs * runMs, 2 * elapsedMs)
    })
  )

  it.effect("real-time shrinking lengthens the message delays of a failure that depends on milliseconds", () =>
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

  it.effect("real-time shrinking removes a request that only a late reply makes necessary", () =>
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

  it.effect("real-time shrinking scripts the delay of a timer's message if the failure needs that delay", () =>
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

  it.effect("real-time shrinking that runs out of time does not return a half-shrunk list of per-message faults", () =>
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

  it.effect("real-time shrinking only repeats a failing run that has neither requests nor faults", () =>
    Effect.gen(function* () {
      const start = { ...failure, script: { ...failure.script, nodes: ["n0", "n1"], requests: [] } }
      const [{ repeats, runs }] = yield* shrink(() => start, start)
      assert.deepStrictEqual([runs, repeats], [2, { failed: 2, of: 2 }])
    })
  )

  it.effect("real-time shrinking limits the time of the confirming runs, and counts those that finished", () =>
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

  it.effect("real-time shrinking goes on after runs that pass or fail for another reason", () =>
    Effect.gen(function* () {
      const [{ smallest }] = yield* shrink((one, chance) =>
        chance < 0.15 ? { ...failure, kind: "duplicated" } : chance > 0.3 && has(one, 7) ? failure : undefined
      )
      assert.isAtMost(smallest.script.requests.length, 3)
      assert.isTrue(has(smallest.script, 7))
    })
  )

  it.effect("real-time shrinking prefers a script that always fails to a smaller one that sometimes does", () =>
    Effect.gen(function* () {
      const [{ repeats, smallest }] = yield* shrink((one, chance) =>
        has(one, 0, 1) || (one.requests.length === 1 && chance < 0.4) ? failure : undefined
      )
      assert.deepStrictEqual([smallest.script.requests.length, repeats?.failed], [2, 10])
    })
  )
})
