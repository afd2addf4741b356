/**
 * Checks that a listed offset can be one that a client has committed. A node may lag, and may store each commit as it
 * comes, so it may list any commit that had begun when the listing ended. So it must not list more than the highest of
 * them. And once it has acknowledged a commit, it must not list less than the lowest.
 *
 * A poll that did not succeed may have sent a commit, but the history lacks its offsets. So from then on, nothing is
 * known about the logs of that poll.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key as canonical } from "../../../node/protocol/Value.ts"
import * as Finding from "../Finding.ts"
import { type Assign, highestOffsets, type LogOperation, type Poll } from "./LogOrder.ts"

/** The commits of one log that have begun. */
interface Commits {
  lowest: number
  highest: number
  /** For each node, the poll whose commit it has acknowledged first. */
  readonly acknowledged: Map<NodeId, Poll>
}

/** A reply that lists for a key what no client has committed. */
export interface Violation {
  readonly listing: Assign
  readonly key: string
  /** Undefined if the reply leaves the key out. */
  readonly listed: number | undefined
  /** The highest commit if too much is listed, and otherwise the lowest. */
  readonly bound: number
  /** If too little is listed: the poll whose commit the node had acknowledged. */
  readonly poll?: Poll
}

const noCommits = (): Commits => ({ lowest: Infinity, highest: -Infinity, acknowledged: new Map() })

const addCommits = (logs: Map<string, Commits>, poll: Poll): void => {
  const widen = (key: string, lowest: number, highest: number): Commits => {
    const commits = logs.getOrInsertComputed(key, noCommits)
    commits.lowest = Math.min(commits.lowest, lowest)
    commits.highest = Math.max(commits.highest, highest)
    return commits
  }
  if (poll.ending !== "ok") {
    for (const key of Object.keys(poll.request.offsets ?? {})) widen(key, -Infinity, Infinity)
    return
  }
  for (const [key, offset] of Object.entries(highestOffsets(poll.reply))) {
    const { acknowledged } = widen(key, offset, offset)
    if (poll.completed < (acknowledged.get(poll.node)?.completed ?? Infinity)) acknowledged.set(poll.node, poll)
  }
}

const checkListing = (logs: ReadonlyMap<string, Commits>, listing: Assign): ReadonlyArray<Violation> => {
  if (listing.ending !== "ok" || listing.lacksOffsets === true) return []
  const offsets = new Map(Object.entries(listing.reply.offsets))
  return [...new Set([...listing.request.keys, ...offsets.keys()])].flatMap((key): ReadonlyArray<Violation> => {
    const { acknowledged, highest, lowest } = logs.get(key) ?? noCommits()
    const listed = offsets.get(key)
    // A client that gets no offset for a key begins at 0, so a node may list 0 instead.
    const offset = listed ?? 0
    if (offset > Math.max(0, highest)) return [{ listing, key, listed, bound: highest }]
    const poll = acknowledged.get(listing.node)
    const isLost = poll !== undefined && poll.completed < listing.invoked && offset < lowest
    return isLost ? [{ listing, key, listed, bound: lowest, poll }] : []
  })
}

/** Finds the listed offsets that are outside the bounds. */
export const findViolations = (operations: ReadonlyArray<LogOperation>): ReadonlyArray<Violation> => {
  // A poll sorts before a listing that ended at the instant at which the poll began, because they have no order.
  const events = [
    ...operations.flatMap((one) => (one.f === "poll" ? [{ at: one.invoked, one }] : [])),
    ...operations.flatMap((one) => (one.f === "list_committed_offsets" ? [{ at: one.completed, one }] : []))
  ].toSorted((a, b) => a.at - b.at)
  const logs = new Map<string, Commits>()
  const violations: Array<Violation> = []
  for (const { one } of events) {
    if (one.f === "poll") addCommits(logs, one)
    else violations.push(...checkListing(logs, one))
  }
  return violations
}

/** The beginning of a sentence on a listing. */
export const describeListing = ({ key, listed }: Pick<Violation, "key" | "listed">): string =>
  `#1 lists ${listed === undefined ? "no offset" : `offset ${listed}`} for key ${canonical(key)}`

const describe = (violation: Violation): Finding.Occurrence => {
  const { bound, listing, poll } = violation
  const tooHigh = bound === -Infinity ? "no client had committed one" : `no client had committed more than ${bound}`
  const tooLow = `${listing.node} had acknowledged the commit after the poll #2, and no client had committed less than ${bound}`
  return {
    category: "safety",
    text: `${describeListing(violation)}, although ${poll === undefined ? tooHigh : tooLow}`,
    operations: poll === undefined ? [listing] : [listing, poll]
  }
}

/** Reports the first violations of each kind. */
export const report = (violations: ReadonlyArray<Violation>): ReadonlyArray<Finding.Finding> =>
  Finding.reportByKind(violations, ({ poll }) => (poll === undefined ? "unexpected-offset" : "lost-commit"), describe)
