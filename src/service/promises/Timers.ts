/**
 * Detects a test's fake timers. Effect runs its fibers with the global `setImmediate` and `setTimeout`, so a node would
 * hang without a word if these never call back. Fake timers that advance, by themselves or by the test, pass.
 */
import { MessageChannel } from "node:worker_threads"
import * as Effect from "effect/Effect"

/** The timers get this many waits of real time. A blocked event loop uses up only one of them. */
const timeout = { waits: 10, waitMs: 100 }

/** Fake timers replace every timer of Node.js, but not this function of V8. */
const sleepInRealTime = async (ms: number): Promise<string> =>
  Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms).value

const isFulfilledSoon = async (promise: Promise<unknown>, waits: number): Promise<boolean> =>
  waits > 0 &&
  ((await Promise.race([promise.then(() => true), sleepInRealTime(timeout.waitMs)])) === true ||
    isFulfilledSoon(promise, waits - 1))

/** Rejects if the timers stand still that a node needs to start. A standalone node starts without `setTimeout`. */
export const check = async (isStandalone: boolean): Promise<void> => {
  // Neither a fake timer nor `Atomics.waitAsync` keeps the process alive, but a port with a listener does.
  const port = new MessageChannel().port1.on("message", () => {})
  const fired = Effect.runPromise(isStandalone ? Effect.yieldNow : Effect.andThen(Effect.yieldNow, Effect.sleep(1)))
  const areRunning = await isFulfilledSoon(fired, timeout.waits)
  port.close()
  if (areRunning) return
  throw new Error(
    "join: the timers setImmediate and setTimeout do not both run, as under a test's fake timers; a node needs real " +
      "timers, so test a key that expires with a short ttl"
  )
}
