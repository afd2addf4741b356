import type { IncomingMessage } from "node:http"
import { PassThrough } from "node:stream"
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Latch from "effect/Latch"
import * as TestClock from "effect/testing/TestClock"
import { limits } from "../../../src/service/http/Limits.ts"
import { problem } from "../../../src/service/http/Responses.ts"
import * as Uploads from "../../../src/service/http/Uploads.ts"

const nextTurn = Effect.callback<void>((resume) => void setImmediate(() => resume(Effect.void)))

const pass = (ms: number) => Effect.all([nextTurn, TestClock.adjust(ms), nextTurn])

/** Begins an upload. Without a length, it is chunked. */
const begin = Effect.fnUntraced(function* <A>(
  receive: Uploads.Receive,
  length: number | undefined,
  use: (body: Uint8Array) => Effect.Effect<A>
) {
  const incoming = Object.assign(new PassThrough(), { headers: { "content-length": length?.toString() } })
  const received = receive(incoming as unknown as IncomingMessage, limits.bodyBytes, use)
  return { incoming, fiber: yield* Effect.forkChild(received, { startImmediately: true }) }
})

const lengthOf = ({ length }: Uint8Array) => Effect.succeed(length)

/** How many of the largest bodies fit into the limit. */
const fitting = limits.uploadBytes / limits.bodyBytes

it.effect.each([
  { count: 40, bytes: 60_000, isChunked: false },
  { count: 500, bytes: 60_000, isChunked: true },
  { count: 60, bytes: 1_000_000, isChunked: false }
])("slow uploads that pause for seconds all succeed: %j", ({ bytes, count, isChunked }) =>
  Effect.gen(function* () {
    const receive = Uploads.make()
    const uploads = yield* Effect.replicateEffect(begin(receive, isChunked ? undefined : bytes, lengthOf), count)
    for (let part = 0; part < 10; part++) {
      for (const { incoming } of uploads) incoming.write(new Uint8Array(bytes / 10))
      yield* pass(2500)
    }
    for (const { incoming } of uploads) incoming.end()
    assert.deepStrictEqual(yield* Fiber.joinAll(uploads.map(({ fiber }) => fiber)), Arr.replicate(bytes, count))
  })
)

it.effect("beyond the limit, large uploads are left unread, and get their turns in the order of their arrival", () =>
  Effect.gen(function* () {
    const [receive, written] = [Uploads.make(), yield* Latch.make()]
    const order: Array<number> = []
    const head = 2 * limits.smallBodyBytes
    const fibers = yield* Effect.forEach(
      Arr.range(1, 4 * fitting),
      Effect.fnUntraced(function* (index) {
        const use = () => Effect.suspend(() => (order.push(index), written.await))
        const { fiber, incoming } = yield* begin(receive, limits.bodyBytes, use)
        incoming.write(new Uint8Array(head))
        incoming.end(new Uint8Array(limits.bodyBytes - head))
        yield* Effect.andThen(nextTurn, nextTurn)
        return fiber
      })
    )
    assert.closeTo(order.length, 2 * fitting, 1)
    const small = yield* begin(receive, 1, lengthOf)
    small.incoming.end("1")
    assert.strictEqual(yield* Fiber.join(small.fiber), 1)
    yield* written.open
    yield* Fiber.joinAll(fibers)
    assert.deepStrictEqual(order, Arr.range(1, 4 * fitting))
  })
)

it.effect("an upload that sends nothing loses its turn to one that waits, and one that trickles keeps it", () =>
  Effect.gen(function* () {
    const receive = Uploads.make()
    const send = Effect.fnUntraced(function* (bytes: number) {
      const upload = yield* begin(receive, undefined, lengthOf)
      upload.incoming.write(new Uint8Array(bytes))
      yield* nextTurn
      return upload
    })
    const head = 2 * limits.smallBodyBytes
    yield* Effect.replicateEffect(send(limits.bodyBytes), fitting)
    const [trickling, silent] = [yield* send(head), yield* send(head)]
    yield* Effect.replicateEffect(send(head), fitting - 1)
    const last = yield* send(head)
    last.incoming.end()
    for (let tick = 0; tick < 3; tick++) {
      trickling.incoming.write("1")
      yield* pass(500)
    }
    trickling.incoming.end()
    assert.strictEqual((yield* Effect.flip(Fiber.join(silent.fiber))).status, 503)
    assert.deepStrictEqual(yield* Fiber.joinAll([trickling.fiber, last.fiber]), [head + 3, head])
  })
)

it("an error that quotes a long part of its request is short, and keeps both ends", () => {
  const body = problem({ status: 400, detail: `entries: ${"x".repeat(900_000)} is unknown` }).content?.body ?? ""
  assert.isBelow(body.length, 5000)
  assert.match(body, /entries: x+…x+ is unknown/)
})
