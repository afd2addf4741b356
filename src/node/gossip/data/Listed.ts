/**
 * What recent meetings have listed, so that a node can compute its digest as of a past time.
 *
 * The present digests of two nodes differ all the time, by what is in flight. So they compare what was listed up to the same
 * time, early enough for all lists to have arrived. Then a difference is a loss. If several meetings list the same item, the
 * earliest counts, whichever list comes first. A publish counts as a meeting.
 *
 * The digest as of a time is that of all listed items, less what later meetings have listed. So only recent meetings are kept.
 */
import * as Chunk from "effect/Chunk"
import * as Digest from "./Digest.ts"
import type { Item } from "./Replica.ts"

/** An item without its value, which the replica may have dropped since. */
type Delta = Omit<Item, "packed">

/** What the meeting that begins at `beginMs` has listed. */
interface Meeting {
  readonly beginMs: number
  readonly deltas: Chunk.Chunk<Delta>
  readonly digest: Digest.Digest
}

/** All listed items that are not in here were listed earlier. Times are in ms of the meeting clock. */
export interface Listed {
  /** No digest as of an earlier time is known. */
  readonly validFromMs: number
  /** The recent meetings that have listed anything, oldest first. */
  readonly meetings: ReadonlyArray<Meeting>
}

/** A meeting is forgotten once it is neither among this many latest ones nor within {@link minWindowMs} of the latest. */
const minMeetings = 100
const minWindowMs = 5000
/** Peers choose the times of their lists, so the window alone bounds nothing. */
const maxMeetings = 1000

/** No meeting has listed anything. */
export const none: Listed = { validFromMs: -Infinity, meetings: [] }

/** How many of the meetings have begun by a time. That is usually recent, so the search begins at the end. */
const countUpTo = (meetings: ReadonlyArray<Meeting>, timeMs: number): number =>
  meetings.findLastIndex(({ beginMs }) => beginMs <= timeMs) + 1

/** The digest of what was listed up to a time; undefined if that is too long ago. `all` is that of what is listed by now. */
export const asOf = (listed: Listed, all: Digest.Digest, timeMs: number): Digest.Digest | undefined => {
  const { meetings, validFromMs } = listed
  if (timeMs < validFromMs) return undefined
  return meetings.slice(countUpTo(meetings, timeMs)).reduce((rest, { digest }) => Digest.without(rest, digest), all)
}

/** Invalidates all digests as of a time before `timeMs`. */
export const invalidateBefore = ({ meetings, validFromMs }: Listed, timeMs: number): Listed => ({
  meetings,
  validFromMs: Math.max(validFromMs, timeMs)
})

const meetingOf = (beginMs: number, deltas: ReadonlyArray<Delta>): Meeting => ({
  beginMs,
  deltas: Chunk.fromIterable(deltas.map(({ count, hash, sum }) => ({ hash, count, sum }))),
  digest: Digest.unionAll(deltas)
})

const insert = (listed: Listed, added: Meeting): Listed => {
  const { meetings, validFromMs } = listed
  const { beginMs, deltas, digest } = added
  if (deltas.length === 0) return listed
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
 * Adds what the meeting that begins at `beginMs` has listed: the `fresh` items, which were not listed so far, and those with the
 * `known` hashes, which a later meeting may have listed already.
 */
export const add = (
  listed: Listed,
  beginMs: number,
  fresh: ReadonlyArray<Delta>,
  known: ReadonlySet<number>
): Listed => {
  const { meetings, validFromMs } = listed
  const count = countUpTo(meetings, beginMs)
  if (known.size === 0 || count === meetings.length) return insert(listed, meetingOf(beginMs, fresh))
  const moved: Array<Delta> = []
  const remaining = meetings.slice(count).map((later) => {
    const rest: Array<Delta> = []
    for (const delta of later.deltas) (known.has(delta.hash) ? moved : rest).push(delta)
    return rest.length === later.deltas.length ? later : meetingOf(later.beginMs, rest)
  })
  const before = moved.length === 0 ? listed : { validFromMs, meetings: meetings.slice(0, count).concat(remaining) }
  return insert(before, meetingOf(beginMs, [...fresh, ...moved]))
}

/**
 * The invariants that are broken if `after` follows `before`, one sentence each: no meeting has listed an unlisted item, and all
 * meetings together no more than the replica's digest counts.
 */
export const violations = (
  before: Listed,
  after: Listed,
  unlisted: ReadonlyArray<Delta>,
  total: number
): ReadonlyArray<string> => {
  const count = after.meetings.reduce((sum, { digest }) => sum + digest.count, 0)
  const pending = unlisted.reduce((sum, delta) => sum + delta.count, 0)
  if (count + pending > total) {
    return [`of ${total} values, ${count} were listed by the last meetings and ${pending} are unlisted`]
  }
  if (after === before || unlisted.length === 0) return []
  const hashes = new Set(unlisted.map(({ hash }) => hash))
  const broken: Array<string> = []
  // Both lists are in order of time, so one pass finds the meetings that are new or have changed.
  let index = 0
  for (const meeting of after.meetings) {
    while ((before.meetings[index]?.beginMs ?? Infinity) < meeting.beginMs) index++
    if (before.meetings[index] === meeting) continue
    const both = Chunk.toReadonlyArray(meeting.deltas).filter(({ hash }) => hashes.has(hash)).length
    if (both > 0) broken.push(`the meeting of ${meeting.beginMs} has listed ${both} values that are unlisted`)
  }
  return broken
}
