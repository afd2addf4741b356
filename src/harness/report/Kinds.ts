/**
 * What each kind of finding means, for a reader who does not know Jepsen's names.
 */
const pollSkip = "a client's polls skipped a message of the log"
const nonmonotonicPoll = "a client's polls went back in the log"

const meanings = new Map([
  ["node-failed", "a node could not go on, which ended the run"],
  ["defect", "the program threw, or broke an invariant"],
  ["never-succeeded", "no request of one type succeeded"],
  ["unavailable", "fewer requests succeeded than --availability demands"],
  ["final-read-failed", "a node did not show what it has at the end"],
  ["malformed-reply", "a reply had the wrong type or fields"],
  ["misaddressed", "a node used a name that nobody has, and was no longer read"],
  ["unresponsive-node", "a node answered no request"],
  ["hung-node", "a node stopped answering for good, without any fault"],
  ["late-reply", "a reply came after its client had given up"],
  ["second-init-ok", "a node answered init twice, after which Maelstrom may stop reading it"],
  ["message-storm", "nodes kept sending the same messages to each other"],
  ["lost", "a value was known, but the newest read no longer shows it"],
  ["missing", "a value has not reached every node in the end"],
  ["duplicated", "a read lists a value more than once"],
  ["unexpected", "a read shows a value that no client added"],
  ["shared-state", "a simulated node got a value without a message"],
  ["wrong-sum", "the counter does not end at the sum of its additions"],
  ["diverged", "the last reads show different sums"],
  ["duplicate-id", "an id was generated more than once"],
  ["wrong-echo", "a reply differs from its request"],
  ["nonlinearizable", "no order of these requests explains their replies"],
  ["lost-key", "a key is missing after a write of it was acknowledged"],
  ["inconsistent-offsets", "one offset of a log holds two messages"],
  ["duplicate", "one message has two offsets"],
  ["unseen", "no poll shows an acknowledged message"],
  ["lost-write", "polls skipped an acknowledged message"],
  ["poll-skip", pollSkip],
  ["int-poll-skip", pollSkip],
  ["nonmonotonic-poll", nonmonotonicPoll],
  ["int-nonmonotonic-poll", nonmonotonicPoll],
  ["nonmonotonic-send", "a client's later message got an earlier offset"],
  ["stale-committed-offset", "a node lists less than a client had committed"],
  ["no-writer-of-value", "a read shows a value that nobody wrote"],
  ["unexpected-element", "a list has an element that nobody appended"],
  ["G1a", "a read shows a write that failed"],
  ["G1b", "a read shows the middle of another transaction"],
  ["wrong-steps", "a reply has other steps than its transaction"],
  ["internal", "a transaction does not see its own reads and writes"],
  ["incompatible-order", "two reads disagree on the order of a list"],
  ["duplicate-elements", "an append was applied twice"],
  ["lost-update", "transactions overwrote each other's updates"],
  ["outage", "no healthy node of the map was ready, for too long"],
  ["lost-put", "a value of the map is gone, though nothing has replaced it"],
  ["resurrected", "a value of the map that was gone has come back"],
  ["expired-early", "a key expires before its time to live is over"],
  ["expired-late", "a key's countdown was put off"],
  ["went-back", "a node showed a replaced value right after its replacement"],
  ["unexpected-value", "a read shows a value that no client wrote to its key"],
  ["ghost", "an announced key has outlived its process"],
  ["stale-announcement", "a node shows an announcement that was withdrawn or replaced"],
  ["missing-announcement", "a node lacks the announced key of a process that it can reach"],
  ["divergent-key", "the nodes end with different values for a key"],
  ["hidden-version", "a node ends with a version that it does not show"]
])

/** Adya's cycles, which have suffixes such as `-realtime`. */
const cycle = /^G(?:0|1c|2|-single|-nonadjacent)/

/** Explains the name of a kind; undefined if it is not a built-in one. */
export const meaning = (name: string): string | undefined =>
  meanings.get(name) ?? (cycle.test(name) ? "each of these transactions must come before another of them" : undefined)

const incompleteKinds = new Set([
  "node-failed",
  "final-read-failed",
  "no-final-read",
  "hung-node",
  "lost-key",
  "shared-state",
  "missing",
  "duplicated",
  "diverged",
  "unseen",
  "empty-transaction-graph",
  "divergent-key",
  "hidden-version",
  "not-current"
])

/** Whether a failure of this built-in kind keeps a run from being complete. */
export const makesIncomplete = (name: string): boolean => incompleteKinds.has(name)
