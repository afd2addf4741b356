/**
 * A counter on one node that survives crashes, because its component has `persistence`. The node syncs the records of a
 * node step before it sends that step's replies, so a crash loses no acknowledged addition.
 *
 * A simulation gives the node a journal on a simulated disk. A process needs `FileJournal.keepIn`: see JOURNAL.md.
 */
import * as Schema from "effect/Schema"
import * as Component from "maelstrom-gossip/node/Component"
import * as Output from "maelstrom-gossip/node/Output"
import * as Message from "maelstrom-gossip/protocol/Message"

const Request = Message.union(Message.body("add", { delta: Schema.Int }), Message.body("read", {}))
const Sent = Message.union(Message.body("add_ok", {}), Message.body("read_ok", { value: Schema.Int }))
const { reply } = Output.of<typeof Sent.Type>()

interface State {
  readonly sum: number
  /** The `env.now` of the last addition. It is in the state because `added` gets no clock. */
  readonly changedAtMs: number
}
const initial: State = { sum: 0, changedAtMs: 0 }

const SumRecord = Schema.Struct({ kind: Schema.Literal("sum"), at: Schema.Finite, sum: Schema.Int })
const decodeRecord = Schema.decodeUnknownSync(SumRecord)
// If the journal stored a record that `restore` refuses, such as a sum of 2^53, the node could never start again.
// Encoding with the same schema throws instead, so the node stops before it writes the record or acknowledges the
// addition. To keep the node running, also refuse such a request in `step`.
const encodeRecord = Schema.encodeSync(SumRecord)

// Never `at: Date.now()`. A restarted node's clock begins at its latest `at` or later, and simulated time is decades
// behind the real time.
const toRecord = ({ changedAtMs, sum }: State): Component.JournalRecord =>
  encodeRecord({ kind: "sum", at: changedAtMs, sum })

export const persistence: Component.Persistence<State> = {
  // The node calls `added` once for all messages that arrive together, and the sum covers them all. To journal events
  // instead, such as the latest delta, write `perStep: true`. Only a single record is atomic in a crash.
  perStep: false,
  added: (before, after) => (after.sum === before.sum ? [] : [toRecord(after)]),
  restore: (_, record) => {
    const { at, sum } = decodeRecord(record)
    return { sum, changedAtMs: at }
  },
  // Resets what the journal stores. The result must agree with `initial`, because a replay may begin with either.
  without: () => initial,
  // Without `snapshot` and `liveBytes`, the journal grows forever. A compaction replaces all earlier records with the
  // snapshot, so whatever the snapshot omits is lost.
  snapshot: (state) => [toRecord(state)],
  // The approximate size of the snapshot as JSON. If your state grows, keep a running total in it.
  liveBytes: () => 64
}

export const parts = Component.layer({
  name: "durable-counter",
  requests: Request,
  sends: Sent,
  initial,
  step: (state: State, input, { now }): Component.Step<State, typeof Sent.Type> => {
    if (input._tag !== "Received") return [state, []]
    if (input.message.type === "read") return [state, [reply({ type: "read_ok", value: state.sum })]]
    return [{ sum: state.sum + input.message.delta, changedAtMs: now }, [reply({ type: "add_ok" })]]
  },
  persistence,
  // A real crash loses all memory. Without this line, a simulated crash would keep what the journal lacks.
  recover: () => initial
})
