/**
 * Strict serializable transactions on lists, the strongest of Jepsen's consistency models.
 *
 * One value in Maelstrom's `lin-kv` service, the root, holds the most recently used lists. A node reads the root,
 * applies the transaction to its copy, and commits by compare-and-set. On a conflict it retries. Older lists are
 * archived under keys of their own, so that the root stays small. A list can change only in the root, so the
 * compare-and-set also proves that the lists which the node has read from the archive are still up to date.
 *
 * Survives every fault of the nodes and between them, because they are stateless. If the service is unreachable, a
 * request fails, and the transaction may or may not have committed.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Node from "maelstrom-gossip/node/Node"
import * as Message from "maelstrom-gossip/protocol/Message"
import { Value } from "maelstrom-gossip/protocol/Value"
import * as Kv from "maelstrom-gossip/services/Kv"
import { LinKv } from "maelstrom-gossip/services/LinKv"

const Steps = Schema.Array(Schema.Tuple([Schema.Literals(["r", "append"]), Schema.Int, Value]))
const List = Schema.Array(Value)
const Root = Schema.Struct({
  /** Counts the commits, so that the root never returns to an earlier value. */
  version: Schema.Int,
  /** The lists by key, least recently used first. */
  recent: Schema.Array(Schema.Tuple([Schema.Int, List])),
  /** No higher key is in the archive, so a new key costs no lookup there. */
  maxArchived: Schema.Int
})
const empty: typeof Root.Type = { version: 0, recent: [], maxArchived: Number.MIN_SAFE_INTEGER }

/** If the root has more lists than this, a transaction archives about half of them. */
const maxRecent = 20

/** Tries a transaction once. Returns its micro-operations with their read results. */
const attempt = Effect.fnUntraced(function* (txn: typeof Steps.Type) {
  const roots = Kv.schema(yield* LinKv, { key: Schema.String, value: Root })
  const archive = Kv.schema(yield* LinKv, { key: Schema.Int, value: List })
  const root = Option.getOrElse(yield* roots.readOption("root"), () => empty)
  const keys = new Set(txn.map(([, key]) => key))
  const lists = new Map(root.recent.filter(([key]) => keys.has(key)))
  const missing = [...keys].filter((key) => !lists.has(key) && key <= root.maxArchived)
  for (const key of missing)
    lists.set(
      key,
      Option.getOrElse(yield* archive.readOption(key), () => [])
    )
  const done = txn.map(([f, key, value]) => {
    const list = lists.get(key) ?? []
    if (f === "r") return [f, key, list.length === 0 ? null : list] as const
    lists.set(key, [...list, value])
    return [f, key, value] as const
  })
  if (missing.length === 0 && txn.every(([f]) => f === "r")) return done
  const unused = root.recent.filter(([key]) => !keys.has(key))
  const evicted = unused.splice(0, root.recent.length > maxRecent ? root.recent.length - maxRecent / 2 : 0)
  // A slow node must not overwrite a later version of a list, which is longer.
  const saves = evicted.map(([key, list]) =>
    archive.update(key, (saved) => (saved.length > list.length ? saved : list), { initial: [] })
  )
  yield* Effect.all(saves, { concurrency: "unbounded" })
  const maxArchived = Math.max(root.maxArchived, ...evicted.map(([key]) => key))
  const next = { version: root.version + 1, recent: [...unused, ...lists], maxArchived }
  yield* roots.cas("root", root, next, { createIfNotExists: true })
  return done
})

const Txn = Handler.layer({
  request: Message.body("txn", { txn: Steps }),
  sends: [Message.body("txn_ok", { txn: Steps })],
  handle: ({ txn }, { reply }) =>
    attempt(txn).pipe(
      Effect.retry({ while: ({ _tag }) => _tag === "PreconditionFailed" }),
      Effect.map((done) => [reply({ type: "txn_ok", txn: done })])
    )
})

const replyDeadline = Layer.succeed(Node.LatestReply, "4 seconds")

export const parts = Layer.mergeAll(Txn, replyDeadline).pipe(Layer.provide(LinKv.layer))
