/**
 * The long polls that have caught up with the change log, and wait for new changes. They share one position in the
 * change log, and an index of their prefixes. So a write that concerns none of them costs the same, however many they
 * are.
 */
import type { Header } from "../../../node/protocol/Wire.ts"
import type { ChangeLog } from "./ChangeLog.ts"
import * as Prefixes from "./Prefixes.ts"

/** A client's long poll. */
export interface LongPoll {
  readonly request: Header
  readonly prefix: string
  /** The number of the next change that it has not been checked against. */
  readonly next: number
  /** The `current` that the client last saw from this node. */
  readonly current: boolean
  readonly deadlineMs: number
  readonly notBeforeMs: number
}

/** Immutable. */
export interface IdlePolls {
  /** The `next` of each poll is not updated while it is idle. The shared `next` below applies instead. */
  readonly polls: ReadonlyArray<LongPoll>
  /** The number of the next change that they have not been checked against. */
  readonly next: number
  /** The earliest of their deadlines. */
  readonly deadlineMs: number
  readonly prefixes: Prefixes.Prefixes
}

/** Indexes polls that have been checked against all changes before `next`. */
export const make = (polls: ReadonlyArray<LongPoll>, next: number): IdlePolls => ({
  polls,
  next,
  deadlineMs: polls.reduce((min, { deadlineMs }) => Math.min(min, deadlineMs), Infinity),
  prefixes: Prefixes.make(polls.map(({ prefix }) => prefix))
})

/**
 * Splits the polls into those that stay idle and those that wake. A poll wakes if its deadline has come, or if a key
 * with its prefix has changed. If the log no longer has all new changes, every poll wakes.
 */
export const wake = (
  idle: IdlePolls,
  log: ChangeLog,
  nowMs: number
): readonly [stillIdle: IdlePolls, woken: ReadonlyArray<LongPoll>] => {
  const { deadlineMs, next, polls, prefixes } = idle
  const concerned = Prefixes.concernedBy(prefixes, polls.length === 0 ? [] : log.since(next))
  if (concerned.size === 0 && deadlineMs > nowMs) return [{ polls, next: log.next, deadlineMs, prefixes }, []]
  const isWoken = (poll: LongPoll): boolean => concerned.has(poll.prefix) || poll.deadlineMs <= nowMs
  const rest = polls.filter((poll) => !isWoken(poll))
  return [make(rest, log.next), polls.filter(isWoken).map((poll) => ({ ...poll, next }))]
}
