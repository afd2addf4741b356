/**
 * Checks the committed offsets that nodes list. Jepsen does not look at them, so a node that forgets every commit is
 * valid, and this module only warns.
 *
 * A poll succeeds only if the commit of its highest offsets has succeeded too. So the polls show which commits were
 * acknowledged, and by when.
 */
import { key as canonical } from "../../../node/protocol/Value.ts"
import * as Finding from "../Finding.ts"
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
        const [commit, listed] = [highest.get(key), offsets.get(key)]
        // A client that gets no offset for a key begins at 0.
        if (commit !== undefined && (listed ?? 0) < commit.offset) stale.push({ listing: one, key, listed, commit })
      }
    }
  }
  return stale
}

/** Warns of listed offsets that are below an acknowledged commit. */
export const check = (operations: ReadonlyArray<LogOperation>): ReadonlyArray<Finding.Finding> =>
  Finding.report("stale-committed-offset", findStaleOffsets(operations), ({ commit, key, listed, listing }) => ({
    text:
      `#1 lists ${listed === undefined ? "no offset" : `offset ${listed}`} for key ${canonical(key)}, although the ` +
      `commit of offset ${commit.offset} after the poll #2 had been acknowledged; a committed offset should never go back`,
    operations: [listing, commit.poll]
  })).map(Finding.asWarning)
