/**
 * A linearizable key-value store on Maelstrom's service `lin-kv`: every node passes each request on to it.
 *
 * That is a proxy, and yet the errors are what matters. The service refuses a `cas` that finds another value, and its error 22
 * goes to the client as it is: the request surely had no effect. If the service does not answer in time, the client gets error 0:
 * nobody can tell. Whoever said 11 there, "try again", would be lying.
 *
 * Survives every fault of the nodes and between them, because they remember nothing. Only if messages to the service arrive twice
 * (`simulate --service-faults`), a `cas` may succeed and then be refused. Clients in Maelstrom wait for a second here, hence the
 * 800 ms.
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

const inTime = Layer.succeed(Node.LatestReply, "800 millis")

export const parts = Layer.mergeAll(Read, Write, Cas, inTime).pipe(Layer.provide(LinKv.layer))
