/**
 * Records which items each recent meeting has listed, so that a node can compute its digest as of a past time.
 *
 * The present digests of two busy nodes always differ, because of the items in flight. So nodes compare only the items
 * that were listed up to some past time, which is so long ago that all those lists have arrived. A difference then
 * means that a message was lost. If several meetings list the same item, the earliest meeting counts, in whatever order
 * the lists arrive.
 *
 * The digest as of a time is the digest of all listed items, minus the items of the meetings after that time. So only
 * recent meetings need to be kept.
 */
import * as Chunk from "effect/Chunk"
import * as Digest from "./Digest.ts"
import type { Item } from "./Replica.ts"

/** An item's hash and digest, without its value. The value is not kept, because the replica may have dropped it. */
type Delta = Omit<Item, "packed">

/** What the meeting that begins at `beginMs` has listed. */
interface Meeting {
  readonly beginMs: number
  readonly deltas: Chunk.Chunk<Delta>
  readonly digest: Digest.Digest
}

/**
 * The recent meetings. A listed item that is in none of them was listed earlier. Times are in ms of the meeting clock.
 */
export interface Listed {
  /** No digest as of an earlier time is known. */
  readonly validFromMs: number
  /** The recent meetings that have listed anything, oldest first. */
  readonly meetings: ReadonlyArray<Meeting>
}

/** A node keeps the latest 100 meetings, and more if they all fall within {@link minWindowMs}. */
const minMeetings = 100
const minWindowMs = 5000
/** A hard limit. Peers choose the times in their lists, so any number of meetings could fall within the window. */
const maxMeetings = 1000

/** No meeting has listed anything. */
export const none: Listed = { validFromMs: -Infinity, meetings: [] }

/** How many of the meetings have begun by `timeMs`. That time is usually recent, so the search begins at the end. */
const countUpTo = (meetings: ReadonlyArray<Meeting>, timeMs: number): number =>
  meetings.findLastIndex(({ beginMs }) => beginMs <= timeMs) + 1

/**
 * The digest of the items that were listed up to `timeMs`; undefined if that time is before `validFromMs`. `all` is the
 * digest of all items that are listed by now.
 */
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
 * Records what the meeting that begins at `beginMs` has listed. `fresh` has the items that were not listed before.
 * `known` has the hashes of items that the node already had. If a later meeting has listed one of those, the item moves
 * to this earlier meeting.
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
 * Checks two invariants after a step, and returns one sentence for each violation:
 * - No item is both in a meeting's list and unlisted.
 * - The items of the meetings and the unlisted items together number at most `total`, the count of the replica's
 *   digest.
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
  // Both arrays of meetings are in order of time, so one pass finds the meetings that are new or have changed.
  let index = 0
  for (const meeting of after.meetings) {
    while ((before.meetings[index]?.beginMs ?? Infinity) < meeting.beginMs) index++
    if (before.meetings[index] === meeting) continue
    const both = Chunk.toReadonlyArray(meeting.deltas).filter(({ hash }) => hashes.has(hash)).length
    if (both > 0) broken.push(`the meeting of ${meeting.beginMs} has listed ${both} values that are unlisted`)
  }
  return broken
}
