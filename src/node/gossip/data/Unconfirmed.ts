/**
 * The items that no host has listed yet.
 *
 * An item from a client is unconfirmed, and so is one from a peer that is no host. The node brings it to meetings until a host's list
 * names it.
 */
import * as Chunk from "effect/Chunk"
import type { Item } from "./Replica.ts"

/** Items that were learned in a row, and brought to the same meetings. Times of meetings are in ms of the meeting clock. */
interface Cohort {
  readonly items: Chunk.Chunk<Item>
  /** To how many meetings this node has brought them. */
  readonly attempts: number
  /** When the last of these meetings began; −∞ if there was none. */
  readonly lastMeetingMs: number
  /** They are brought to no meeting that begins earlier. Until then a list is expected, or another node brings them. */
  readonly notBeforeMs: number
  /** When the first of them was learned, in ms of `Env.now`. */
  readonly learnedMs: number
}

/** Cohorts in the order in which they were learned. */
export type Unconfirmed = ReadonlyArray<Cohort>

/** Everything is confirmed. */
export const none: Unconfirmed = []

/** The unconfirmed items, oldest first. */
export const items = (unconfirmed: Unconfirmed): ReadonlyArray<Item> => {
  // A loop, because nearly every step asks for them, and `flatMap` takes ten times as long.
  const all: Array<Item> = []
  for (const cohort of unconfirmed) for (const item of Chunk.toReadonlyArray(cohort.items)) all.push(item)
  return all
}

/** How many items are unconfirmed. */
export const size = (unconfirmed: Unconfirmed): number =>
  unconfirmed.reduce((sum, cohort) => sum + cohort.items.length, 0)

/** Whether some item was never brought to a meeting. */
export const hasUnsent = (unconfirmed: Unconfirmed): boolean => unconfirmed.some(({ attempts }) => attempts === 0)

/** When the oldest unconfirmed item was learned, in ms of `Env.now`; infinite if there is none. */
export const oldestMs = (unconfirmed: Unconfirmed): number =>
  unconfirmed.reduce((min, { learnedMs }) => Math.min(min, learnedMs), Infinity)

/** When an item may be brought to a meeting at the earliest; infinite if there is none. */
export const earliestMs = (unconfirmed: Unconfirmed): number =>
  unconfirmed.reduce((min, { notBeforeMs }) => Math.min(min, notBeforeMs), Infinity)

/** A cohort with other items. Written out, because Node 20 takes thirty times as long for a spread that replaces a field. */
const withItems = (cohort: Cohort, others: Chunk.Chunk<Item>): Cohort => {
  const { attempts, lastMeetingMs, learnedMs, notBeforeMs } = cohort
  return { items: others, attempts, lastMeetingMs, notBeforeMs, learnedMs }
}

const append = (unconfirmed: Unconfirmed, cohort: Cohort): Unconfirmed => {
  if (cohort.items.length === 0) return unconfirmed
  const last = unconfirmed.at(-1)
  const { attempts, lastMeetingMs, notBeforeMs } = cohort
  return last?.attempts === attempts && last.lastMeetingMs === lastMeetingMs && last.notBeforeMs === notBeforeMs
    ? unconfirmed.with(unconfirmed.length - 1, withItems(last, Chunk.appendAll(last.items, cohort.items)))
    : [...unconfirmed, cohort]
}

/** Adds items that were just learned. */
export const add = (
  unconfirmed: Unconfirmed,
  learned: Iterable<Item>,
  notBeforeMs: number,
  learnedMs: number
): Unconfirmed =>
  append(unconfirmed, {
    items: Chunk.fromIterable(learned),
    attempts: 0,
    lastMeetingMs: -Infinity,
    notBeforeMs,
    learnedMs
  })

/** The same items, as if they had never been brought to a meeting. */
export const resetAttempts = (unconfirmed: Unconfirmed): Unconfirmed =>
  unconfirmed.reduce((rest, cohort) => add(rest, cohort.items, -Infinity, cohort.learnedMs), none)

/** The result of going to a meeting. */
export interface Brought {
  /** The items that are brought, oldest first. */
  readonly items: ReadonlyArray<Item>
  /** How many of them are retries. */
  readonly retried: number
  /** How many other items have used up their attempts. They are left to anti-entropy. */
  readonly givenUp: number
  /** When the meetings began whose hosts have not answered, each once. */
  readonly unanswered: ReadonlyArray<number>
  readonly unconfirmed: Unconfirmed
}

/** A meeting that a node goes to. */
export interface Attempt {
  readonly beginMs: number
  /** Items that no host confirms are brought again at this time or later. */
  readonly retryMs: number
  readonly maxAttempts: number
}

/** Takes the items that are due for a meeting. */
export const bring = (unconfirmed: Unconfirmed, { beginMs, maxAttempts, retryMs }: Attempt): Brought => {
  const due = unconfirmed.filter(({ notBeforeMs }) => notBeforeMs <= beginMs)
  const brought = due.filter(({ attempts }) => attempts < maxAttempts)
  const after = unconfirmed.reduce((rest, cohort) => {
    if (cohort.notBeforeMs > beginMs) return append(rest, cohort)
    if (cohort.attempts >= maxAttempts) return rest
    return append(rest, { ...cohort, attempts: cohort.attempts + 1, lastMeetingMs: beginMs, notBeforeMs: retryMs })
  }, none)
  return {
    items: items(brought),
    retried: size(brought.filter(({ attempts }) => attempts > 0)),
    givenUp: size(due) - size(brought),
    unanswered: [...new Set(due.flatMap(({ attempts, lastMeetingMs }) => (attempts === 0 ? [] : [lastMeetingMs])))],
    unconfirmed: after
  }
}

/** Confirms the items with these hashes; returns them, and what stays unconfirmed. */
export const confirm = (
  unconfirmed: Unconfirmed,
  hashes: ReadonlySet<number>
): readonly [confirmed: ReadonlyArray<Item>, unconfirmed: Unconfirmed] => {
  if (hashes.size === 0) return [[], unconfirmed]
  const confirmed: Array<Item> = []
  let rest = none
  for (const cohort of unconfirmed) {
    const left: Array<Item> = []
    for (const item of Chunk.toReadonlyArray(cohort.items)) (hashes.has(item.hash) ? confirmed : left).push(item)
    if (left.length > 0) rest = append(rest, withItems(cohort, Chunk.fromArrayUnsafe(left)))
  }
  return [confirmed, confirmed.length === 0 ? unconfirmed : rest]
}
