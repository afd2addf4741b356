/**
 * Virtual time: the order of events, and when timers fire.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Option from "effect/Option"
import * as Scheduler from "effect/Scheduler"
import * as Schema from "effect/Schema"
import { EventQueue } from "../../../src/harness/world/time/EventQueue.ts"
import type { Gate } from "../../../src/harness/world/time/Time.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

const runAll = (time: VirtualTime) => {
  while (!time.isIdle) time.step()
}

/** Runs an effect in virtual time until no event is left. */
const runOn = <A>(time: VirtualTime, effect: Effect.Effect<A>, gate?: Gate) => {
  const fiber = effect.pipe(
    Effect.provideService(Clock.Clock, time.clock(gate)),
    Effect.provideService(Scheduler.Scheduler, time.scheduler),
    Effect.runFork
  )
  runAll(time)
  return fiber
}

describe("VirtualTime", () => {
  it.effect("events run in time order, and events of the same time in the order in which they were scheduled", () =>
    Effect.gen(function* () {
      const random = yield* seeded("events")
      const time = new VirtualTime()
      const events = Array.from({ length: 2000 }, (_, order) => ({
        at: Math.floor(random.nextDoubleUnsafe() * 100),
        order
      }))
      const happened: Array<{ readonly at: number; readonly order: number }> = []
      for (const event of events) {
        time.at(event.at, () => {
          assert.strictEqual(time.now, event.at)
          happened.push(event)
        })
      }
      runAll(time)
      assert.deepStrictEqual(
        happened,
        events.toSorted((a, b) => a.at - b.at || a.order - b.order)
      )
    })
  )

  it("events scheduled for now or earlier run after those that were already queued for now", () => {
    const time = new VirtualTime()
    const happened: Array<string> = []
    time.at(10, () => {
      happened.push("a")
      time.after(0, () => happened.push("c"))
      time.after(-5, () => happened.push("d"))
      time.at(3, () => happened.push(`e at ${time.now}`))
    })
    time.at(10, () => happened.push("b"))
    runAll(time)
    assert.deepStrictEqual(happened, ["a", "b", "c", "d", "e at 10"])
  })

  // A queue that moves its items to take the first needs about a minute for this.
  it.each([
    ["events", (time: VirtualTime, run: () => void) => time.after(0, run)],
    ["tasks", (time: VirtualTime, run: () => void) => time.soon(run)]
  ])(
    "a million %s of one instant run in order, also those that are added meanwhile",
    (_, schedule) => {
      const time = new VirtualTime()
      const half = 500_000
      const happened: Array<number> = []
      for (let index = 0; index < half; index++) {
        schedule(time, () => {
          happened.push(index)
          schedule(time, () => happened.push(half + index))
        })
      }
      runAll(time)
      assert.strictEqual(happened.length, 2 * half)
      assert.isTrue(happened.every((value, index) => value === index))
      assert.strictEqual(time.now, 0)
    },
    20_000
  )

  it("an Effect that sleeps wakes at its time, and the clock shows it", () => {
    const time = new VirtualTime()
    const woken: Array<number> = []
    const sleeper = (duration: number) =>
      Effect.gen(function* () {
        yield* Effect.sleep(duration)
        woken.push(yield* Clock.currentTimeMillis)
      })
    runOn(time, Effect.all([sleeper(30), sleeper(10), sleeper(20.5)], { concurrency: "unbounded" }))
    assert.deepStrictEqual(woken, [10, 20.5, 30])
  })

  it("an interrupted sleeper does not wake", () => {
    const time = new VirtualTime()
    let woke = false
    const sleeper = Effect.andThen(
      Effect.sleep(50),
      Effect.sync(() => (woke = true))
    )
    const fiber = runOn(time, Effect.timeoutOption(sleeper, 20))
    assert.isDefined(fiber.pollUnsafe())
    assert.isFalse(woke)
  })

  it("a closed gate defers timers until it opens", () => {
    const time = new VirtualTime()
    const held: Array<() => void> = []
    const woken: Array<number> = []
    const sleeper = Effect.andThen(
      Effect.sleep(10),
      Effect.sync(() => woken.push(time.now))
    )
    time.at(100, () => held.forEach((wake) => wake()))
    runOn(time, sleeper, (wake) => held.push(wake))
    assert.deepStrictEqual(woken, [100])
  })
})

// Few distinct times, so that there are many ties. Several of them share a slot.
const Step = Schema.Option(Schema.Literals([0, 0.5, 1, 2.25, 3, 7, 1025, 2 ** 40, 1e300]))

describe("EventQueue", () => {
  it("an EventQueue is empty at first", () => {
    const queue = new EventQueue()
    assert.deepStrictEqual([queue.size, queue.nextTime, queue.pop()], [0, undefined, undefined])
  })

  it.effect.prop(
    "an EventQueue yields events by time, and ties in insertion order",
    { steps: Schema.Array(Step) },
    ({ steps }) =>
      Effect.sync(() => {
        const queue = new EventQueue()
        let model: Array<{ readonly time: number; readonly event: { readonly run: () => void } }> = []
        const pop = () => {
          const first = model.toSorted((a, b) => a.time - b.time)[0]
          model = model.filter((one) => one !== first)
          assert.strictEqual(queue.nextTime, first?.time)
          assert.strictEqual(queue.pop(), first?.event)
          assert.strictEqual(queue.size, model.length)
        }
        for (const step of steps) {
          if (Option.isNone(step)) {
            pop()
          } else {
            const event = { run: constVoid }
            model.push({ time: step.value, event })
            queue.push(step.value, event)
          }
        }
        while (model.length > 0) pop()
      }),
    { arbitrary: { runs: 500, seed: 1 } }
  )
})
