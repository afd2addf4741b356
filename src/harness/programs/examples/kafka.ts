/**
 * Kafka-style logs on Maelstrom's `lin-kv` service: each log is one value there, and so is each committed offset.
 *
 * `update` appends by compare-and-set, and retries on a conflict. So no two messages get the same offset, and consumers
 * see an append-only log. Every request transfers the entire log, so it should have at most thousands of messages.
 *
 * Survives every fault of the nodes and between them, because they are stateless. If the service is unreachable, a
 * request fails, and a `send` may or may not have taken effect.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Node from "maelstrom-gossip/node/Node"
import * as Message from "maelstrom-gossip/protocol/Message"
import { Value } from "maelstrom-gossip/protocol/Value"
import * as Kv from "maelstrom-gossip/services/Kv"
import { LinKv } from "maelstrom-gossip/services/LinKv"

const Offsets = Schema.Record(Schema.String, Schema.Int)
const Messages = Schema.Array(Schema.Tuple([Schema.Int, Value]))

/** Typed views of the service, one for logs and one for committed offsets. */
const logs = Effect.map(LinKv, (kv) => Kv.schema(kv, { key: Schema.String, value: Messages }))
const committed = Effect.map(LinKv, (kv) => Kv.schema(kv, { key: Schema.String, value: Schema.Int }))

const concurrently = { concurrency: "unbounded" } as const

const Send = Handler.layer({
  request: Message.body("send", { key: Schema.String, msg: Value }),
  sends: [Message.body("send_ok", { offset: Schema.Int })],
  handle: Effect.fnUntraced(function* ({ key, msg }, { reply }) {
    const store = yield* logs
    const log = yield* store.update(`log ${key}`, (before) => [...before, [before.length, msg]], { initial: [] })
    return [reply({ type: "send_ok", offset: log.length - 1 })]
  })
})

const Poll = Handler.layer({
  request: Message.body("poll", { offsets: Offsets }),
  sends: [Message.body("poll_ok", { msgs: Schema.Record(Schema.String, Messages) })],
  handle: Effect.fnUntraced(function* ({ offsets }, { reply }) {
    const store = yield* logs
    const reads = Record.map(offsets, (_, key) => store.readOption(`log ${key}`))
    const found = Record.getSomes(yield* Effect.all(reads, concurrently))
    const msgs = Record.map(found, (log, key) => log.slice(offsets[key]))
    return [reply({ type: "poll_ok", msgs })]
  })
})

const CommitOffsets = Handler.layer({
  request: Message.body("commit_offsets", { offsets: Offsets }),
  sends: [Message.body("commit_offsets_ok", {})],
  handle: Effect.fnUntraced(function* ({ offsets }, { reply }) {
    const store = yield* committed
    // A client that lags must not move a committed offset back.
    const writes = Record.map(offsets, (offset, key) =>
      store.update(`committed ${key}`, (before) => Math.max(before, offset), { initial: offset })
    )
    yield* Effect.all(writes, concurrently)
    return [reply({ type: "commit_offsets_ok" })]
  })
})

const ListCommittedOffsets = Handler.layer({
  request: Message.body("list_committed_offsets", { keys: Schema.Array(Schema.String) }),
  sends: [Message.body("list_committed_offsets_ok", { offsets: Offsets })],
  handle: Effect.fnUntraced(function* ({ keys }, { reply }) {
    const store = yield* committed
    const reads = Record.fromIterableWith(keys, (key) => [key, store.readOption(`committed ${key}`)])
    const found = Record.getSomes(yield* Effect.all(reads, concurrently))
    return [reply({ type: "list_committed_offsets_ok", offsets: found })]
  })
})

const replyDeadline = Layer.succeed(Node.LatestReply, "4 seconds")

export const parts = Layer.mergeAll(Send, Poll, CommitOffsets, ListCommittedOffsets, replyDeadline).pipe(
  Layer.provide(LinKv.layer)
)
