/**
 * Read-your-writes for shell scripts: the next command sees a write, whichever nodes answer the two.
 *
 * A write first asks all nodes for the versions of its key, and names them as replaced. Afterwards it waits until those
 * nodes have it. A node that does not answer is named in a warning, and delays the write by some seconds unless its
 * peers already report it as unresponsive. A node that answers with an error does not prevent the write either, but
 * fails the command.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import type { WireBody } from "../../../node/protocol/Message.ts"
import * as Words from "../../../node/text/Words.ts"
import { type GetOk, limits, PutOk, RemoveOk, RemovePrefixOk } from "../../map/Messages.ts"
import { NoResponders, PublishDenied } from "../../nats/NatsError.ts"
import type { Requests } from "../../nats/Requests.ts"
import {
  bytesOfWrite,
  ClientError,
  NotCurrent,
  type PrefixRemoval,
  type Puts,
  type Removal,
  type Write,
  writeAll
} from "../Client.ts"
import { forRequest } from "../RequestJson.ts"
import * as Nodes from "./Nodes.ts"

/** What one node has for a key. */
type Held = typeof GetOk.Type & { readonly node: string }

/** A write that a node has acknowledged. */
interface Written {
  readonly key: string
  readonly node: string
  readonly version: string | undefined
  readonly replaced: ReadonlySet<string>
}

/** Sends a write to a node. Returns the new version, if there is one. */
type Send = (node: string, replaces: ReadonlyArray<string>) => Effect.Effect<string | undefined, Nodes.Failure>

/** The nodes that one command writes to. */
interface Session {
  readonly requests: Requests
  /** The only node that may take the writes, if the user has named one. */
  readonly given: string | undefined
  /** The nodes that are asked: the given one, then those that are ready. A node that stops answering is dropped. */
  readonly nodes: Set<string>
  /** The first error of each node that the command has skipped. */
  readonly errors: Map<string, Nodes.Failure>
}

const warnOfUnanswered = (unanswered: ReadonlyArray<string>): Effect.Effect<void> =>
  unanswered.length === 0
    ? Effect.void
    : Effect.logWarning(
        `no answer from ${Words.shortList(unanswered)}: a version that only ${unanswered.length === 1 ? "it has" : "they have"} will stay`
      )

const noOthers: Nodes.MapNodes = { ready: [], unready: [], unanswered: [] }

const open = Effect.fnUntraced(function* (requests: Requests, given: string | undefined) {
  if (given !== undefined) {
    // The probe waits for a node that is starting. Errors that are ignored here will recur in later requests.
    const probe = Effect.result(Nodes.list(requests, given, { prefix: "", limit: 1 }, false))
    const error = Option.getOrUndefined(Result.getFailure(yield* probe))
    if (error?._tag === "NatsError" || error?._tag === "NotSupported") return yield* Nodes.explain(given)(error)
  }
  const { ready, unanswered, unready } = yield* Effect.catchIf(
    Nodes.findAll(requests),
    () => given !== undefined,
    ({ message }) => Effect.as(Effect.logWarning(`only ${given} is asked for versions: ${message}`), noOthers)
  )
  yield* warnOfUnanswered(unanswered.filter((node) => node !== given))
  const nodes = new Set([...(given === undefined ? [] : [given]), ...ready, ...unready])
  return { requests, given, nodes, errors: new Map() } satisfies Session
})

/** Records that a command goes on without a node's answer. */
const skipNode = ({ errors, nodes }: Session, node: string, error: Nodes.Failure): Effect.Effect<void> =>
  Effect.suspend(() => {
    if (error._tag === "NatsError") {
      const wasIncluded = nodes.delete(node)
      return warnOfUnanswered(wasIncluded ? [node] : [])
    }
    // A node without a map has no versions.
    if (error._tag === "NotSupported") nodes.delete(node)
    else errors.getOrInsert(node, error)
    return Effect.void
  })

/** Fails if the command has skipped a node because of an error. `done` tells the user what has succeeded. */
const close = ({ errors }: Session, done: string): Effect.Effect<void, ClientError> => {
  const reasons = [...errors.values()].map(({ message }) => message).join("; ")
  const message = `${done}, but a version at ${Words.shortList([...errors.keys()])} may stay: ${reasons}`
  return errors.size === 0 ? Effect.void : Effect.fail(new ClientError({ message }))
}

/** Asks nodes for a key, all at once. */
const getAll = Effect.fnUntraced(function* ({ requests }: Session, nodes: Iterable<string>, key: string) {
  const get = (node: string) =>
    Nodes.get(requests, node, { key, partial: true }, true).pipe(
      Effect.mapBoth({ onSuccess: (reply): Held => ({ ...reply, node }), onFailure: (error) => ({ node, error }) }),
      Effect.result
    )
  const results = yield* Effect.forEach([...nodes], get, { concurrency: "unbounded" })
  return { held: Arr.getSuccesses(results), failed: Arr.getFailures(results) }
})

/**
 * Writes at the first node that is reachable and not shutting down. An indeterminate write is never retried: if both
 * were applied, the late one could resurrect a key that has been removed meanwhile.
 */
const writeOnce = Effect.fnUntraced(function* (session: Session, key: string, all: ReadonlyArray<Held>, send: Send) {
  const replaced = new Set(all.flatMap(({ versions }) => versions))
  let reason = "no node with a map answers"
  for (const node of session.given === undefined ? session.nodes : [session.given]) {
    // Leave out the versions that this node holds, because it replaces them without being told.
    const own = all.find((held) => held.node === node)?.versions ?? []
    const replaces = [...replaced].filter((version) => !own.includes(version)).slice(0, limits.replaces)
    const result = yield* Effect.result(send(node, replaces))
    if (Result.isSuccess(result)) return { key, node, version: result.success, replaced } satisfies Written
    const error = result.failure
    reason = error.message
    if (error instanceof NoResponders || error._tag === "TemporarilyUnavailable") continue
    return yield* new ClientError({
      message: Nodes.isRefusal(error) ? reason : `${reason}; the write may have been carried out`
    })
  }
  return yield* new ClientError({ message: reason })
})

/**
 * The nodes that do not have a write yet. If the new version has already been overwritten or has expired at the node
 * that wrote it, the other nodes need not have that version.
 */
const behind = (all: ReadonlyArray<Held>, { node, replaced, version }: Written): ReadonlyArray<string> => {
  const lacks = ({ versions }: Held) => version !== undefined && !versions.includes(version)
  const isOutdated = all.some((held) => held.node === node && lacks(held))
  return all
    .filter((held) => held.versions.some((old) => replaced.has(old)) || (lacks(held) && !isOutdated))
    .map((held) => held.node)
}

/** How long to wait for a write to spread. A publish takes a millisecond or two, gossip rounds a second or two. */
const spreadTimeout = "3 seconds"
const spreadBackoff = Schedule.min([Schedule.exponential("2 millis"), Schedule.spaced("100 millis")])

/** Waits until all nodes have a write. If they take too long, that is only a warning: the write has succeeded. */
const awaitSpread = Effect.fnUntraced(function* (session: Session, written: Written) {
  let pending: ReadonlyArray<string> = [...session.nodes].filter((node) => node !== written.node)
  if (pending.length === 0) return
  const poll = Effect.gen(function* () {
    const { failed, held } = yield* getAll(session, new Set([written.node, ...pending]), written.key)
    for (const { error, node } of failed) {
      if (node !== written.node) yield* skipNode(session, node, error)
    }
    pending = behind(held, written)
  })
  const spread = Effect.repeat(poll, { until: () => pending.length === 0, schedule: spreadBackoff })
  if (Option.isNone(yield* Effect.timeoutOption(spread, spreadTimeout))) {
    yield* Effect.logWarning(`${written.node} has the write; it may not have reached ${Words.shortList(pending)} yet`)
  }
})

const sendPut =
  ({ ask }: Requests, { key, ttlMs, value }: Write): Send =>
  (node, replaces) => {
    const request = { type: "map_put", key, value: forRequest(value), ttl_ms: ttlMs, replaces }
    return Effect.map(ask(node, { request, reply: PutOk, isFollowUp: true }), ({ version }) => version)
  }

/** Sets a key, at the given node or any. */
export const put = Effect.fnUntraced(function* (requests: Requests, given: string | undefined, write: Write) {
  const session = yield* open(requests, given)
  const { failed, held } = yield* getAll(session, session.nodes, write.key)
  for (const { error, node } of failed) yield* skipNode(session, node, error)
  const written = yield* writeOnce(session, write.key, held, sendPut(requests, write))
  // The node that took the write has replaced its own versions, even if it failed to report them.
  session.errors.delete(written.node)
  yield* awaitSpread(session, written)
  yield* close(session, `${written.node} has the write`)
})

/** Enough concurrent requests to keep a node busy. */
const maxPutsInFlight = 500

/**
 * Sets many keys at one node. It does not ask the others for their versions, which would take several requests a key.
 * Writes spread in their order, so it waits only for the last.
 */
export const beginPuts = Effect.fnUntraced(function* (requests: Requests, given: string | undefined) {
  const node = yield* Nodes.pick(requests, given)
  const session = yield* open(requests, node)
  let last: Written | undefined
  const send = (write: Write) =>
    Effect.map(sendPut(requests, write)(node, []), (version) => {
      last = { key: write.key, node, version, replaced: new Set() }
    })
  return {
    putAll: (writes) =>
      writeAll(writes, send, { concurrency: maxPutsInFlight, isRefusal: Nodes.isRefusal, bytesOf: bytesOfWrite }),
    end: Effect.suspend(() =>
      last === undefined
        ? Effect.void
        : Effect.andThen(
            awaitSpread(session, last),
            Effect.suspend(() => close(session, `${node} has the writes`))
          )
    )
  } satisfies Puts
})

/**
 * Returns the first answer to a read without `partial`, which a node refuses if its initial sync may still change the
 * answer. One node is enough, so a node that hangs, or that this user may not ask, does not hold up the command.
 */
const readAtAnySynced = <A>(
  nodes: ReadonlyArray<string>,
  read: (node: string) => Effect.Effect<A, Nodes.Failure>
): Effect.Effect<A, Nodes.Failure | NotCurrent> =>
  Effect.mapError(Effect.raceAll(nodes.map((node) => Nodes.awaitInitialSync(read(node)))), (error) =>
    Nodes.isInInitialSync(error) ? new NotCurrent({ message: error.message }) : error
  )

/**
 * Runs an attempt again if its result is not conclusive, and a node is up to date by now. It waits for nodes that have
 * just started.
 */
const retryOnceCurrent = Effect.fnUntraced(function* <A, E>(
  { given, nodes, requests }: Session,
  attempt: Effect.Effect<A, E>,
  isConclusive: (result: A) => boolean
) {
  const first = yield* attempt
  const current = isConclusive(first) ? undefined : yield* Nodes.findCurrentMap(requests, given)
  if (current === undefined) return first
  nodes.add(current)
  return yield* attempt
})

/** Whether all nodes that have answered a read with `partial` may be in their initial sync. */
const mayAllBePartial = (answers: ReadonlyArray<Nodes.Notes>): boolean =>
  answers.length > 0 && answers.every(({ current }) => !current)

const removeKey = Effect.fnUntraced(function* (session: Session, key: string) {
  // A value may reach the node between the reads and the removal.
  let hasRemoved = false
  const send: Send = Effect.fnUntraced(function* (node, replaces) {
    const request = { type: "map_remove", key, replaces }
    const { removed } = yield* session.requests.ask(node, { request, reply: RemoveOk, isFollowUp: true })
    hasRemoved = removed === true
    return undefined
  })
  const { failed, held } = yield* getAll(session, session.nodes, key)
  for (const { error, node } of failed) yield* skipNode(session, node, error)
  if (mayAllBePartial(held)) {
    const get = (node: string): Effect.Effect<Held, Nodes.Failure> =>
      Effect.map(Nodes.get(session.requests, node, { key }, false), (reply) => ({ ...reply, node }))
    held.push(
      yield* readAtAnySynced(
        held.map(({ node }) => node),
        get
      )
    )
  }
  const entries = held.flatMap(({ conflicts, entry }) => (entry === null ? [] : [entry, ...conflicts]))
  const wasThere =
    entries.some(({ node }) => node === undefined) || held.some(({ too_large = [] }) => too_large.length > 0)
  // A node in its initial sync refuses to remove nothing. But another node has confirmed that there is nothing.
  const isNowhere = held.length > 0 && held.every(({ versions }) => versions.length === 0)
  const written = yield* writeOnce(session, key, held, isNowhere ? () => Effect.undefined : send)
  const owners = Arr.dedupe(entries.flatMap(({ node }) => node ?? []))
  return { wasThere: wasThere || hasRemoved, owners, isCurrent: held.some(({ current }) => current), written }
})

/** Removes a key, at the given node or any. */
export const remove = Effect.fnUntraced(function* (
  requests: Requests,
  given: string | undefined,
  key: string
): Effect.fn.Return<Removal, Nodes.Failure | NotCurrent> {
  const session = yield* open(requests, given)
  const { written, ...removal } = yield* retryOnceCurrent(
    session,
    removeKey(session, key),
    ({ isCurrent, owners, wasThere }) => isCurrent || wasThere || owners.length > 0
  )
  yield* awaitSpread(session, written)
  yield* close(session, `${written.node} has the removal`)
  return removal
})

/**
 * The keys with a prefix that any node shows, and whether one of these nodes is up to date. One of them must have
 * finished its initial sync.
 */
const listAll = Effect.fnUntraced(function* (session: Session, prefix: string) {
  const keys = new Set<string>()
  const listAt = Effect.fnUntraced(function* (node: string, partial: boolean) {
    let after: string | undefined
    let current = true
    do {
      const page = yield* Nodes.list(session.requests, node, { prefix, after, partial }, true)
      for (const key of [...page.entries.map((entry) => entry.key), ...(page.too_large ?? [])]) keys.add(key)
      current &&= page.current
      after = page.next
    } while (after !== undefined)
    return { node, current }
  })
  const results = yield* Effect.forEach(
    [...session.nodes],
    (node) => Effect.result(Effect.tapError(listAt(node, true), (error) => skipNode(session, node, error))),
    { concurrency: "unbounded" }
  )
  const listed = Arr.getSuccesses(results)
  if (mayAllBePartial(listed))
    yield* readAtAnySynced(
      listed.map(({ node }) => node),
      (node) => listAt(node, false)
    )
  if (session.nodes.size === 0) return yield* new ClientError({ message: "no node with a map answers" })
  return { keys, isCurrent: listed.some(({ current }) => current) }
})

/** Kept low, because each removal first reads the key's value from every node, and a value may be a megabyte. */
const maxRemovalsInFlight = 32

/**
 * Asks one node to remove its keys with a prefix, one page per request. Adds the keys to `removed`, and returns the
 * last key. It stops without an error if a request definitely had no effect, for example because NATS denies this user
 * the request.
 */
const removePages = Effect.fnUntraced(function* (session: Session, prefix: string, removed: Set<string>) {
  const [node = ""] = session.nodes
  let after: string | undefined
  let last: string | undefined
  do {
    const request: WireBody = { type: "map_remove_prefix", prefix, after }
    const page = yield* Effect.result(session.requests.ask(node, { request, reply: RemovePrefixOk, isFollowUp: true }))
    if (Result.isFailure(page)) {
      const error = page.failure
      const isUndelivered = error instanceof NoResponders || error instanceof PublishDenied
      if (isUndelivered || ("definite" in error && error.definite)) return last
      return yield* error
    }
    for (const key of page.success.keys) removed.add(key)
    after = page.success.next
    last = page.success.keys.at(-1) ?? last
  } while (after !== undefined)
  return last
})

/**
 * Removes the keys with a prefix. First one node removes all such keys that it has.
 * Once those removals have spread, any keys that remain at any node (usually none) are removed one by one, as in
 * {@link remove}.
 */
export const removePrefix = Effect.fnUntraced(function* (
  requests: Requests,
  given: string | undefined,
  prefix: string
): Effect.fn.Return<PrefixRemoval, Nodes.Failure | NotCurrent> {
  const session = yield* open(requests, given)
  // The read comes first, so that nothing is removed if no node knows all keys.
  yield* readAtAnySynced([...session.nodes], (node) => Nodes.list(requests, node, { prefix, limit: 1 }, false))
  const removed = new Set<string>()
  /** Writes spread in their order, so it waits only for the last. */
  const removeEach = Effect.fnUntraced(function* (keys: Iterable<string>) {
    let last: Written | undefined
    const removeOne = (key: string) =>
      Effect.map(removeKey(session, key), ({ wasThere, written }) => {
        if (!wasThere) return
        removed.add(key)
        last = written
      })
    yield* Effect.forEach(keys, removeOne, { concurrency: maxRemovalsInFlight, discard: true })
    if (last !== undefined) yield* awaitSpread(session, last)
  })
  const done = () => `removed ${Words.plural(removed.size, "key", "keys")}`
  const isCurrent = yield* Effect.gen(function* () {
    const last = yield* removePages(session, prefix, removed)
    // Remove the last key again, as a way to wait until the other nodes have dropped their versions of it.
    if (last !== undefined) yield* removeEach([last])
    const rest = yield* retryOnceCurrent(session, listAll(session, prefix), (listed) => listed.isCurrent)
    yield* removeEach(rest.keys)
    return rest.isCurrent
  }).pipe(Effect.mapError(({ message }) => new ClientError({ message: `${done()} or more, but not all: ${message}` })))
  yield* close(session, done())
  return { count: removed.size, isCurrent }
})
