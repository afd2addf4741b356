/**
 * What recent meetings have confirmed, so that a node can compute its digest as of a past time.
 *
 * The present digests of two nodes differ all the time, by what is in flight. So they compare what was confirmed up to the same
 * time, early enough for all lists to have arrived. Then a difference is a loss. If several meetings confirm the same item, the
 * earliest counts, whichever list comes first. A publish counts as a meeting.
 *
 * The digest as of a time is that of all confirmed items, less what later meetings have confirmed. So only recent meetings are kept.
 */
import * as Chunk from "effect/Chunk"
import * as Digest from "./Digest.ts"
import type { Item } from "./Replica.ts"

/** An item without its value, which the replica may have dropped since. */
type Delta = Omit<Item, "packed">

/** What the meeting that begins at `beginMs` has confirmed. */
interface Meeting {
  readonly beginMs: number
  readonly deltas: Chunk.Chunk<Delta>
  readonly digest: Digest.Digest
}

/** All confirmed items that are not in here were confirmed earlier. Times are in ms of the meeting clock. */
export interface Confirmed {
  /** No digest as of an earlier time is known. */
  readonly validFromMs: number
  /** The recent meetings that have confirmed anything, oldest first. */
  readonly meetings: ReadonlyArray<Meeting>
}

/** A meeting is forgotten once it is neither among this many latest ones nor within {@link minWindowMs} of the latest. */
const minMeetings = 100
const minWindowMs = 5000
/** Peers choose the times of their lists, so the window alone bounds nothing. */
const maxMeetings = 1000

/** No meeting has confirmed anything. */
export const none: Confirmed = { validFromMs: -Infinity, meetings: [] }

/** How many of the meetings have begun by a time. That is usually recent, so the search begins at the end. */
const countUpTo = (meetings: ReadonlyArray<Meeting>, timeMs: number): number =>
  meetings.findLastIndex(({ beginMs }) => beginMs <= timeMs) + 1

/** The digest of what was confirmed up to a time; undefined if that is too long ago. `all` is that of what is confirmed by now. */
export const asOf = (confirmed: Confirmed, all: Digest.Digest, timeMs: number): Digest.Digest | undefined => {
  const { meetings, validFromMs } = confirmed
  if (timeMs < validFromMs) return undefined
  return meetings.slice(countUpTo(meetings, timeMs)).reduce((rest, { digest }) => Digest.without(rest, digest), all)
}

/** Invalidates all digests as of a time before `timeMs`. */
export const invalidateBefore = ({ meetings, validFromMs }: Confirmed, timeMs: number): Confirmed => ({
  meetings,
  validFromMs: Math.max(validFromMs, timeMs)
})

const meetingOf = (beginMs: number, deltas: ReadonlyArray<Delta>): Meeting => ({
  beginMs,
  deltas: Chunk.fromIterable(deltas.map(({ count, hash, sum }) => ({ hash, count, sum }))),
  digest: Digest.unionAll(deltas)
})

const insert = (confirmed: Confirmed, added: Meeting): Confirmed => {
  const { meetings, validFromMs } = confirmed
  const { beginMs, deltas, digest } = added
  if (deltas.length === 0) return confirmed
  const index = countUpTo(meetings, beginMs) - 1
  const same = meetings[index]
  if (same?.beginMs === beginMs) {
    const merged = { beginMs, deltas: Chunk.appendAll(same.deltas, deltas), digest: Digest.union(same.digest, digest) }
    return { validFromMs, meetings: meetings.with(index, merged) }
  }
  const next = meetings.toSpliced(index + 1, 0, added)
  const spanMs = (next.at(-1)?.beginMs ?? 0) - (next[0]?.beginMs ?? 0)
  if (next.length <= (spanMs > minWindowMs ? minMeetings : maxMeetings)) return { validFromMs, meetings: next }
  return invalidateBefore({ validFromMs, meetings: next.slice(1) }, next[0]?.beginMs ?? -Infinity)
}

/**
 * Adds what the meeting that begins at `beginMs` has confirmed: the `fresh` items, which were not confirmed so far, and those with the
 * `known` hashes, which a later meeting may have confirmed already.
 */
export const add = (
  confirmed: Confirmed,
  beginMs: number,
  fresh: ReadonlyArray<Delta>,
  known: ReadonlySet<number>
): Confirmed => {
  const { meetings, validFromMs } = confirmed
  const count = countUpTo(meetings, beginMs)
  if (known.size === 0 || count === meetings.length) return insert(confirmed, meetingOf(beginMs, fresh))
  const moved: Array<Delta> = []
  const remaining = meetings.slice(count).map((later) => {
    const rest: Array<Delta> = []
    for (const delta of later.deltas) (known.has(delta.hash) ? moved : rest).push(delta)
    return rest.length === later.deltas.length ? later : meetingOf(later.beginMs, rest)
  })
  const before = moved.length === 0 ? confirmed : { validFromMs, meetings: meetings.slice(0, count).concat(remaining) }
  return insert(before, meetingOf(beginMs, [...fresh, ...moved]))
}

/**
 * The invariants that are broken if `after` follows `before`, one sentence each: no meeting has confirmed an unconfirmed item, and all
 * meetings together no more than the replica's digest counts.
 */
export const violations = (
  before: Confirmed,
  after: Confirmed,
  unconfirmed: ReadonlyArray<Delta>,
  total: number
): ReadonlyArray<string> => {
  const count = after.meetings.reduce((sum, { digest }) => sum + digest.count, 0)
  const pending = unconfirmed.reduce((sum, delta) => sum + delta.count, 0)
  if (count + pending > total) {
    return [`of ${total} values, ${count} were confirmed by the last meetings and ${pending} are unconfirmed`]
  }
  if (after === before || unconfirmed.length === 0) return []
  const hashes = new Set(unconfirmed.map(({ hash }) => hash))
  const broken: Array<string> = []
  // Both lists are in order of time, so one pass finds the meetings that are new or have changed.
  let index = 0
  for (const meeting of after.meetings) {
    while ((before.meetings[index]?.beginMs ?? Infinity) < meeting.beginMs) index++
    if (before.meetings[index] === meeting) continue
    const both = Chunk.toReadonlyArray(meeting.deltas).filter(({ hash }) => hashes.has(hash)).length
    if (both > 0) broken.push(`the meeting of ${meeting.beginMs} has confirmed ${both} values that are unconfirmed`)
  }
  return broken
}
