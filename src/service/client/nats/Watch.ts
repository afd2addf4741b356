/**
 * Watches the keys with a prefix, failing over from node to node.
 *
 * On each node it lists the keys, and then follows that node's change log. The pages of a list are not one snapshot, so
 * after each page it reads the log up to that page's cursor. Otherwise the log would replay older values of the keys in
 * later pages.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { Change } from "../../map/Messages.ts"
import { parseCursor } from "../../map/Reads.ts"
import type { Requests } from "../../nats/Requests.ts"
import { ClientError, makeStaleWarning } from "../Client.ts"
import * as LongPoll from "../LongPoll.ts"
import { monotonicMs, Shown } from "../Shown.ts"
import * as Nodes from "./Nodes.ts"

/** A watch on one node, with what the reader has seen. */
interface Session {
  readonly requests: Requests
  readonly node: string
  readonly prefix: string
  readonly shown: Shown
  readonly warnIfStale: ReturnType<typeof makeStaleWarning>
}

/** Warns if a reply says that its node is not up to date, or that a value is too large to send. */
const warn = ({ node, warnIfStale }: Session, reply: Nodes.Notes) =>
  Effect.andThen(
    warnIfStale(node, reply),
    Effect.forEach(reply.too_large ?? [], (key) =>
      Effect.logWarning(`the value of ${JSON.stringify(key)} is too large for a message, and is not shown`)
    )
  )

/** The progress of a session. */
type Position =
  | {
      readonly _tag: "Listing"
      /**
       * The last key that was listed, and the log cursor up to which the changes of the listed keys have been emitted.
       * Undefined before the first page.
       */
      readonly previous: { readonly after: string; readonly cursor: string } | undefined
      /** Whether the log has lost changes of these keys, so that another list must follow. */
      readonly hasGap: boolean
      /** Whether a page came while the node was not up to date. Another list must follow once the node is. */
      readonly wasStale: boolean
    }
  | { readonly _tag: "Following"; readonly cursor: string; readonly wasStale: boolean }

type WatchStep = readonly [changes: ReadonlyArray<Change>, next: Option.Option<Position>]

/**
 * Reads the change log from `from` to at least `until`, and returns the changes and the cursor after them. Undefined if
 * the log does not reach back that far.
 */
const readLog = Effect.fnUntraced(function* (session: Session, from: string, until: string) {
  const { requests, node, prefix } = session
  const changes: Array<Change> = []
  let cursor = from
  while ((parseCursor(cursor)?.next ?? 0) < (parseCursor(until)?.next ?? 0)) {
    const reply = yield* Nodes.watch(requests, node, { prefix, cursor, wait_ms: 0 })
    if (reply.cursor === null) return undefined
    yield* warn(session, reply)
    changes.push(...reply.changes)
    cursor = reply.cursor
  }
  return { changes, cursor }
})

const listPage = Effect.fnUntraced(function* (
  session: Session,
  { hasGap, previous, wasStale }: Extract<Position, { _tag: "Listing" }>
): Effect.fn.Return<WatchStep, Nodes.Failure> {
  const { requests, node, prefix, shown } = session
  const after = previous?.after
  const page = yield* Nodes.list(requests, node, { prefix, after }, true)
  const from = previous?.cursor ?? page.cursor
  // The node has restarted, and may not have caught up.
  if (parseCursor(from)?.process !== parseCursor(page.cursor)?.process) return [[], Option.none()]
  yield* warn(session, page)
  const log = yield* readLog(session, from, page.cursor)
  const atMs = yield* monotonicMs
  const entries = new Map<string, Change>(page.entries.map((entry) => [entry.key, { type: "put", ...entry }]))
  const earlier: Array<Change> = []
  for (const change of log?.changes ?? []) {
    if (after !== undefined && change.key <= after) {
      if (shown.apply(change, atMs)) earlier.push(change)
    } else if (page.next === undefined || change.key <= page.next) {
      if (change.type === "put") entries.set(change.key, change)
      else entries.delete(change.key)
    }
  }
  // A key whose value is too large to be sent is still there.
  const keys = new Set([...entries.keys(), ...(page.too_large ?? [])])
  const found = [
    ...earlier,
    // A node that is not up to date may lack keys that exist.
    ...(page.current ? shown.retain({ after, last: page.next }, keys, atMs) : []),
    ...[...entries.values()].filter((put) => shown.apply(put, atMs))
  ]
  // After a gap, finish the list first: if it restarted, a slow reader of a busy map would never get the last keys.
  const cursor = log?.cursor ?? page.cursor
  const flaws = { hasGap: hasGap || log === undefined, wasStale: wasStale || !page.current }
  if (page.next !== undefined) {
    return [found, Option.some({ _tag: "Listing", previous: { after: page.next, cursor }, ...flaws })]
  }
  return [found, flaws.hasGap ? Option.none() : Option.some({ _tag: "Following", cursor, wasStale: flaws.wasStale })]
})

const poll = Effect.fnUntraced(function* (
  session: Session,
  { cursor, wasStale }: Extract<Position, { _tag: "Following" }>
): Effect.fn.Return<WatchStep, Nodes.Failure> {
  const { requests, node, prefix, shown } = session
  const reply = yield* LongPoll.paced(
    Nodes.watch(requests, node, { prefix, cursor, wait_ms: LongPoll.waitMs }),
    (polled) => polled.changes.length === 0 && polled.cursor !== null
  )
  yield* warn(session, reply)
  const atMs = yield* monotonicMs
  return [
    reply.changes.filter((change) => shown.apply(change, atMs)),
    reply.cursor === null || (wasStale && reply.current)
      ? Option.none()
      : Option.some({ _tag: "Following", cursor: reply.cursor, wasStale })
  ]
})

const start: Position = { _tag: "Listing", previous: undefined, hasGap: false, wasStale: false }

/** The changes at one node. It ends when the keys must be listed again. */
const follow = (session: Session): Stream.Stream<ReadonlyArray<Change>, Nodes.Failure> =>
  Stream.paginate<Position, ReadonlyArray<Change>, Nodes.Failure>(start, (position) =>
    Effect.mapBoth(position._tag === "Listing" ? listPage(session, position) : poll(session, position), {
      onSuccess: ([found, next]) => [[found], next],
      onFailure: Nodes.explain(session.node)
    })
  )

/** Whether a node is ready. A node that does not run the set has no status, and is assumed to be ready. */
const isNodeReady = ({ ask }: Requests, node: string) =>
  ask(node, { ...Nodes.getStatus, isFollowUp: true }).pipe(
    Effect.map(({ ready }) => ready),
    Effect.catchTag("NotSupported", () => Effect.succeed(true))
  )

/** Picks a node that is ready. Any other node may be far behind, and show old values. */
const pick = Effect.fnUntraced(function* (requests: Requests, wanted: string | undefined) {
  if (wanted !== undefined && (yield* isNodeReady(requests, wanted))) return wanted
  const [node] = wanted === undefined ? (yield* Nodes.findSome(requests)).ready : []
  return node ?? (yield* new ClientError({ message: `waiting until ${wanted ?? "a node"} has caught up` }))
})

/**
 * Emits a put for each key with a prefix, and then every change, in batches. It fails only at the start; later failures
 * are retried.
 */
export const changes = (
  requests: Requests,
  given: string | undefined,
  prefix: string
): Stream.Stream<ReadonlyArray<Change>, Nodes.Failure> =>
  Stream.unwrap(
    Effect.gen(function* () {
      yield* given === undefined
        ? Nodes.findSome(requests)
        : Effect.mapError(Nodes.list(requests, given, { prefix, limit: 1, partial: true }, false), Nodes.explain(given))
      const shown = new Shown()
      const warnIfStale = makeStaleWarning()
      const followAt = (wanted: string | undefined) =>
        Stream.unwrap(
          Effect.map(pick(requests, wanted), (node) => follow({ requests, node, prefix, shown, warnIfStale }))
        )
      // Stay with a node until it fails, because another may be some writes behind.
      return LongPoll.forever(
        Stream.unwrap(Effect.map(pick(requests, given), (node) => Stream.forever(followAt(node))))
      )
    })
  )
