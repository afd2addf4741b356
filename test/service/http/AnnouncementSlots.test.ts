/** The limit of announcements over HTTP, at a node whose announcements and withdrawals are slow. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as TestClock from "effect/testing/TestClock"
import { Self } from "../../../src/node/runtime/loop/Self.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import type { Exchange } from "../../../src/service/http/Connections.ts"
import * as Gate from "../../../src/service/http/Gate.ts"
import * as MapHandlers from "../../../src/service/http/handlers/Map.ts"
import { limits } from "../../../src/service/http/Limits.ts"
import * as Announcer from "../../../src/service/map/Announcer.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"

const writeMs = 10
const exchange = { client: { stalledMs: () => 0, reset: constVoid } } as unknown as Exchange

/** The real handler and the real announcer. Each of their writes to the map takes `writeMs`. */
const start = Effect.gen(function* () {
  const write = Effect.as(Effect.sleep(writeMs), "version")
  const { hold } = Announcer.make<void, never>(() => write)
  const map = Layer.mock(ReplicatedMap, {
    announce: (key) => hold(key, { announce: write, onLost: () => Effect.void })
  })
  const node = yield* Layer.build(
    Layer.mergeAll(map, Self.layer, Layer.effect(State.NodeState, Ref.make(State.initial)))
  )
  const { announce } = yield* Effect.provide(
    Effect.flatMap(Gate.make, (gate) => MapHandlers.make(gate, (_exchange, _maxBytes, use) => use(1))),
    node
  )
  const counts = { announced: 0, refused: 0, unfinished: 0 }
  let key = 0
  /** Forks a request, which keeps its announcement until `close` ends or the fiber is interrupted. */
  const connect = (close: Effect.Effect<void>) =>
    Effect.suspend(
      () => (counts.unfinished++, announce({ exchange, params: { key: `${key++}` }, query: undefined as never }))
    ).pipe(
      Effect.matchEffect({
        onFailure: () => Effect.succeed(counts.refused++),
        onSuccess: () => (counts.announced++, close)
      }),
      Effect.scoped,
      Effect.ensuring(Effect.sync(() => counts.unfinished--)),
      Effect.forkDetach({ startImmediately: true })
    )
  return { connect, counts }
})

const drain = TestClock.adjust(3 * limits.announcements * writeMs)

it.effect("closed announcements free their slots before they are withdrawn, and the limit still holds", () =>
  Effect.gen(function* () {
    const { connect, counts } = yield* start
    const closed = yield* Effect.replicateEffect(connect(Effect.never), limits.announcements)
    yield* drain
    for (const fiber of closed) fiber.interruptUnsafe()
    const open = yield* Effect.replicateEffect(connect(Effect.never), limits.announcements + 1)
    yield* drain
    assert.deepStrictEqual(counts, {
      announced: 2 * limits.announcements,
      refused: 1,
      unfinished: limits.announcements
    })
    // The end of a withdrawal has not freed the slot of a later announcement.
    yield* connect(Effect.never)
    assert.strictEqual(counts.refused, 2)
    yield* Effect.all([Fiber.interruptAll(open), drain], { concurrency: 2 })
  })
)

it.effect.each(["close", "reset"])(
  "if clients announce and %s their connections without a pause, pending requests never exceed twice the limit",
  (ending) =>
    Effect.gen(function* () {
      const { connect, counts } = yield* start
      let peak = 0
      for (let round = 0; round < 4 * limits.announcements; round++) {
        for (let client = 0; client < 4; client++) {
          const fiber = yield* connect(ending === "close" ? Effect.void : Effect.never)
          if (ending === "reset") fiber.interruptUnsafe()
        }
        peak = Math.max(peak, counts.unfinished)
        yield* TestClock.adjust(writeMs)
      }
      assert.isAbove(counts.refused, 0)
      assert.isAtMost(peak, 2 * limits.announcements)
      yield* drain
      assert.strictEqual(counts.unfinished, 0)
    })
)
