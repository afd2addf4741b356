import { assert, it } from "@effect/vitest"
import { constVoid } from "effect/Function"
import { RealTime } from "../../../../src/harness/drivers/process/RealTime.ts"
import * as Workload from "../../../../src/harness/workload/Workload.ts"
import { echo } from "../../../../src/harness/workload/Echo.ts"
import { Clients } from "../../../../src/harness/world/clients/Clients.ts"

/** Real time on a fake clock. `wake` sets the clock and fires all timers, whatever they were set for. */
const make = () => {
  let now = 0
  const timers = new Map<() => void, number>()
  const thrown: Array<unknown> = []
  const set = (ms: number, wake: () => void) => {
    const timer = () => timers.delete(timer) && wake()
    timers.set(timer, ms)
    return () => timers.delete(timer)
  }
  const wake = (at: number) => {
    now = at
    for (const timer of Array.from(timers.keys())) timer()
  }
  return { time: new RealTime({ now: () => now, set }, (one) => thrown.push(one)), timers, thrown, wake }
}

it("a timer that fires early neither runs its event nor moves the time ahead of the clock", () => {
  const { time, wake } = make()
  const seen: Array<number> = []
  time.at(2, () => seen.push(time.now))
  wake(0.25)
  assert.deepStrictEqual([seen, time.now], [[], 0.25])
  wake(2.5)
  assert.deepStrictEqual(seen, [2.5])
})

it("pending events share one timer, and run one at a time in order", () => {
  const { time, timers, wake } = make()
  const seen: Array<string> = []
  time.at(30, () => seen.push("second"))
  time.at(20, () => {
    time.after(0, () => seen.push("third"))
    seen.push("first")
  })
  assert.deepStrictEqual([...timers.values()], [20])
  wake(30)
  assert.deepStrictEqual([seen, timers.size], [["first", "second", "third"], 0])
})

it("an exception from an event is reported, and no further event runs", () => {
  const { thrown, time, timers, wake } = make()
  const error = new Error("broken")
  for (const at of [1, 1, 9]) {
    time.at(at, () => {
      throw error
    })
  }
  wake(1)
  assert.deepStrictEqual([thrown, timers.size], [[error], 0])
})

it("stopping leaves no timer behind", () => {
  const { time, timers } = make()
  time.at(5000, constVoid)
  time.stop()
  time.at(10, constVoid)
  assert.strictEqual(timers.size, 0)
})

/** How many requests are issued at a rate of one per ms, if timers fire at these times. */
const requests = (times: ReadonlyArray<number>): number => {
  const { time, wake } = make()
  let made = 0
  const random = { nextDoubleUnsafe: () => 0.5, nextIntUnsafe: () => 0 }
  const session = Workload.begin(echo, { nodes: 1, clients: 200, rate: 1000, random })
  const { learn } = session
  new Clients({ nodes: ["n0"], count: 200, timeoutMs: 5000, time, send: () => made++, learn }).work(session, 1000)
  for (const at of times) wake(at)
  return made
}

it("clients keep their rate although real timers are a little late", () => {
  assert.strictEqual(requests(Array.from({ length: 50 }, (_, turn) => 2 * (turn + 1))), 100)
})

it("clients catch up on at most 2 ms of a stall", () => {
  assert.strictEqual(requests([100]), 3)
})
