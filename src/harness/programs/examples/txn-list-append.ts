/**
 * Transactions on lists, as if each ran alone: strict serializable, the most that Jepsen's consistency models ask for.
 *
 * All lists are one value in Maelstrom's service `lin-kv`. A node reads it, carries out the transaction on its copy, and puts the
 * copy in its place by compare-and-set. If another node was faster, that is refused, and the transaction runs anew on what is there
 * now. Since all lists travel each time, they should have thousands of elements at most.
 *
 * Survives every fault of the nodes and between them, because they remember nothing. When the service cannot be reached, a request
 * fails, and a transaction may or may not have happened.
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

/** Carries out a transaction: what the lists are after it, and its steps with what they read. */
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

const inTime = Layer.succeed(Node.LatestReply, "4 seconds")

export const parts = Layer.mergeAll(Txn, inTime).pipe(Layer.provide(LinKv.layer))
