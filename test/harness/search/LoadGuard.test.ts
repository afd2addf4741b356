import { availableParallelism } from "node:os"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as LoadGuard from "../../../src/harness/search/LoadGuard.ts"
import { failure, outcomeOf, script } from "./Outcomes.ts"
import { machineOf, timedOut } from "./Machines.ts"

it.effect.each([
  ["safety", [false, false, false]],
  ["convergence", [false, true, true]],
  ["liveness", [false, true, true]],
  ["crash", [false, true, true]],
  ["availability", [true, true, true]],
  ["inconclusive", [true, true, true]]
] as const)(
  "whether a %s failure needs confirmation on an idle, a busy and a stalled machine: %j",
  ([category, expected]) =>
    Effect.gen(function* () {
      const run = () => Effect.succeed(outcomeOf({ ...failure, category }))
      const doubts = yield* Effect.forEach([machineOf(false), machineOf(true), machineOf(false, 1, 5000)], (machine) =>
        LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000, machine }).pipe(
          Effect.flatMap((guard) => guard.trial(script)),
          Effect.map((outcome) => outcome.failure?.isDoubtful === true)
        )
      )
      assert.deepStrictEqual(doubts, [...expected])
    })
)

/** A guard whose runs all pass, and the most that it runs at once when it is given this many. */
const passingGuard = Effect.fnUntraced(function* (jobs: number, isCrowded: boolean) {
  let running = 0
  let most = 0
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

it.live("a busy machine gets fewer parallel runs if each run has many nodes", () =>
  Effect.gen(function* () {
    const cores = availableParallelism()
    const { mostAtOnce } = yield* passingGuard(6 * cores, true)
    const nodes = Array.from({ length: 25 }, (_, index) => `n${index}`)
    assert.isAtMost(yield* mostAtOnce({ ...script, nodes }), 2 * cores)
  })
)

it.live.each([
  {
    name: "a race that only the third repeats",
    replays: [undefined, undefined, failure],
    stallMs: 0,
    isConfirmed: true
  },
  { name: "a failure during stalls", replays: [failure, failure, failure], stallMs: 5000, isConfirmed: false },
  {
    name: "a violation of safety during a stall",
    replays: [{ ...failure, category: "safety" }],
    stallMs: 5000,
    isConfirmed: true
  },
  { name: "a failure of another category", replays: [timedOut], stallMs: 0, isConfirmed: false },
  { name: "final reads that come right", replays: [{ ...failure, isDoubtful: true }], stallMs: 0, isConfirmed: false }
] as const)(
  "whether a lost value is confirmed by replays that show $name: $isConfirmed",
  ({ isConfirmed, replays, stallMs }) =>
    Effect.gen(function* () {
      let count = 0
      const run = () => Effect.sync(() => outcomeOf(replays[count++]))
      const guard = yield* LoadGuard.make({
        run,
        jobs: 1,
        timeoutMsOf: () => 1000,
        machine: machineOf(false, 1, stallMs)
      })
      assert.strictEqual((yield* guard.recheck(script, failure)) !== undefined, isConfirmed)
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
      assert.strictEqual(made[0]?.request_timeout ?? 1000, slowdown * 1000)
      assert.approximately(made[0]?.max_messages ?? 0, 5000 + stretched, 1)
    })
)
