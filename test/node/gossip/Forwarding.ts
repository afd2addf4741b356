/** Sends gossip to a node, and checks what the node stores and forwards. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import type { Envelope } from "../../../src/node/protocol/Wire.ts"
import { init, layerGossip, message, names } from "../runtime/Cluster.ts"

export const gossip = (src: string, ...messages: ReadonlyArray<Value>) => message({ type: "gossip", messages }, src)

/** An initialized node in a cluster of `count`. */
export const started = Effect.fnUntraced(function* (count: number) {
  const test = yield* TestNode
  yield* test.lines(init(count))
  return test
})

export const known = Effect.gen(function* () {
  const [answer] = yield* (yield* TestNode).send(message({ type: "read", msg_id: 100 }))
  return answer?.body["messages"]
})

/** The receiver and the values of each `gossip`. */
export const forwarded = (sent: ReadonlyArray<Envelope>) =>
  sent.flatMap(({ body, dest }) => (body["type"] === "gossip" ? [[dest, body["messages"]] as const] : []))

export const receivers = (sent: ReadonlyArray<Envelope>) => forwarded(sent).map(([dest]) => dest)

export const Traffic = Schema.Struct({
  fanout: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 6 })),
  cluster: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 6 })),
  messages: Schema.Array(
    Schema.Struct({
      from: Schema.Literals(["c1", "n2", "n3", "n4"]),
      values: Schema.Array(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 20 })))
    })
  ),
  seed: Schema.Int
})

export const assertForwardsOnce = ({ cluster, fanout, messages, seed }: typeof Traffic.Type) =>
  Effect.gen(function* () {
    const test = yield* started(cluster)
    const learned = new Set<number>()
    for (const { from, values } of messages) {
      const fresh = [...new Set(values)].filter((value) => !learned.has(value))
      const sent = yield* test.send(gossip(from, ...values))
      const peers = names(cluster).filter((name) => name !== "n1" && name !== from)
      const to = receivers(sent)
      assert.lengthOf(to, fresh.length === 0 ? 0 : Math.min(fanout, peers.length))
      assert.strictEqual(new Set(to).size, to.length)
      for (const peer of to) assert.include(peers, peer)
      for (const [, batches] of forwarded(sent)) assert.deepStrictEqual(batches, fresh)
      for (const value of fresh) learned.add(value)
    }
    assert.deepStrictEqual(yield* known, [...learned])
  }).pipe(Effect.provide(layerGossip({ seed, settings: { fanout } })))
