/**
 * Watches the keys with a prefix, failing over from node to node.
 *
 * On each node it lists the keys, and then follows that node's change log. The pages of a list are not one snapshot, so
 * after each page it reads the log up to that page's cursor. Otherwise the log would replay older values of the keys in
 * later pages.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { Change, Entry } from "../../map/Messages.ts"
import { parseCursor } from "../../map/Reads.ts"
import { ClientError } from "../ClientError.ts"
import type { Client } from "../../nats/Requests.ts"
import * as LongPoll from "../LongPoll.ts"
import { getStatus } from "../Statuses.ts"
import * as Calls from "./Calls.ts"
import * as Nodes from "./Nodes.ts"
import { Shown } from "./Shown.ts"

const nowMs = Effect.map(Clock.monotonicTimeNanos, (ns) => Number(ns) / 1e6)

/** A watch on one node, with what the reader has seen. */
interface Session {
  readonly client: Client
  readonly node: string
  readonly prefix: string
  readonly shown: Shown
}

/** The progress of a session. */
type Position =
  | {
      readonly _tag: "Listing"
      /** The last key that was listed, and the cursor up to which the reader has the keys so far. Undefined before the first page. */
      readonly previous: { readonly after: string; readonly cursor: string } | undefined
      /** Whether the log has lost changes of these keys, so that another list must follow. */
      readonly hasGap: boolean
    }
  | { readonly _tag: "Following"; readonly cursor: string }

type Step = readonly [changes: ReadonlyArray<Change>, next: Option.Option<Position>]

/** The changes from one cursor until another or later, and the cursor after them. Undefined if the log does not reach back that far. */
const readLog = Effect.fnUntraced(function* ({ client, node, prefix }: Session, from: string, until: string) {
  const changes: Array<Change> = []
  let cursor = from
  while ((parseCursor(cursor)?.next ?? 0) < (parseCursor(until)?.next ?? 0)) {
    const reply = yield* Calls.watch(client, node, { prefix, cursor, wait_ms: 0 })
    if (reply.cursor === null) return undefined
    changes.push(...reply.changes)
    cursor = reply.cursor
  }
  return { changes, cursor }
})

const listPage = Effect.fnUntraced(function* (
  session: Session,
  { hasGap, previous }: Extract<Position, { _tag: "Listing" }>
): Effect.fn.Return<Step, Nodes.Failure> {
  const { client, node, prefix, shown } = session
  const after = previous?.after
  const page = yield* Calls.list(client, node, { prefix, after }, true)
  const from = previous?.cursor ?? page.cursor
  // The node has restarted, and may not be current.
  if (parseCursor(from)?.process !== parseCursor(page.cursor)?.process) return [[], Option.none()]
  const log = yield* readLog(session, from, page.cursor)
  const atMs = yield* nowMs
  const entries = new Map<string, Entry>(page.entries.map((entry) => [entry.key, entry]))
  const earlier: Array<Change> = []
  for (const change of log?.changes ?? []) {
    if (after !== undefined && change.key <= after) {
      if (shown.apply(change, atMs)) earlier.push(change)
    } else if (page.next === undefined || change.key <= page.next) {
      if (change.type === "put") entries.set(change.key, change)
      else entries.delete(change.key)
    }
  }
  const found = [...earlier, ...shown.replace({ after, last: page.next }, entries, atMs)]
  // After a gap, finish the list first: if it restarted, a slow reader of a busy map would never get the last keys.
  const rest = { cursor: log?.cursor ?? page.cursor, hasGap: hasGap || log === undefined }
  if (page.next !== undefined) {
    return [
      found,
      Option.some({ _tag: "Listing", previous: { after: page.next, cursor: rest.cursor }, hasGap: rest.hasGap })
    ]
  }
  return [found, rest.hasGap ? Option.none() : Option.some({ _tag: "Following", cursor: rest.cursor })]
})

const poll = Effect.fnUntraced(function* (
  { client, node, prefix, shown }: Session,
  cursor: string
): Effect.fn.Return<Step, Nodes.Failure> {
  const reply = yield* LongPoll.paced(
    Calls.watch(client, node, { prefix, cursor, wait_ms: LongPoll.waitMs }),
    (polled) => polled.changes.length === 0 && polled.cursor !== null
  )
  const atMs = yield* nowMs
  return [
    reply.changes.filter((change) => shown.apply(change, atMs)),
    reply.cursor === null ? Option.none() : Option.some({ _tag: "Following", cursor: reply.cursor })
  ]
})

const start: Position = { _tag: "Listing", previous: undefined, hasGap: false }

/** The changes at one node. It ends when the keys must be listed again. */
const follow = (session: Session): Stream.Stream<ReadonlyArray<Change>, Nodes.Failure> =>
  Stream.paginate<Position, ReadonlyArray<Change>, Nodes.Failure>(start, (position) =>
    Effect.mapBoth(position._tag === "Listing" ? listPage(session, position) : poll(session, position.cursor), {
      onSuccess: ([found, next]) => [[found], next],
      onFailure: Nodes.explain(session.node)
    })
  )

/** Whether a node is current. One without the set has no status, and is taken to be. */
const isCurrent = ({ ask }: Client, node: string) =>
  ask(node, { ...getStatus, isFollowUp: true }).pipe(
    Effect.map(({ current }) => current !== false),
    Effect.catchTag("NotSupported", () => Effect.succeed(true))
  )

/** Picks a node that is current. One that is not would seem to have removed what it has not pulled yet. */
const pick = Effect.fnUntraced(function* (client: Client, wanted: string | undefined) {
  if (wanted !== undefined && (yield* isCurrent(client, wanted))) return wanted
  const [node] = wanted === undefined ? (yield* Nodes.findSome(client)).current : []
  return node ?? (yield* new ClientError({ message: `waiting until ${wanted ?? "a node"} is current` }))
})

/**
 * Emits a put for each key with a prefix, and then every change, in batches. It fails only at the start; later failures
 * are retried.
 */
export const changes = (
  client: Client,
  given: string | undefined,
  prefix: string
): Stream.Stream<ReadonlyArray<Change>, Nodes.Failure> =>
  Stream.unwrap(
    Effect.gen(function* () {
      yield* given === undefined
        ? Nodes.findSome(client)
        : Effect.mapError(Calls.list(client, given, { prefix, limit: 1 }, false), Nodes.explain(given))
      const shown = new Shown()
      const followAt = (wanted: string | undefined) =>
        Stream.unwrap(Effect.map(pick(client, wanted), (node) => follow({ client, node, prefix, shown })))
      // Stay with a node until it fails, because another may be some writes behind.
      return LongPoll.forever(Stream.unwrap(Effect.map(pick(client, given), (node) => Stream.forever(followAt(node)))))
    })
  )
