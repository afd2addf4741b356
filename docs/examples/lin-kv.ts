/**
 * A linearizable key-value store that proxies every request to Maelstrom's `lin-kv` service.
 *
 * Even in a proxy, the errors matter. A failed `cas` returns the service's error 22, which is definite: the request had
 * no effect. If the service times out, the client gets error 0, which is indefinite. Replying with the definite error
 * 11 (temporarily unavailable) would be wrong there.
 *
 * Survives every fault of the nodes and between them, because they are stateless. Only if messages to the service are
 * duplicated (`simulate --service-faults`) can a `cas` succeed and then be reported as failed. In this workload
 * Maelstrom's clients time out after a second, hence the deadline of 800 ms.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Node from "maelstrom-gossip/node/Node"
import * as Message from "maelstrom-gossip/protocol/Message"
import { Value } from "maelstrom-gossip/protocol/Value"
import { LinKv } from "maelstrom-gossip/services/LinKv"

const Read = Handler.layer({
  request: Message.body("read", { key: Value }),
  sends: [Message.body("read_ok", { value: Value })],
  handle: Effect.fnUntraced(function* ({ key }, { reply }) {
    const store = yield* LinKv
    return [reply({ type: "read_ok", value: yield* store.read(key) })]
  })
})

const Write = Handler.layer({
  request: Message.body("write", { key: Value, value: Value }),
  sends: [Message.body("write_ok", {})],
  handle: Effect.fnUntraced(function* ({ key, value }, { reply }) {
    const store = yield* LinKv
    yield* store.write(key, value)
    return [reply({ type: "write_ok" })]
  })
})

const Cas = Handler.layer({
  request: Message.body("cas", { key: Value, from: Value, to: Value }),
  sends: [Message.body("cas_ok", {})],
  handle: Effect.fnUntraced(function* ({ from, key, to }, { reply }) {
    const store = yield* LinKv
    yield* store.cas(key, from, to)
    return [reply({ type: "cas_ok" })]
  })
})

const replyDeadline = Layer.succeed(Node.LatestReply, "800 millis")

export const parts = Layer.mergeAll(Read, Write, Cas, replyDeadline).pipe(Layer.provide(LinKv.layer))
