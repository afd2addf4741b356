/**
 * The *unlisted* items: those that, as far as this node knows, no host has sent to all nodes yet.
 *
 * An item starts as unlisted if it comes from a client, or if a peer has forwarded it or brought it to a meeting. The
 * node brings the item to meetings until a host's list names it, or until it has used up its attempts.
 */
import * as Chunk from "effect/Chunk"
import type { Item } from "./Replica.ts"

/**
 * Items that were learned one after another, and have been brought to the same meetings. The times of meetings are in
 * ms of the meeting clock.
 */
interface Cohort {
  readonly items: Chunk.Chunk<Item>
  /** To how many meetings this node has brought them. */
  readonly attempts: number
  /** When the last of these meetings began; −∞ if there was none. */
  readonly lastMeetingMs: number
  /**
   * The items are not brought to a meeting that begins before this time. Until then, this node expects a list that
   * names them, or expects another node to bring them.
   */
  readonly notBeforeMs: number
  /** When the first of them was learned, in ms of `Env.now`. */
  readonly learnedMs: number
}

/** Cohorts in the order in which they were learned. */
export type Unlisted = ReadonlyArray<Cohort>

/** Everything is listed. */
export const none: Unlisted = []

/** The unlisted items, oldest first. */
export const items = (unlisted: Unlisted): ReadonlyArray<Item> => {
  // A loop, because nearly every step asks for them, and `flatMap` takes ten times as long.
  const all: Array<Item> = []
  for (const cohort of unlisted) {
    for (const item of Chunk.toReadonlyArray(cohort.items)) all.push(item)
  }
  return all
}

/** How many items are unlisted. */
export const size = (unlisted: Unlisted): number => unlisted.reduce((sum, cohort) => sum + cohort.items.length, 0)

/** Whether some item was never brought to a meeting. */
export const hasUnsent = (unlisted: Unlisted): boolean => unlisted.some(({ attempts }) => attempts === 0)

/** When the oldest unlisted item was learned, in ms of `Env.now`; infinite if there is none. */
export const oldestMs = (unlisted: Unlisted): number =>
  unlisted.reduce((min, { learnedMs }) => Math.min(min, learnedMs), Infinity)

/** The earliest time at which any of the items may be brought to a meeting; infinite if there are no items. */
export const earliestMs = (unlisted: Unlisted): number =>
  unlisted.reduce((min, { notBeforeMs }) => Math.min(min, notBeforeMs), Infinity)

const append = (unlisted: Unlisted, cohort: Cohort): Unlisted => {
  if (cohort.items.length === 0) return unlisted
  const last = unlisted.at(-1)
  const { attempts, lastMeetingMs, notBeforeMs } = cohort
  return last?.attempts === attempts && last.lastMeetingMs === lastMeetingMs && last.notBeforeMs === notBeforeMs
    ? unlisted.with(unlisted.length - 1, { ...last, items: Chunk.appendAll(last.items, cohort.items) })
    : [...unlisted, cohort]
}

/** Adds items that were just learned. */
export const add = (unlisted: Unlisted, learned: Iterable<Item>, notBeforeMs: number, learnedMs: number): Unlisted =>
  append(unlisted, {
    items: Chunk.fromIterable(learned),
    attempts: 0,
    lastMeetingMs: -Infinity,
    notBeforeMs,
    learnedMs
  })

/** The same items, as if they had never been brought to a meeting. */
export const resetAttempts = (unlisted: Unlisted): Unlisted =>
  unlisted.reduce((rest, cohort) => add(rest, cohort.items, -Infinity, cohort.learnedMs), none)

/** The result of going to a meeting. */
export interface Brought {
  /** The items that are brought, oldest first. */
  readonly items: ReadonlyArray<Item>
  /** How many of `items` were already brought to an earlier meeting. */
  readonly retried: number
  /** How many other items have used up their attempts. They are left to anti-entropy. */
  readonly givenUp: number
  /** The start times of the earlier meetings whose hosts have not listed the due items, without duplicates. */
  readonly unanswered: ReadonlyArray<number>
  readonly unlisted: Unlisted
}

/** A meeting that a node goes to. */
export interface Attempt {
  readonly beginMs: number
  /** Items that no host lists are brought again at this time or later. */
  readonly retryMs: number
  readonly maxAttempts: number
}

/** Takes the items that are due for a meeting. */
export const bring = (unlisted: Unlisted, { beginMs, maxAttempts, retryMs }: Attempt): Brought => {
  const due = unlisted.filter(({ notBeforeMs }) => notBeforeMs <= beginMs)
  const brought = due.filter(({ attempts }) => attempts < maxAttempts)
  const after = unlisted.reduce((rest, cohort) => {
    if (cohort.notBeforeMs > beginMs) return append(rest, cohort)
    if (cohort.attempts >= maxAttempts) return rest
    return append(rest, { ...cohort, attempts: cohort.attempts + 1, lastMeetingMs: beginMs, notBeforeMs: retryMs })
  }, none)
  return {
    items: items(brought),
    retried: size(brought.filter(({ attempts }) => attempts > 0)),
    givenUp: size(due) - size(brought),
    unanswered: [...new Set(due.flatMap(({ attempts, lastMeetingMs }) => (attempts === 0 ? [] : [lastMeetingMs])))],
    unlisted: after
  }
}

/** Takes out the items that a list names; returns them, and what stays unlisted. */
export const takeListed = (
  unlisted: Unlisted,
  hashes: ReadonlySet<number>
): readonly [listed: ReadonlyArray<Item>, unlisted: Unlisted] => {
  if (hashes.size === 0) return [[], unlisted]
  const listed: Array<Item> = []
  let rest = none
  for (const cohort of unlisted) {
    const left: Array<Item> = []
    for (const item of Chunk.toReadonlyArray(cohort.items)) (hashes.has(item.hash) ? listed : left).push(item)
    if (left.length > 0) rest = append(rest, { ...cohort, items: Chunk.fromArrayUnsafe(left) })
  }
  return [listed, listed.length === 0 ? unlisted : rest]
}
