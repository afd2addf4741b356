/**
 * The writes of this node's clients that no peer has acknowledged yet. Times are in ms of `Env.now`.
 *
 * Recent writes are tracked individually, so that they can be retransmitted. Beyond a limit, writes move to the
 * *overflow*, which only counts them. To clear the overflow, the node sends a peer an offer. The peer pulls all that it
 * lacks, and then acknowledges the offer.
 */
import * as HashTrie from "../gossip/data/HashTrie.ts"
import { heapBytes } from "../gossip/data/Packed.ts"
import { type Item, toRetained } from "../gossip/data/Replica.ts"

interface Write {
  readonly item: Item
  readonly writtenMs: number
  /** Orders the writes that were made in the same ms. */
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
const zero: Count = { count: 0, oldestMs: Infinity }

/** Writes that are only counted. */
interface Overflow extends Count {
  /** The offer to pull that waits for its acknowledgement, and how many of the writes it covers. */
  readonly offer: { readonly id: number; readonly count: number; readonly sentMs: number } | undefined
}

/** The unacknowledged writes, and the outstanding requests for acknowledgement. Immutable. */
export interface Unacknowledged {
  readonly tracked: HashTrie.HashTrie<Write>
  /** The heap that the tracked writes take. */
  readonly trackedBytes: number
  readonly requests: ReadonlyArray<Request>
  readonly overflow: Overflow
  /** How many writes were ever added. */
  readonly written: number
  readonly lastId: number
}

/** Bounds the memory of a node that is partitioned while its clients go on writing. */
const maxTracked = { count: 10_000, bytes: 8 * 1024 * 1024 }

/**
 * Only this many of the latest requests are remembered. An acknowledgement of an older request is ignored; its writes
 * have been retransmitted by then.
 */
const maxRequests = 256

const noOverflow: Overflow = { ...zero, offer: undefined }

/** Everything is acknowledged. */
export const none: Unacknowledged = {
  tracked: HashTrie.empty,
  trackedBytes: 0,
  requests: [],
  overflow: noOverflow,
  written: 0,
  lastId: 0
}

/** How many writes are unacknowledged. */
export const size = ({ overflow, tracked }: Unacknowledged): number => tracked.count + overflow.count

/** When the oldest unacknowledged write was made; infinite if there is none. */
export const oldestMs = ({ overflow, tracked }: Unacknowledged): number =>
  [...HashTrie.values(tracked)].reduce((min, { writtenMs }) => Math.min(min, writtenMs), overflow.oldestMs)

/** Moves all tracked writes to the overflow. */
export const untrack = (before: Unacknowledged): Unacknowledged => ({
  ...before,
  tracked: HashTrie.empty,
  trackedBytes: 0,
  requests: [],
  overflow: { count: size(before), oldestMs: oldestMs(before), offer: before.overflow.offer }
})

/** Adds writes to the overflow. An offer that was sent earlier does not cover them. */
export const addToOverflow = (before: Unacknowledged, added: Count): Unacknowledged => {
  const { overflow } = before
  return {
    ...before,
    overflow: {
      ...overflow,
      count: overflow.count + added.count,
      oldestMs: Math.min(overflow.oldestMs, added.oldestMs)
    }
  }
}

/** Adds writes. */
export const add = (before: Unacknowledged, items: ReadonlyArray<Item>, nowMs: number): Unacknowledged => {
  const owner = {}
  let { tracked, trackedBytes, written } = before
  for (const item of items) {
    trackedBytes += heapBytes(item.packed)
    tracked = HashTrie.insert(
      tracked,
      item.hash,
      { item: toRetained(item), writtenMs: nowMs, sequence: written++ },
      owner
    )
  }
  const after = { ...before, tracked, trackedBytes, written }
  const isFull = tracked.count > maxTracked.count || (tracked.count > 1 && trackedBytes > maxTracked.bytes)
  return isFull ? untrack(after) : after
}

/** The tracked writes that were made at or before `timeMs`, oldest first. */
export const writtenUntil = ({ tracked }: Unacknowledged, timeMs: number): ReadonlyArray<Item> =>
  [...HashTrie.values(tracked)]
    .filter(({ writtenMs }) => writtenMs <= timeMs)
    .toSorted((a, b) => a.sequence - b.sequence)
    .map(({ item }) => item)

/**
 * Ids are derived from the clock, so that a restarted node does not mistake an acknowledgement that was meant for its
 * previous process for the answer to its own request.
 */
const nextId = ({ lastId }: Unacknowledged, nowMs: number): number => Math.max(lastId + 1, Math.floor(nowMs))

/**
 * Registers a message with these items, and returns the id for its acknowledgement. The id is undefined if none of the
 * items is a tracked write.
 */
export const request = (
  before: Unacknowledged,
  items: ReadonlyArray<Item>,
  nowMs: number
): readonly [id: number | undefined, after: Unacknowledged] => {
  const hashes = items.map(({ hash }) => hash).filter((hash) => HashTrie.get(before.tracked, hash).length > 0)
  if (hashes.length === 0) return [undefined, before]
  const id = nextId(before, nowMs)
  return [id, { ...before, lastId: id, requests: [...before.requests.slice(1 - maxRequests), { id, hashes }] }]
}

/** Registers an offer to pull, and returns its id. If an earlier offer is still unacknowledged, its id is reused. */
export const offer = (before: Unacknowledged, nowMs: number): readonly [id: number, after: Unacknowledged] => {
  const { overflow } = before
  if (overflow.offer !== undefined) return [overflow.offer.id, before]
  const id = nextId(before, nowMs)
  return [id, { ...before, lastId: id, overflow: { ...overflow, offer: { id, count: overflow.count, sentMs: nowMs } } }]
}

/** Removes the tracked writes with these hashes, because a peer has them. */
export const removeHashes = (before: Unacknowledged, hashes: Iterable<number>): Unacknowledged => {
  const owner = {}
  let { tracked, trackedBytes } = before
  for (const hash of hashes) {
    for (const write of HashTrie.get(tracked, hash)) {
      tracked = HashTrie.remove(tracked, hash, write, owner)
      trackedBytes -= heapBytes(write.item.packed)
    }
  }
  return tracked === before.tracked ? before : { ...before, tracked, trackedBytes }
}

/** Removes all writes, because a peer has them. With `keepsOffer`, an open offer stays open for another peer. */
export const clear = ({ lastId, overflow: { offer: open } }: Unacknowledged, keepsOffer: boolean): Unacknowledged => ({
  ...none,
  lastId,
  overflow: { ...zero, offer: keepsOffer ? open && { ...open, count: 0 } : undefined }
})

/** A peer has acknowledged the request or the offer with this id. */
export const acknowledge = (before: Unacknowledged, id: number): Unacknowledged => {
  const { overflow, requests } = before
  if (overflow.offer?.id === id) {
    const count = overflow.count - overflow.offer.count
    return {
      ...before,
      overflow: count === 0 ? noOverflow : { count, oldestMs: overflow.offer.sentMs, offer: undefined }
    }
  }
  const found = requests.find((other) => other.id === id)
  if (found === undefined) return before
  return { ...removeHashes(before, found.hashes), requests: requests.filter((other) => other !== found) }
}
