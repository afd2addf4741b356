/**
 * Declares each built-in kind of finding: what it means, for a reader who does not know Jepsen's names, and what it
 * does to a verdict.
 */

/**
 * What a finding does to its run. `not valid` includes the verdict "unknown". `neither` makes the run neither valid nor
 * complete.
 *
 * This is the kind's strongest effect. A checker may find a weaker case: a duplicate is only a warning before the final
 * reads, and a read of a value that nobody wrote leaves a run valid under the consistency models that ignore it.
 */
export type Effect = "not valid" | "not complete" | "neither" | "warning"

const pollSkip = "a client's polls skipped a message of the log"
const nonmonotonicPoll = "a client's polls went back in the log"

/** Each kind by its name, which is its `kind` without the detail after the colon. */
export const kinds: ReadonlyMap<string, readonly [effect: Effect, meaning: string]> = new Map([
  ["node-failed", ["neither", "a node could not go on, which ended the run"]],
  ["defect", ["not valid", "the program threw, or broke an invariant"]],
  ["never-succeeded", ["not valid", "no request of one type succeeded"]],
  ["unavailable", ["not valid", "fewer requests succeeded than --availability demands"]],
  ["final-read-failed", ["not complete", "a node did not show what it has at the end"]],
  ["malformed-reply", ["warning", "a reply had the wrong type or fields"]],
  ["misaddressed", ["warning", "a node used a name that nobody has, and was no longer read"]],
  ["unresponsive-node", ["warning", "a node answered no request"]],
  ["stuck", ["not complete", "a node no longer answers, although no fault is active"]],
  ["unanswered", ["not complete", "a request got no answer in a run without faults"]],
  ["no-final-read", ["not complete", "a node was never asked what it has at the end"]],
  ["late-reply", ["warning", "a reply came after its client had given up"]],
  ["second-init-ok", ["warning", "a node answered init twice, after which Maelstrom may stop reading it"]],
  ["message-storm", ["warning", "nodes kept sending the same messages to each other"]],
  ["lost", ["not valid", "a value was known, but the newest read no longer shows it"]],
  ["missing", ["not complete", "a value has not reached every node in the end"]],
  ["duplicated", ["not complete", "a read lists a value more than once"]],
  ["unexpected", ["not complete", "a read shows a value that no client added"]],
  ["read-before-add", ["not complete", "a read shows a value before any client had added it"]],
  ["shared-state", ["not complete", "a node got a value without a message"]],
  ["wrong-sum", ["not valid", "the counter does not end at the sum of its additions"]],
  ["impossible-sum", ["not complete", "a read shows a sum that no choice of the additions gives"]],
  ["diverged", ["not complete", "the last reads show different sums"]],
  ["duplicate-id", ["not valid", "an id was generated more than once"]],
  ["wrong-echo", ["not valid", "a reply differs from its request"]],
  ["refused-echo", ["not valid", "a node answered an echo with a definite error"]],
  ["nonlinearizable", ["not valid", "no order of these requests explains their replies"]],
  ["search-gave-up", ["not valid", "a key has too many possible orders to try them all"]],
  ["lost-key", ["not complete", "a key is missing after a write of it was acknowledged"]],
  ["wrong-cas-error", ["not complete", "a cas failed although its key had the expected value"]],
  ["inconsistent-offsets", ["not valid", "one offset of a log holds two messages"]],
  ["duplicate", ["not valid", "one message has two offsets"]],
  ["unseen", ["neither", "no poll shows an acknowledged message"]],
  ["lost-write", ["not valid", "polls skipped an acknowledged message"]],
  ["poll-skip", ["not valid", pollSkip]],
  ["int-poll-skip", ["not valid", pollSkip]],
  ["nonmonotonic-poll", ["not valid", nonmonotonicPoll]],
  ["int-nonmonotonic-poll", ["not valid", nonmonotonicPoll]],
  ["nonmonotonic-send", ["not valid", "a client's later message got an earlier offset"]],
  ["stale-committed-offset", ["warning", "a node lists less than a client had committed"]],
  ["unexpected-offset", ["not complete", "a node lists an offset that no client had committed"]],
  ["lost-commit", ["not complete", "a node has lost a commit that it had acknowledged"]],
  ["empty-transaction-graph", ["neither", "no two requests have an order"]],
  ["no-writer-of-value", ["not valid", "a read shows a value that nobody wrote"]],
  ["unexpected-element", ["not valid", "a list has an element that nobody appended"]],
  ["G1a", ["not valid", "a read shows a write that failed"]],
  ["G1b", ["not valid", "a read shows the middle of another transaction"]],
  ["dirty-update", ["not valid", "a transaction appended to a list after an append that failed"]],
  ["future-read", ["not valid", "a read shows what its own transaction appends only later"]],
  ["cyclic-versions", ["not valid", "the values of a register have no order"]],
  ["duplicate-writes", ["not valid", "a value was written twice, so a read does not identify its writer"]],
  ["wrong-steps", ["not valid", "a reply has other steps than its transaction"]],
  ["internal", ["not valid", "a transaction does not see its own reads and writes"]],
  ["incompatible-order", ["not valid", "two reads disagree on the order of a list"]],
  ["duplicate-elements", ["not valid", "an append was applied twice"]],
  ["lost-update", ["not valid", "transactions overwrote each other's updates"]],
  ["stale-read", ["not complete", "a read shows a value that a later, acknowledged write had replaced"]],
  ["outage", ["not valid", "no healthy node of the map was ready, for too long"]],
  ["lost-put", ["not valid", "a value of the map is gone, though nothing has replaced it"]],
  ["vanished-key", ["not valid", "a node no longer shows a key that nothing has removed"]],
  ["hidden-key", ["not valid", "a node holds a value, but shows its key as absent"]],
  ["reused-version", ["not valid", "two writes have the same version id"]],
  ["resurrected", ["not valid", "a value of the map that was gone has come back"]],
  ["expired-early", ["not valid", "a key expires before its time to live is over"]],
  ["expired-late", ["not valid", "a key's countdown was put off"]],
  ["went-back", ["not valid", "a node showed a replaced value right after its replacement"]],
  ["unexpected-value", ["not valid", "a read shows a value that no client wrote to its key"]],
  ["ghost", ["not valid", "an announced key has outlived its process"]],
  ["stale-announcement", ["not valid", "a node shows an announcement that was withdrawn or replaced"]],
  ["missing-announcement", ["not valid", "a node lacks the announced key of a process that it can reach"]],
  ["vanished-announcement", ["not valid", "a node no longer shows an announcement that its owner upholds"]],
  ["false-current", ["not valid", "a node says that it is up to date, although it is cut off"]],
  ["stale-current", ["not valid", "a node says that it is up to date, although it lacks an old write"]],
  ["current-too-early", ["not valid", "a node says that it is up to date before it has caught up"]],
  ["wrong-members", ["not complete", "a node's membership list is wrong in the end"]],
  ["not-idle", ["not complete", "the nodes keep sending more than an idle cluster needs"]],
  ["divergent-key", ["not complete", "the nodes end with different values for a key"]],
  ["hidden-version", ["not complete", "a node ends with a version that it does not show"]],
  ["not-current", ["not complete", "a node of the map is not up to date in the end"]]
])

/** Adya's cycles, which have suffixes such as `-realtime`. */
const cycle = /^G(?:0|1c|2|-single|-nonadjacent)/

/** Explains the name of a kind; undefined if it is not a built-in one. */
export const meaning = (name: string): string | undefined =>
  kinds.get(name)?.[1] ?? (cycle.test(name) ? "each of these transactions must come before another of them" : undefined)

/** The effect of a kind. A cycle, and any kind of a user's checker, makes a run not valid. */
export const effectOf = (name: string): Effect => kinds.get(name)?.[0] ?? "not valid"

/** Whether a failure of this kind keeps a run from being complete. */
export const makesIncomplete = (name: string): boolean => ["not complete", "neither"].includes(effectOf(name))
