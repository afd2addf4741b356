/** The bounded queue of incoming NATS messages. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Stream from "effect/Stream"
import * as Inbox from "../../../src/service/nats/Inbox.ts"

describe("Inbox", () => {
  it.effect("when the inbox overflows, the oldest messages are dropped and counted", () =>
    Effect.gen(function* () {
      let dropped = 0
      const { messages, offer } = yield* Inbox.make<{ payload: Uint8Array; index: number }>(() => dropped++)
      const megabyte = new Uint8Array(1024 * 1024)
      for (let index = 0; index < 100; index++) offer({ index, payload: megabyte })
      const kept = 100 - dropped
      assert.isAbove(dropped, 0)
      assert.isAbove(kept, 50)
      const left = yield* Stream.runCollect(Stream.take(messages, kept))
      assert.deepStrictEqual(
        left.map(({ index }) => index),
        Array.from({ length: kept }, (_, index) => dropped + index)
      )
    })
  )
})

it.effect("a burst of small messages is handed over in slices, whole and in order", () =>
  Effect.gen(function* () {
    const inbox = yield* Inbox.make<{ payload: Uint8Array; index: number }>(() => assert.fail("dropped"))
    const burst = Array.from({ length: 500 }, (_, index) => ({ payload: new Uint8Array(80), index }))
    for (const message of burst) inbox.offer(message)
    const chunks = yield* inbox.messages.pipe(Stream.take(burst.length), Stream.chunks, Stream.runCollect)
    assert.deepStrictEqual(chunks.flat(), burst)
    assert.isAtMost(Math.max(...chunks.map(({ length }) => length)), 128)
  })
)

it.effect.each([
  { unit: "messages", payloadBytes: 80, perChunk: 128 },
  { unit: "bytes", payloadBytes: 64 * 1024, perChunk: 2 }
])(
  "the inbox reports a backlog only while more than four chunks wait, counted in $unit",
  ({ payloadBytes, perChunk }) =>
    Effect.gen(function* () {
      const reports: Array<boolean> = []
      const inbox = yield* Inbox.make(() => assert.fail("dropped")).pipe(
        Effect.provideService(Inbox.ReportBacklog, (hasBacklog) => void reports.push(hasBacklog))
      )
      const message = { payload: new Uint8Array(payloadBytes) }
      for (let count = 0; count < 4 * perChunk; count++) inbox.offer(message)
      assert.notInclude(reports, true)
      inbox.offer(message)
      assert.isTrue(reports.at(-1))
      yield* Stream.runHead(inbox.messages)
      assert.isFalse(reports.at(-1))
    })
)

it.effect.each([0, 600])(
  "an inbox that is ended hands over the chosen of %i waiting messages, and no later one",
  (count) =>
    Effect.gen(function* () {
      const inbox = yield* Inbox.make<{ payload: Uint8Array; index: number }>(() => assert.fail("dropped"))
      const early = Array.from({ length: count }, (_, index) => ({ payload: new Uint8Array(80), index }))
      const isEven = ({ index }: { index: number }) => index % 2 === 0
      early.forEach(inbox.offer)
      const ending = yield* Effect.forkChild(inbox.end(isEven), { startImmediately: true })
      // More than the inbox holds, so they would also displace the early messages.
      const megabyte = new Uint8Array(1024 * 1024)
      for (let late = 0; late < 100; late++) inbox.offer({ payload: megabyte, index: -2 })
      assert.isUndefined(ending.pollUnsafe())
      assert.deepStrictEqual(yield* Stream.runCollect(inbox.messages), early.filter(isEven))
      yield* Fiber.join(ending)
    })
)

it.effect("ending an empty inbox wakes the reader that waits for a message", () =>
  Effect.gen(function* () {
    const inbox = yield* Inbox.make(() => assert.fail("dropped"))
    const reading = yield* Effect.forkChild(Stream.runCollect(inbox.messages), { startImmediately: true })
    yield* inbox.end(() => true)
    assert.isEmpty(yield* Fiber.join(reading))
  })
)
