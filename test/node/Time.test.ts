/**
 * The time of a node: it goes on whatever happens to the clock of its machine, and so do the parts that wait for it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import * as Component from "../../src/node/Component.ts"
import * as Handler from "../../src/node/Handler.ts"
import * as Output from "../../src/node/Output.ts"
import * as Time from "../../src/node/Time.ts"
import { body, union } from "../../src/protocol/Message.ts"
import { TestCluster } from "../../src/harness/drivers/testing/TestCluster.ts"

const year = 365 * 86_400_000

/** The clock of the test as a machine shows it whose clock can be set. */
const machine = Effect.map(Clock.Clock, (clock) => {
  let off = 0
  const shown: Clock.Clock = {
    sleep: (duration) => clock.sleep(duration),
    monotonicTimeNanosUnsafe: () => clock.monotonicTimeNanosUnsafe(),
    monotonicTimeNanos: clock.monotonicTimeNanos,
    currentTimeMillisUnsafe: () => clock.currentTimeMillisUnsafe() + off,
    currentTimeMillis: Effect.sync(() => shown.currentTimeMillisUnsafe()),
    currentTimeNanosUnsafe: () => BigInt(Math.round(shown.currentTimeMillisUnsafe() * 1e6)),
    currentTimeNanos: Effect.sync(() => shown.currentTimeNanosUnsafe())
  }
  return { clock: shown, set: (ms: number) => void (off = ms) }
})

const Hello = body("hello", {})
const { send } = Output.of<typeof Hello.Type>()

/** Says hello every 200 ms. Like many a component, it keeps when it last did so, through crashes too. */
const greeting = Component.layer({
  name: "greeting",
  requests: union(Hello),
  sends: union(Hello),
  initial: 0,
  due: (last, awake) => Math.max(last, awake) + 200,
  step: (last: number, input, { now }): Component.Step<number, typeof Hello.Type> =>
    input._tag === "Tick" ? [now, [send("n1", { type: "hello" })]] : [last, []]
})

/** What happens a second after the last event: the machine's clock is set, and perhaps the node starts again. */
const Event = Schema.Struct({
  off: Schema.Int.check(Schema.isBetween({ minimum: -50 * year, maximum: 50 * year })),
  restarts: Schema.Boolean
})

describe("the time of a node", () => {
  it.effect.prop(
    "a component that acts every 200 ms does so however often and far the machine's clock jumps, restarts included",
    { events: Schema.Array(Event).check(Schema.isMaxLength(6)) },
    Effect.fnUntraced(function* ({ events }) {
      yield* TestClock.setTime(60 * year)
      const { clock, set } = yield* machine
      const cluster = yield* Layer.build(TestCluster.layer(greeting, { nodes: ["n0", "n1"], seed: 1 })).pipe(
        Effect.provideService(Clock.Clock, clock)
      )
      const { request, restart, sent } = Context.get(cluster, TestCluster)
      yield* request("n0", { type: "hello" })
      for (const { off, restarts } of events) {
        set(off)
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

  it.effect("the time of a node never jumps, and the machine's time beside it shows by how much that was set", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      const { clock, set } = yield* machine
      const time = Time.start(clock, 0)
      assert.deepInclude(time.read(), { now: 5000, wall: 5000 })
      set(-3000)
      yield* TestClock.adjust(100)
      assert.deepInclude(time.read(), { now: 5100, wall: 2100 })
    })
  )

  it.effect("the time of a node begins no earlier than the last step of the process before", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      assert.deepInclude(Time.start(yield* Clock.Clock, 7000).read(), { now: 7000, wall: 5000 })
    })
  )

  it.effect("handlers are told the machine's time, not that of the node, because they wait for none", () => {
    const Ask = body("ask", {})
    const Now = body("now", { now: Schema.Int })
    const telling = Handler.layer({
      request: Ask,
      sends: [Now],
      handle: (_, { now, reply }) => Effect.succeed([reply({ type: "now", now })])
    })
    return Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      const { clock, set } = yield* machine
      const cluster = yield* Layer.build(TestCluster.layer(telling, { nodes: 1, seed: 1 })).pipe(
        Effect.provideService(Clock.Clock, clock)
      )
      set(-3000)
      assert.strictEqual((yield* Context.get(cluster, TestCluster).ask("n0", { type: "ask" }))["now"], 2000)
    })
  })
})
