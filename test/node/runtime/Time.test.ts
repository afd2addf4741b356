/** A node's monotonic time: it keeps advancing however the wall clock is set, and so do its components' timers. */
import { assert, describe, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Time from "../../../src/node/runtime/environment/Time.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"

const yearMs = 365 * 86_400_000

/** Wraps the test clock in one whose wall time can be offset. */
const settableClock = Effect.map(Clock.Clock, (clock) => {
  let offsetMs = 0
  const shown: Clock.Clock = {
    sleep: (duration) => clock.sleep(duration),
    monotonicTimeNanosUnsafe: () => clock.monotonicTimeNanosUnsafe(),
    monotonicTimeNanos: clock.monotonicTimeNanos,
    currentTimeMillisUnsafe: () => clock.currentTimeMillisUnsafe() + offsetMs,
    currentTimeMillis: Effect.sync(() => shown.currentTimeMillisUnsafe()),
    currentTimeNanosUnsafe: () => BigInt(Math.round(shown.currentTimeMillisUnsafe() * 1e6)),
    currentTimeNanos: Effect.sync(() => shown.currentTimeNanosUnsafe())
  }
  return { clock: shown, set: (ms: number) => void (offsetMs = ms) }
})

const Hello = body("hello", {})
const { send } = Output.of<typeof Hello.Type>()

/** Says hello every 200 ms. Like many components, it stores the time of its last tick, which survives crashes. */
const greeting = Component.layer({
  name: "greeting",
  requests: union(Hello),
  sends: union(Hello),
  initial: 0,
  due: (last, awake) => Math.max(last, awake) + 200,
  step: (last: number, input, { now }): Component.Step<number, typeof Hello.Type> =>
    input._tag === "Tick" ? [now, [send("n1", { type: "hello" })]] : [last, []]
})

/** One event per second: the wall clock is set, and the node may restart. */
const Event = Schema.Struct({
  offsetMs: Schema.Int.check(Schema.isBetween({ minimum: -50 * yearMs, maximum: 50 * yearMs })),
  restarts: Schema.Boolean
})

describe("the time of a node", () => {
  it.effect.prop(
    "a component that acts every 200 ms does so however often and far the wall clock jumps, restarts included",
    { events: Schema.Array(Event).check(Schema.isMaxLength(6)) },
    Effect.fnUntraced(function* ({ events }) {
      yield* TestClock.setTime(60 * yearMs)
      const { clock, set } = yield* settableClock
      const cluster = yield* Layer.build(TestCluster.layer(greeting, { nodes: ["n0", "n1"], seed: 1 })).pipe(
        Effect.provideService(Clock.Clock, clock)
      )
      const { request, restart, sent } = Context.get(cluster, TestCluster)
      yield* request("n0", { type: "hello" })
      for (const { offsetMs, restarts } of events) {
        set(offsetMs)
        if (restarts) {
          yield* restart("n0")
          yield* request("n0", { type: "hello" })
        }
        yield* sent
        yield* TestClock.adjust(1000)
        const greetings = (yield* sent).filter(({ src }) => src === "n0")
        assert.isTrue(greetings.length >= 4 && greetings.length <= 6, `${greetings.length} in a second`)
      }
    }),
    { arbitrary: { runs: 50, seed: 1 } }
  )

  it.effect("a node's monotonic time never jumps, while its wall time follows the clock when that is set", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      const { clock, set } = yield* settableClock
      const time = Time.start(clock, 0)
      assert.deepInclude(time.read(), { now: 5000, wall: 5000 })
      set(-3000)
      yield* TestClock.adjust(100)
      assert.deepInclude(time.read(), { now: 5100, wall: 2100 })
    })
  )

  it.effect("a node's monotonic time starts no earlier than the last step of the previous process", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      assert.deepInclude(Time.start(yield* Clock.Clock, 7000).read(), { now: 7000, wall: 5000 })
    })
  )

  it.effect("a handler's `now` is the wall clock, not the node's monotonic time", () => {
    const Ask = body("ask", {})
    const Now = body("now", { now: Schema.Int })
    const clockHandler = Handler.layer({
      request: Ask,
      sends: [Now],
      handle: (_, { now, reply }) => Effect.succeed([reply({ type: "now", now })])
    })
    return Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      const { clock, set } = yield* settableClock
      const cluster = yield* Layer.build(TestCluster.layer(clockHandler, { nodes: 1, seed: 1 })).pipe(
        Effect.provideService(Clock.Clock, clock)
      )
      set(-3000)
      assert.strictEqual((yield* Context.get(cluster, TestCluster).ask("n0", { type: "ask" }))["now"], 2000)
    })
  })
})
