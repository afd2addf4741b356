import { assert, it } from "@effect/vitest"
import { Effect, Layer, Random, Stream } from "effect"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"
import * as Node from "maelstrom-gossip/node/Node"
import { Transport } from "maelstrom-gossip/node/Transport"
import type { Outgoing } from "maelstrom-gossip/protocol/Wire"

const input = [
  { src: "c0", dest: "n1", body: { type: "init", node_id: "n1", node_ids: ["n1", "n2", "n3", "n4", "n5"] } },
  { src: "c1", dest: "n1", body: { type: "broadcast", msg_id: 1, message: 42 } },
  { src: "c1", dest: "n1", body: { type: "read", msg_id: 2 } },
  { src: "c1", dest: "n1", body: { type: "gossip_stats", msg_id: 3 } }
]

it.effect("n1 forwards a new value to its first two peers", () =>
  Effect.gen(function* () {
    const sent: Array<Outgoing> = []
    const random = Layer.succeed(Random.Random, { nextDoubleUnsafe: () => 0.999, nextIntUnsafe: () => 0 })
    const transport = Layer.succeed(Transport, {
      incoming: Stream.fromArray(input.map((message) => JSON.stringify(message))),
      send: (messages) => Effect.sync(() => sent.push(...messages))
    })

    yield* Node.run(Layer.provide(Gossip.layer, random)).pipe(Effect.provide(transport))

    const peers = sent.filter(({ body }) => body.type === "gossip").map(({ dest }) => dest)
    assert.deepStrictEqual(peers, ["n2", "n3"])
    const replyTo = (id: number) => sent.find(({ in_reply_to }) => in_reply_to === id)?.body
    assert.deepStrictEqual(replyTo(2), { type: "read_ok", messages: [42] })
    assert.deepInclude(replyTo(3), { broadcasts_received: 1, gossip_messages_sent: 2 })
  })
)
