/**
 * Node clocks: skew, faults and timer lateness, in isolation and in a complete run.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Scheduler from "effect/Scheduler"
import * as Schema from "effect/Schema"
import { offsetAfter } from "../../../src/harness/faults/Clock.ts"
import { ClockError, type History } from "../../../src/harness/history/History.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { Topology, TopologyOk } from "../../../src/node/protocol/Broadcast.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { type ClockSettings, startEpochMs, NodeClock } from "../../../src/harness/world/time/NodeClock.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { sharedSet } from "../drivers/simulation/Programs.ts"

/** A node's clock, and a way to run an effect on it until no event is left. */
const make = Effect.fnUntraced(function* (clocks: Partial<ClockSettings> = {}, seed = "clock") {
  const time = new VirtualTime()
  const clock = new NodeClock(time, yield* seeded(seed), { ...Scenario.defaults, ...clocks })
  const context = yield* Effect.context()
  return {
    time,
    clock,
    run: (effect: Effect.Effect<unknown>) => {
      effect.pipe(
        Effect.provideService(
          Clock.Clock,
          clock.service((wake) => wake())
        ),
        Effect.provideService(Scheduler.Scheduler, time.scheduler),
        Effect.runForkWith(context)
      )
      while (!time.isIdle) time.step()
    }
  }
})

const count = 1000

/** The actual durations of consecutive 10 ms sleeps. */
const naps = Effect.fnUntraced(function* (clocks: Partial<ClockSettings>, seed?: string) {
  const { run, time } = yield* make(clocks, seed)
  const took: Array<number> = []
  const nap = Effect.suspend(() => {
    const start = time.now
    return Effect.andThen(
      Effect.sleep(10),
      Effect.sync(() => took.push(time.now - start))
    )
  })
  run(Effect.repeat(nap, { times: count - 1 }))
  assert.lengthOf(took, count)
  return took
})

describe("timers", () => {
  it.effect("timers fire late by a uniform fraction of the maximum lateness", () =>
    Effect.gen(function* () {
      const late = (yield* naps({ timer_lateness: 1.2 })).map((took) => took - 10)
      // Times are rounded to ns.
      for (const one of late) assert.isTrue(one > -1e-5 && one < 1.2 + 1e-5, String(one))
      const mean = late.reduce((sum, one) => sum + one, 0) / count
      assert.approximately(mean, 0.6, (3 * 1.2) / Math.sqrt(12 * count))
      assert.isBelow(Math.min(...late), 0.05)
      assert.isAbove(Math.max(...late), 1.15)
    })
  )

  it.effect("timers are exact if the lateness is 0", () =>
    Effect.gen(function* () {
      for (const took of yield* naps({ timer_lateness: 0 })) assert.strictEqual(took, 10)
    })
  )

  it.effect("timers of different nodes are late by different times", () =>
    Effect.gen(function* () {
      assert.notDeepEqual(yield* naps({}, "one"), yield* naps({}, "other"))
    })
  )

  it.live("by default, the timers of every node in a run are up to 1.2 ms late", () =>
    Effect.gen(function* () {
      const interval = 100
      const { nodes, transmissions } = yield* Simulation.run({
        scenario: { ...Scenario.defaults, latency: 20 },
        parts: Component.layer(sharedSet(interval))
      })
      for (const node of nodes) {
        const shares = transmissions.filter(({ src, type }) => src === node && type === "share")
        const times = Arr.dedupe(shares.map(({ sent }) => sent))
        const late = times.slice(1).map((at, index) => at - (times[index] ?? 0) - interval)
        assert.isAbove(late.length, 100)
        // A node truncates time to integer ms.
        for (const one of late) assert.isTrue(one > -1 - 1e-5 && one < 1.2 + 1e-5, `${node}: ${one}`)
        assert.isAbove(Math.max(...late), 0.6)
      }
    })
  )
})

const Time = Message.body("time", { wall: Schema.Finite })
const Sent = Message.union(TopologyOk, Time)
const { reply, send } = Output.of<typeof Sent.Type>()

/** How often a node reports its clock, in ms. */
const interval = 100

/** The time and its error are each rounded to integer ms. */
const rounding = 1.5

const initial: { readonly due: number | undefined } = { due: undefined }

/** A node that periodically sends its wall-clock time to another. */
const reportsTime = Component.layer({
  name: "time",
  requests: Message.union(Topology, Time),
  sends: Sent,
  initial,
  due: ({ due }, awake) => due ?? awake,
  step: (state, input, { nodes, now, self, wall = now }) => {
    if (input._tag === "Received") {
      return [state, input.message.type === "topology" ? [reply({ type: "topology_ok" })] : []]
    }
    const other = nodes.find((node) => node !== self) ?? ""
    return [{ due: now + interval }, input._tag === "Tick" ? [send(other, { type: "time", wall })] : []]
  }
})

const isTime = Schema.is(Time)

/** The true time of each tick of a node, and the offset of the time that it reported. */
const ticks = ({ transmissions }: History, node: string) =>
  transmissions.flatMap(({ sent, src, text }) => {
    const { body } = Result.getOrThrow(Wire.envelope(text))
    return src === node && isTime(body) ? [{ at: sent, off: body.wall - startEpochMs - sent }] : []
  })

/** The readings of many differently seeded clocks at this time. */
const shownAt = (at: number, clocks: Partial<ClockSettings>) =>
  Effect.forEach(
    Array.from({ length: count }, (_, seed) => String(seed)),
    Effect.fnUntraced(function* (seed) {
      const { clock, time } = yield* make(clocks, seed)
      time.at(at, () => undefined)
      while (!time.isIdle) time.step()
      return clock.service((wake) => wake()).currentTimeMillisUnsafe()
    })
  )

describe("a clock", () => {
  it.effect("a correct clock shows the start epoch plus the time since the start of the run", () =>
    Effect.gen(function* () {
      for (const shown of yield* shownAt(1234.5, { clock_skew: 0 })) assert.strictEqual(shown, startEpochMs + 1234.5)
    })
  )

  it.effect("a skewed clock is off by a uniform fraction of the maximum skew, in either direction", () =>
    Effect.gen(function* () {
      const off = (yield* shownAt(1000, { clock_skew: 50 })).map((shown) => shown - startEpochMs - 1000)
      for (const one of off) assert.isAtMost(Math.abs(one), 50)
      const mean = off.reduce((sum, one) => sum + one, 0) / count
      assert.approximately(mean, 0, (3 * 100) / Math.sqrt(12 * count))
      assert.isBelow(Math.min(...off), -48)
      assert.isAbove(Math.max(...off), 48)
    })
  )

  it.effect("a clock shows the same in ms and in ns", () =>
    Effect.gen(function* () {
      const { run } = yield* make({ clock_skew: 1000 })
      const shown: Array<readonly [millis: number, nanos: bigint]> = []
      run(
        Effect.gen(function* () {
          yield* Effect.sleep(20)
          shown.push([yield* Clock.currentTimeMillis, yield* Clock.currentTimeNanos])
        })
      )
      for (const [millis, nanos] of shown) assert.approximately(Number(nanos) / 1e6, millis, 1e-6)
      assert.lengthOf(shown, 1)
    })
  )

  it.effect("a clock does not show a time before the epoch, however wrong it is", () =>
    Effect.gen(function* () {
      const clock_skew = Scenario.ranges.clock_skew.maximum
      for (const shown of yield* shownAt(0, { clock_skew })) assert.isAbove(shown, 0)
    })
  )

  it.live("skew is constant throughout a run, and different for each node", () =>
    Effect.gen(function* () {
      const history = yield* Simulation.run({
        scenario: { ...Scenario.defaults, clock_skew: 5000 },
        parts: reportsTime
      })
      const skews = history.nodes.map((node) => {
        const [first = Number.NaN, ...others] = ticks(history, node).map(({ off }) => off)
        assert.isAbove(others.length, 100)
        for (const other of others) assert.approximately(other, first, rounding)
        return first
      })
      assert.isTrue(skews.every((skew) => Math.abs(skew) <= 5000))
      assert.isAbove(Math.max(...skews) - Math.min(...skews), 1000)
    })
  )
})

describe("a clock fault", () => {
  /** A clock's offsets at these times, if it has this error from 1000 to 2000 ms. */
  const offAt = Effect.fnUntraced(function* (error: ClockError, times: ReadonlyArray<number>) {
    const { clock, time } = yield* make()
    const { currentTimeMillisUnsafe: now } = clock.service((wake) => wake())
    const off: Array<number> = []
    time.at(1000, () => clock.set((elapsed) => offsetAfter(error, elapsed)))
    time.at(2000, () => clock.set(undefined))
    for (const at of times) time.at(at, () => off.push(now() - startEpochMs - at))
    while (!time.isIdle) time.step()
    return off
  })

  const times = [999, 1000, 1099, 1100, 1200, 1999, 2000]

  it.effect.each([
    { error: ClockError.Offset({ offset: -300 }), off: [0, -300, -300, -300, -300, -300, 0] },
    { error: ClockError.Drift({ rate: 0.5 }), off: [0, 0, 49.5, 50, 100, 499.5, 0] },
    { error: ClockError.Jumps({ offsets: [20, -40], every: 100 }), off: [0, 20, 20, -40, 20, -40, 0] }
  ])("a clock has the error $error._tag while the fault lasts", ({ error, off }) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* offAt(error, times), off)
    })
  )

  it.effect.each([
    ClockError.Offset({ offset: 5000 }),
    ClockError.Drift({ rate: 0.5 }),
    ClockError.Jumps({ offsets: [-500, 500], every: 7 })
  ])("a clock fault does not change how long a sleep takes ($_tag)", (error) =>
    Effect.gen(function* () {
      const { clock, run, time } = yield* make({ timer_lateness: 0 })
      const woken: Array<number> = []
      time.at(50, () => clock.set((elapsed) => offsetAfter(error, elapsed)))
      const wake = Effect.sync(() => woken.push(time.now))
      run(Effect.repeat(Effect.andThen(Effect.sleep(100), wake), { times: 2 }))
      assert.deepStrictEqual(woken, [100, 200, 300])
    })
  )

  it.live("a clock fault changes the wall time that nodes see, but every tick still comes when it is due", () =>
    Effect.gen(function* () {
      const scenario = { ...Scenario.defaults, nemesis: ["clock" as const], nemesis_interval: 1000, clock_offset: 300 }
      const history = yield* Simulation.run({ scenario, parts: reportsTime })
      assert.deepStrictEqual(history.defects, [])
      assert.isAbove(history.faults.length, 3)
      const seen = new Set<string>()
      for (const node of history.nodes) {
        const all = ticks(history, node)
        for (const [index, { at }] of all.slice(1).entries()) {
          const waited = at - (all[index]?.at ?? 0)
          // A node truncates time to integer ms, and its timers are slightly late.
          assert.isTrue(waited > interval - 1 && waited < interval + 1 + scenario.timer_lateness, `${node}: ${waited}`)
        }
        for (const { errors, from, to } of history.faults.flatMap(({ fault, ...period }) =>
          fault._tag === "Clock" ? [{ ...period, errors: new Map(fault.errors) }] : []
        )) {
          const error = errors.get(node)
          for (const { at, off } of all.filter((tick) => from < tick.at && tick.at < to)) {
            if (error === undefined) assert.approximately(off, 0, rounding)
            else if (error._tag === "Offset") assert.approximately(off, error.offset, rounding)
            else if (error._tag === "Drift") assert.approximately(off, error.rate * (at - from), rounding)
            else assert.isTrue(error.offsets.some((offset) => Math.abs(off - offset) <= rounding))
            seen.add(error?._tag ?? "right")
          }
        }
      }
      assert.sameMembers([...seen], ["right", "Offset", "Drift", "Jumps"])
    })
  )
})
