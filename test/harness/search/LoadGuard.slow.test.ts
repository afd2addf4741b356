/**
 * The load guard in real time: failures that an overloaded machine has caused are not confirmed.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as LoadGuard from "../../../src/harness/search/LoadGuard.ts"
import { failure, outcomeOf, script } from "./Outcomes.ts"
import { machineOf, timedOut } from "./Machines.ts"

it.live("timeouts that occur only in parallel runs stay unconfirmed, and reduce the number of parallel runs", () =>
  Effect.gen(function* () {
    let running = 0
    let most = 0
    const run = Effect.fnUntraced(function* (_script: unknown, onStarted: () => void) {
      most = Math.max(most, ++running)
      onStarted()
      yield* Effect.sleep(100)
      return outcomeOf(running-- > 1 ? timedOut : undefined)
    })
    const guard = yield* LoadGuard.make({ run, jobs: 2, timeoutMsOf: () => 1000, machine: machineOf(false) })
    const runBoth = Effect.replicateEffect(guard.trial(script), 2, { concurrency: 2 })
    const [first] = yield* runBoth
    assert.isTrue(first?.failure?.isDoubtful)
    assert.isUndefined(yield* guard.recheck(script, timedOut))
    most = 0
    yield* runBoth
    assert.strictEqual(most, 1)
  })
)

it.live("a lost value is unconfirmed if the tester's event loop was blocked during the run", () =>
  Effect.gen(function* () {
    const block = Effect.sync(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400))
    const run = () => Effect.as(Effect.all([Effect.sleep(10), block, Effect.sleep(100)]), outcomeOf(failure))
    const guard = yield* LoadGuard.make({ run, jobs: 1, timeoutMsOf: () => 1000 })
    assert.isTrue((yield* guard.trial(script)).failure?.isDoubtful)
  })
)
