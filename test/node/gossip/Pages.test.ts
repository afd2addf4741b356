/** Gossip with a message size limit: values are read in pages, and a value that is too large is refused. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { Gossip, InvalidValue } from "../../../src/node/api/Gossip.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { byteLength, print } from "../../../src/node/protocol/JsonText.ts"
import type { WireBody } from "../../../src/node/protocol/Message.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import type { Outgoing } from "../../../src/node/protocol/Wire.ts"
import { layerRandom } from "../../../src/harness/drivers/testing/TestNode.ts"
import { message, type Parts } from "../runtime/Cluster.ts"

/**
 * Runs a node whose messages have at most `maxBytes`. Returns a function that sends it a request and returns the reply.
 */
const runNode = Effect.fnUntraced(function* (maxBytes: number, parts: Parts = Gossip.layer) {
  const incoming = yield* Queue.unbounded<string>()
  const sent = yield* Queue.unbounded<Outgoing>()
  yield* Node.run(parts).pipe(
    Effect.provideService(Transport, {
      members: Stream.succeed({ self: "n1", nodes: ["n1"] }),
      incoming: Stream.fromQueue(incoming),
      send: (messages) => Queue.offerAll(sent, messages),
      maxBytes
    }),
    Effect.provide(layerRandom(1)),
    Effect.forkScoped
  )
  return Effect.fnUntraced(function* (request: WireBody) {
    yield* Queue.offer(incoming, print(message({ msg_id: 1, ...request })))
    const { body } = yield* Queue.take(sent)
    const text = print(body)
    assert.isAtMost(byteLength(text), maxBytes)
    return JSON.parse(text)
  })
})

describe("a node whose messages have a limit", () => {
  it.effect("paged reads give all values, oldest first, each page within the size limit", () =>
    Effect.gen(function* () {
      const ask = yield* runNode(5000)
      const values = Array.from({ length: 100 }, (_, index) => `${index} ${"ä".repeat(10 * index)}`)
      for (const value of values)
        assert.strictEqual((yield* ask({ type: "broadcast", message: value })).type, "broadcast_ok")
      const read: Array<Value> = []
      for (let after = 0; after < 100;) {
        const { messages, next } = yield* ask({ type: "read", after })
        assert.isNotEmpty(messages)
        read.push(...messages)
        assert.strictEqual(next, read.length)
        after = next
      }
      assert.deepStrictEqual(read, values)
      assert.deepInclude(yield* ask({ type: "read", after: 100 }), { messages: [], next: 100 })
      assert.deepInclude(yield* ask({ type: "read", after: 200 }), { messages: [], next: 100 })
      assert.deepInclude(yield* ask({ type: "read", limit: 2 }), { messages: values.slice(0, 2), next: 2 })
    })
  )

  it.effect("a value that fits into no message is refused, and one that just fits is accepted", () =>
    Effect.gen(function* () {
      const ask = yield* runNode(5000)
      const refused = yield* ask({ type: "broadcast", message: "x".repeat(4700) })
      assert.deepInclude(refused, { type: "error", code: 12 })
      assert.match(refused.text, /5000 bytes/)
      assert.deepInclude(yield* ask({ type: "broadcast", message: "x".repeat(4500) }), { type: "broadcast_ok" })
      assert.strictEqual((yield* ask({ type: "gossip_stats" })).unique_messages, 1)
    })
  )

  it.effect("a value that is too large is refused by `Gossip.add`, too", () =>
    Effect.gen(function* () {
      const refused = yield* Queue.unbounded<InvalidValue>()
      const adding = Gossip.use(({ add }) =>
        Effect.flatMap(Effect.flip(add("x".repeat(5000))), (error) => Queue.offer(refused, error))
      )
      yield* runNode(5000, Layer.provideMerge(Layer.effectDiscard(Effect.forkScoped(adding)), Gossip.layer))
      assert.match((yield* Queue.take(refused)).message, /too large/)
    })
  )

  it.effect("`configure` cannot raise message_bytes above the transport's limit", () =>
    Effect.gen(function* () {
      const ask = yield* runNode(5000)
      yield* ask({ type: "configure", message_bytes: 9000 })
      yield* ask({ type: "configure", profile: "fast" })
      assert.strictEqual((yield* ask({ type: "gossip_status" })).settings.message_bytes, 5000)
    })
  )
})
