/**
 * Strict serializable transactions on lists, the strongest of Jepsen's consistency models.
 *
 * The entire database is one value in Maelstrom's `lin-kv` service. A node reads it, applies the transaction to its
 * copy, and writes the copy back by compare-and-set. On a conflict it retries. Every request transfers all lists, so
 * they should have at most thousands of elements.
 *
 * Survives every fault of the nodes and between them, because they are stateless. If the service is unreachable, a
 * request fails, and the transaction may or may not have committed.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Node from "maelstrom-gossip/node/Node"
import * as Message from "maelstrom-gossip/protocol/Message"
import { Value } from "maelstrom-gossip/protocol/Value"
import * as Kv from "maelstrom-gossip/services/Kv"
import { LinKv } from "maelstrom-gossip/services/LinKv"

const Steps = Schema.Array(Schema.Tuple([Schema.Literals(["r", "append"]), Schema.Int, Value]))
const Lists = Schema.Record(Schema.String, Schema.Array(Value))

/** Applies a transaction. Returns the new lists, and the micro-operations with their read results. */
const perform = (before: typeof Lists.Type, txn: typeof Steps.Type) => {
  const lists: Record<string, ReadonlyArray<Value>> = { ...before }
  const done = txn.map(([f, key, value]) => {
    if (f === "r") return [f, key, lists[key] ?? null] as const
    lists[key] = [...(lists[key] ?? []), value]
    return [f, key, value] as const
  })
  return { lists, done }
}

const Txn = Handler.layer({
  request: Message.body("txn", { txn: Steps }),
  sends: [Message.body("txn_ok", { txn: Steps })],
  handle: Effect.fnUntraced(
    function* ({ txn }, { reply }) {
      const store = Kv.schema(yield* LinKv, { key: Schema.String, value: Lists })
      const before = yield* Effect.catchTag(store.read("lists"), "KeyDoesNotExist", () => Effect.succeed({}))
      const { done, lists } = perform(before, txn)
      const isChange = txn.some(([f]) => f === "append")
      if (isChange) yield* store.cas("lists", before, lists, { createIfNotExists: true })
      return [reply({ type: "txn_ok", txn: done })]
    },
    Effect.retry({ while: ({ _tag }) => _tag === "PreconditionFailed" })
  )
})

const replyDeadline = Layer.succeed(Node.LatestReply, "4 seconds")

export const parts = Layer.mergeAll(Txn, replyDeadline).pipe(Layer.provide(LinKv.layer))
