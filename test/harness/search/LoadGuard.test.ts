import { availableParallelism } from "node:os"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Machine } from "../../../src/harness/drivers/process/Machine.ts"
import * as LoadGuard from "../../../src/harness/search/LoadGuard.ts"
import { failure, outcomeOf, script } from "./Outcomes.ts"

const timedOut = { ...failure, kind: "unavailable: timeout" }

it.live("timeouts that need other runs beside them are doubted, not confirmed, and lower the number of runs", () =>
  Effect.gen(function* () {
    let [running, most] = [0, 0]
    const run = Effect.fnUntraced(function* (_script: unknown, onStarted: () => void) {
      most = Math.max(most, ++running)
      onStarted()
      yield* Effect.sleep(100)
      return outcomeOf(running-- > 1 ? timedOut : undefined)
    })
    const guard = yield* LoadGuard.make({ run, jobs: 2, timeoutMsOf: () => 1000 })
    const runBoth = Effect.replicateEffect(guard.trial(script), 2, { concurrency: 2 })
    const [first] = yield* runBoth
    assert.isTrue(first?.failure?.isDoubtful)
    assert.isTrue((yield* guard.recheck(script, timedOut)).failure?.isDoubtful)
    most = 0
    yield* runBoth
    assert.strictEqual(most, 1)
  })
)

it.live("any failure is doubted if the harness was held up during its run", () =>
  Effect.gen(function* () {
    const block = Effect.sync(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400))
    const run = () => Effect.as(Effect.all([Effect.sleep(10), block, Effect.sleep(100)]), outcomeOf(failure))
    const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000 })
    assert.isTrue((yield* guard.trial(script)).failure?.isDoubtful)
  })
)

const machineOf = (isCrowded: boolean, slowdown = 1): Machine => ({
  measureSlowdown: Effect.succeed(slowdown),
  isFull: () => false,
  isCrowded: () => isCrowded,
  measure: Effect.map((result) => [result, { stallMs: 0, wasCrowded: isCrowded }] as const)
})

it.effect.each([
  ["lost", true, true],
  ["node-failed: exited with code 1", true, true],
  ["nonlinearizable", true, false],
  ["lost", false, false]
] as const)("the finding %s, with a crowded machine %s, is doubted: %s", ([kind, isCrowded, isDoubted]) =>
  Effect.gen(function* () {
    const run = () => Effect.succeed(outcomeOf({ ...failure, kind }))
    const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000, machine: machineOf(isCrowded) })
    assert.strictEqual((yield* guard.trial(script)).failure?.isDoubtful === true, isDoubted)
  })
)

it.effect.each([
  ["spawn", true],
  ["timeout", true],
  ["signal", true],
  ["exit", false],
  ["protocol", false]
] as const)("on an idle machine, a process that fails by %s is doubted: %s", ([cause, isDoubted]) =>
  Effect.gen(function* () {
    const run = () => Effect.succeed(outcomeOf({ ...failure, kind: "node-failed: in any words", cause }))
    const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000, machine: machineOf(false) })
    assert.strictEqual((yield* guard.trial(script)).failure?.isDoubtful === true, isDoubted)
  })
)

/** A guard whose runs all pass, and the most that it runs at once when it is given this many. */
const passingGuard = Effect.fnUntraced(function* (jobs: number, isCrowded: boolean) {
  let [running, most] = [0, 0]
  const run = Effect.fnUntraced(function* (_script: unknown, onStarted: () => void) {
    most = Math.max(most, ++running)
    onStarted()
    yield* Effect.sleep(50)
    running--
    return outcomeOf()
  })
  const guard = yield* LoadGuard.make({ run, jobs, timeoutMsOf: () => 1000, machine: machineOf(isCrowded) })
  const mostAtOnce = (one: typeof script) =>
    Effect.map(Effect.replicateEffect(guard.trial(one), jobs, { concurrency: jobs }), () => most)
  return { guard, mostAtOnce }
})

it.live("a crowded machine gets fewer runs if they have many nodes", () =>
  Effect.gen(function* () {
    const cores = availableParallelism()
    const { mostAtOnce } = yield* passingGuard(6 * cores, true)
    const nodes = Array.from({ length: 25 }, (_, index) => `n${index}`)
    assert.isAtMost(yield* mostAtOnce({ ...script, nodes }), 2 * cores)
  })
)

it.live("a race that only the fourth replay repeats is confirmed", () =>
  Effect.gen(function* () {
    let count = 0
    const run = () => Effect.sync(() => outcomeOf(++count === 4 ? failure : undefined))
    const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000, machine: machineOf(false) })
    assert.deepStrictEqual((yield* guard.recheck(script, failure)).failure, failure)
  })
)

it.live("a race that no replay repeats does not lower the number of runs", () =>
  Effect.gen(function* () {
    const { guard, mostAtOnce } = yield* passingGuard(2, false)
    assert.isTrue((yield* guard.recheck(script, failure)).failure?.isDoubtful)
    assert.strictEqual(yield* mostAtOnce(script), 2)
  })
)

it.live.each([
  { slowdown: 1, quiet: 10_000, stretched: 10_000 },
  { slowdown: 3, quiet: 10_000, stretched: 30_000 },
  { slowdown: 2, quiet: 30_000, stretched: 40_000 }
])(
  "the recheck of a lost value gives slowed nodes more time, and more messages: %j",
  ({ quiet, slowdown, stretched }) =>
    Effect.gen(function* () {
      const made: Array<typeof script> = []
      const run = (one: typeof script) => Effect.sync(() => (made.push(one), outcomeOf(failure)))
      const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000, machine: machineOf(true, slowdown) })
      // One message for each ms.
      yield* guard.recheck({ ...script, quiet, max_messages: 5000 + quiet }, failure)
      assert.strictEqual(made[0]?.quiet, stretched)
      assert.approximately(made[0]?.max_messages ?? 0, 5000 + stretched, 1)
    })
)

it.live("the recheck of timeouts on a slow machine does not blame the nodes for a value that is only late", () =>
  Effect.gen(function* () {
    const run = ({ quiet = 10_000 }: typeof script) => Effect.succeed(outcomeOf(quiet < 25_000 ? failure : undefined))
    const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000, machine: machineOf(true, 3) })
    assert.isTrue((yield* guard.recheck(script, timedOut)).failure?.isDoubtful)
  })
)
