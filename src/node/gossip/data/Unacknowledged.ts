/**
 * The writes of this node's clients that no peer has acknowledged yet.
 *
 * Recent ones are tracked individually, so that they can be retransmitted. Beyond a limit they are only counted, as a
 * backlog, which a peer acknowledges by pulling all that it lacks. Times are in ms of `Env.now`.
 */
import * as HashTrie from "./HashTrie.ts"
import type { Fact } from "./Replica.ts"

interface Write {
  readonly fact: Fact
  readonly writtenMs: number
  /** Orders the writes of one ms. */
  readonly sequence: number
}

/** A message that asks for an acknowledgement, and the tracked writes in it. */
interface Request {
  readonly id: number
  readonly hashes: ReadonlyArray<number>
}

/** A number of writes. */
export interface Count {
  readonly count: number
  /** When the oldest was written; infinite if there is none. */
  readonly oldestMs: number
}

/** No writes. */
export const zero: Count = { count: 0, oldestMs: Infinity }

/** Writes that are only counted. */
interface Backlog extends Count {
  /** The offer to pull that waits for its acknowledgement, and how many of the writes it covers. */
  readonly offer: { readonly id: number; readonly count: number; readonly sentMs: number } | undefined
}

/** The unacknowledged writes, and the outstanding requests for acknowledgement. Immutable. */
export interface Unacknowledged {
  readonly tracked: HashTrie.HashTrie<Write>
  readonly requests: ReadonlyArray<Request>
  readonly backlog: Backlog
  /** How many writes were ever added. */
  readonly written: number
  readonly lastId: number
}

/** Bounds the memory of a node that is partitioned while its clients go on writing. */
const maxTracked = 10_000

/** An acknowledgement of an earlier request is ignored. The writes in it have been retransmitted by then. */
const maxRequests = 256

const noBacklog: Backlog = { ...zero, offer: undefined }

/** Everything is acknowledged. */
export const none: Unacknowledged = { tracked: HashTrie.empty, requests: [], backlog: noBacklog, written: 0, lastId: 0 }

/** How many writes are unacknowledged. */
export const size = ({ backlog, tracked }: Unacknowledged): number => tracked.count + backlog.count

/** When the oldest of them was written; infinite if there is none. */
export const oldestMs = ({ backlog, tracked }: Unacknowledged): number =>
  [...HashTrie.values(tracked)].reduce((min, { writtenMs }) => Math.min(min, writtenMs), backlog.oldestMs)

/** Moves all tracked writes to the backlog. */
export const untrack = (before: Unacknowledged): Unacknowledged => ({
  ...before,
  tracked: HashTrie.empty,
  requests: [],
  backlog: { count: size(before), oldestMs: oldestMs(before), offer: before.backlog.offer }
})

/** Adds writes to the backlog. An offer that waits does not cover them. */
export const addToBacklog = (before: Unacknowledged, added: Count): Unacknowledged => {
  const { backlog } = before
  return {
    ...before,
    backlog: { ...backlog, count: backlog.count + added.count, oldestMs: Math.min(backlog.oldestMs, added.oldestMs) }
  }
}

/** Adds writes. */
export const add = (before: Unacknowledged, facts: ReadonlyArray<Fact>, nowMs: number): Unacknowledged => {
  const owner = {}
  let { tracked, written } = before
  for (const fact of facts) {
    tracked = HashTrie.insert(tracked, fact.hash, { fact, writtenMs: nowMs, sequence: written++ }, owner)
  }
  const after = { ...before, tracked, written }
  return tracked.count > maxTracked ? untrack(after) : after
}

/** The tracked writes up to a time, oldest first. */
export const writtenUntil = ({ tracked }: Unacknowledged, timeMs: number): ReadonlyArray<Fact> =>
  [...HashTrie.values(tracked)]
    .filter(({ writtenMs }) => writtenMs <= timeMs)
    .toSorted((a, b) => a.sequence - b.sequence)
    .map(({ fact }) => fact)

/** Ids follow the clock, so that an acknowledgement for an earlier process of this name matches nothing. */
const nextId = ({ lastId }: Unacknowledged, nowMs: number): number => Math.max(lastId + 1, Math.floor(nowMs))

/** Registers a message with these facts. Its id is undefined if none of them waits for an acknowledgement. */
export const request = (
  before: Unacknowledged,
  facts: ReadonlyArray<Fact>,
  nowMs: number
): readonly [id: number | undefined, after: Unacknowledged] => {
  const hashes = facts.map(({ hash }) => hash).filter((hash) => HashTrie.get(before.tracked, hash).length > 0)
  if (hashes.length === 0) return [undefined, before]
  const id = nextId(before, nowMs)
  return [id, { ...before, lastId: id, requests: [...before.requests.slice(1 - maxRequests), { id, hashes }] }]
}

/** Registers an offer to pull. While one waits, it is repeated under the same id. */
export const offer = (before: Unacknowledged, nowMs: number): readonly [id: number, after: Unacknowledged] => {
  const { backlog } = before
  if (backlog.offer !== undefined) return [backlog.offer.id, before]
  const id = nextId(before, nowMs)
  return [id, { ...before, lastId: id, backlog: { ...backlog, offer: { id, count: backlog.count, sentMs: nowMs } } }]
}

/** Removes the tracked writes with these hashes, because a peer has them. */
export const removeHashes = (before: Unacknowledged, hashes: Iterable<number>): Unacknowledged => {
  const owner = {}
  let { tracked } = before
  for (const hash of hashes) {
    for (const write of HashTrie.get(tracked, hash)) tracked = HashTrie.remove(tracked, hash, write, owner)
  }
  return tracked === before.tracked ? before : { ...before, tracked }
}

/** A peer has acknowledged the request or the offer with this id. */
export const acknowledge = (before: Unacknowledged, id: number): Unacknowledged => {
  const { backlog, requests } = before
  if (backlog.offer?.id === id) {
    const count = backlog.count - backlog.offer.count
    return { ...before, backlog: count === 0 ? noBacklog : { count, oldestMs: backlog.offer.sentMs, offer: undefined } }
  }
  const found = requests.find((other) => other.id === id)
  if (found === undefined) return before
  return { ...removeHashes(before, found.hashes), requests: requests.filter((other) => other !== found) }
}
