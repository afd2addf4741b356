/**
 * Strict serializable transactions on lists, the strongest of Jepsen's consistency models.
 *
 * One value in Maelstrom's `lin-kv` service, the root, holds the most recently used lists. A node reads the root,
 * applies the transaction to its copy, and commits by compare-and-set. On a conflict it retries. In the background,
 * older lists are archived under keys of their own, so that the root stays small. A list can change only in the root,
 * so the compare-and-set also proves that the lists which the node has read from the archive are still up to date.
 *
 * Survives every fault of the nodes and between them, because they are stateless. If the service is unreachable, a
 * request fails, and the transaction may or may not have committed. Messages to and from the service must not be
 * duplicated: the copy of a `cas` fails, the node takes that for a conflict, and its retry appends a second time.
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

/** The root keeps this many lists, and those that were added since the last archiving. */
const keptCount = 20

/** The node that commits every twentieth version of the root archives, so that no two nodes do the same work. */
const archiveInterval = 20

/** By key, the length of a list that the archive is known to hold. A list only grows, so its length is its version. */
type Archived = ReadonlyMap<number, number>

const Roots = Effect.map(LinKv, (kv) => Kv.schema(kv, { key: Schema.String, value: Root }))
const Archive = Effect.map(LinKv, (kv) => Kv.schema(kv, { key: Schema.Int, value: List }))

/** Tries a transaction once. Returns its micro-operations with their read results, and the root if it has committed. */
const attempt = Effect.fnUntraced(function* (txn: typeof Steps.Type, archived: Archived) {
  const roots = yield* Roots
  const archive = yield* Archive
  const root = Option.getOrElse(yield* roots.readOption("root"), () => empty)
  const keys = new Set(txn.map(([, key]) => key))
  const lists = new Map(root.recent.filter(([key]) => keys.has(key)))
  const missing = [...keys].filter((key) => !lists.has(key) && key <= root.maxArchived)
  const fetch = (key: number) =>
    Effect.map(archive.readOption(key), (list) => [key, Option.getOrElse(list, () => [])] as const)
  for (const [key, list] of yield* Effect.forEach(missing, fetch, { concurrency: "unbounded" })) lists.set(key, list)
  const done = txn.map(([f, key, value]) => {
    const list = lists.get(key) ?? []
    if (f === "r") return [f, key, list.length === 0 ? null : list] as const
    lists.set(key, [...list, value])
    return [f, key, value] as const
  })
  if (missing.length === 0 && archived.size === 0 && txn.every(([f]) => f === "r")) return { done }
  // A list may leave the root only if the archive holds this very version of it.
  const others = root.recent.filter(([key, list]) => !keys.has(key) && archived.get(key) !== list.length)
  const maxArchived = Math.max(root.maxArchived, ...archived.keys())
  const committed = { version: root.version + 1, recent: [...others, ...lists], maxArchived }
  yield* roots.cas("root", root, committed, { createIfNotExists: true })
  return { done, committed }
})

const transact = (txn: typeof Steps.Type, archived: Archived = new Map()) =>
  Effect.retry(attempt(txn, archived), { while: ({ _tag }) => _tag === "PreconditionFailed" })

/** Copies the oldest lists of this root to the archive, and then drops them from the root in an empty transaction. */
const archiveOldest = Effect.fnUntraced(function* ({ recent }: typeof Root.Type) {
  const archive = yield* Archive
  const oldest = recent.slice(0, -keptCount)
  if (oldest.length === 0) return
  // A slow node must not overwrite a later version of a list, which is longer.
  const save = ([key, list]: (typeof recent)[number]) =>
    archive.update(key, (saved) => (saved.length > list.length ? saved : list), { initial: [] })
  yield* Effect.forEach(oldest, save, { concurrency: "unbounded" })
  yield* transact([], new Map(oldest.map(([key, list]) => [key, list.length])))
})

const Txn = Handler.layer({
  request: Message.body("txn", { txn: Steps }),
  sends: [Message.body("txn_ok", { txn: Steps })],
  handle: Effect.fnUntraced(function* ({ txn }, { reply }) {
    const { committed, done } = yield* transact(txn)
    if (committed !== undefined && committed.version % archiveInterval === 0) {
      // The client need not wait. If the service is unreachable, the lists stay in the root until the next time.
      yield* Effect.forkScoped(Effect.ignore(archiveOldest(committed)))
    }
    return [reply({ type: "txn_ok", txn: done })]
  })
})

const replyDeadline = Layer.succeed(Node.LatestReply, "4 seconds")

export const parts = Layer.mergeAll(Txn, replyDeadline).pipe(Layer.provide(LinKv.layer))
