/**
 * Checks the committed offsets that nodes list. Jepsen does not look at them. An offset that no client can have
 * committed makes a run not complete (see CommitBounds.ts). One that is only below an acknowledged commit is a warning.
 *
 * A poll succeeds only if the commit of its highest offsets has succeeded too. So the polls show which commits were
 * acknowledged, and by when.
 */
import * as Finding from "../Finding.ts"
import * as CommitBounds from "./CommitBounds.ts"
import { type Assign, highestOffsets, type LogOperation, type Poll } from "./LogOrder.ts"

/** An offset of one key that a poll has committed. */
interface Commit {
  readonly poll: Poll
  readonly offset: number
}

/** A reply that lists less for a key than had been committed before the request. */
interface StaleOffset {
  readonly listing: Assign
  readonly key: string
  /** Undefined if the reply leaves the key out. */
  readonly listed: number | undefined
  readonly commit: Commit
}

const findStaleOffsets = (operations: ReadonlyArray<LogOperation>): ReadonlyArray<StaleOffset> => {
  // A listing sorts before a poll that ended at the instant at which the listing began, because they have no order.
  const events = [
    ...operations.flatMap((one) => (one.f === "list_committed_offsets" ? [{ at: one.invoked, one }] : [])),
    ...operations.flatMap((one) => (one.f === "poll" ? [{ at: one.completed, one }] : []))
  ].toSorted((a, b) => a.at - b.at)
  const highest = new Map<string, Commit>()
  const stale: Array<StaleOffset> = []
  for (const { one } of events) {
    if (one.ending !== "ok") continue
    if (one.f === "poll") {
      for (const [key, offset] of Object.entries(highestOffsets(one.reply))) {
        if (offset > (highest.get(key)?.offset ?? -1)) highest.set(key, { poll: one, offset })
      }
    } else if (one.lacksOffsets !== true) {
      const offsets = new Map(Object.entries(one.reply.offsets))
      for (const key of one.request.keys) {
        const commit = highest.get(key)
        const listed = offsets.get(key)
        // A client that gets no offset for a key begins at 0.
        if (commit !== undefined && (listed ?? 0) < commit.offset) stale.push({ listing: one, key, listed, commit })
      }
    }
  }
  return stale
}

/**
 * The poll that committed the listed offset, if that can have been the last commit of the key before the listing. A
 * node that stores each commit as it comes then lists that offset, without having lost anything.
 */
const findLowerCommit = (
  operations: ReadonlyArray<LogOperation>,
  { key, listed, listing }: StaleOffset
): Poll | undefined => {
  const commits = operations.flatMap((poll) => {
    if (poll.f !== "poll" || poll.ending !== "ok" || poll.invoked > listing.completed) return []
    const offset = new Map(Object.entries(highestOffsets(poll.reply))).get(key)
    return offset === undefined ? [] : [{ poll, offset }]
  })
  const lastBegin = commits
    .filter(({ poll }) => poll.completed < listing.invoked)
    .reduce((latest, { poll }) => Math.max(latest, poll.invoked), -Infinity)
  return commits.findLast(({ offset, poll }) => offset === listed && poll.completed >= lastBegin)?.poll
}

const warnOfStale = (
  operations: ReadonlyArray<LogOperation>,
  all: ReadonlyArray<StaleOffset>
): ReadonlyArray<Finding.Finding> =>
  Finding.report("stale-committed-offset", all, (stale) => {
    const { commit, listed, listing } = stale
    const lower = findLowerCommit(operations, stale)
    const when = lower !== undefined && lower.invoked > commit.poll.completed ? "later" : "concurrently"
    return {
      text:
        `${CommitBounds.describeListing(stale)}, although the ` +
        `commit of offset ${commit.offset} after the poll #2 had been acknowledged; ` +
        (lower === undefined ? "" : `a client ${when} committed the lower offset ${listed}, after the poll #3; `) +
        "a node should keep the highest offset",
      operations: [listing, commit.poll, ...(lower === undefined ? [] : [lower])]
    }
  }).map(Finding.asWarning)

/** Checks the offsets that nodes list. */
export const check = (operations: ReadonlyArray<LogOperation>): ReadonlyArray<Finding.Finding> => {
  const violations = CommitBounds.findViolations(operations)
  const reported = new Set(violations.map(({ listing }) => listing))
  const stale = findStaleOffsets(operations).filter(({ listing }) => !reported.has(listing))
  return [...CommitBounds.report(violations), ...warnOfStale(operations, stale)]
}
