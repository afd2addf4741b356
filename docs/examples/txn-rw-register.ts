/**
 * Totally available transactions on registers: every node commits locally, even during a partition.
 *
 * A transaction's writes become visible atomically. Each write is versioned with a Lamport timestamp: a number above
 * all that the node has seen, and the node's name. Five times a second, a node sends all registers to a random peer,
 * which keeps the newer version of each. So the nodes converge, and no transaction reads a version newer than its own,
 * which gives read committed. Lost updates remain possible: only coordination could prevent them.
 *
 * Survives partitions (including one-way), loss, duplication, reordering, pauses and clock faults. A real crash, like
 * the fault `amnesia`, loses the writes that a node had not sent yet. Nodes keep sending even when nothing has changed.
 */
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as Component from "maelstrom-gossip/node/Component"
import * as Output from "maelstrom-gossip/node/Output"
import * as Message from "maelstrom-gossip/protocol/Message"

const Steps = Schema.Array(Schema.Tuple([Schema.Literals(["r", "w"]), Schema.Int, Schema.NullOr(Schema.Int)]))
const Txn = Message.body("txn", { txn: Steps })
const TxnOk = Message.body("txn_ok", { txn: Steps })

const Register = Schema.Struct({ value: Schema.NullOr(Schema.Int), version: Schema.Int, node: Schema.String })
const Merge = Message.body("merge", { registers: Schema.Record(Schema.String, Register) })

const Request = Message.union(Txn, Merge)
const Sent = Message.union(TxnOk, Merge)

type Register = typeof Register.Type

interface State {
  readonly registers: typeof Merge.Type.registers
  /** When the node last sent its registers, in ms since the epoch. */
  readonly sentAt: number
}
type Step = Component.Step<State, typeof Sent.Type>

const { reply, send } = Output.of<typeof Sent.Type>()

const newer = (a: Register, b: Register): Register =>
  a.version > b.version || (a.version === b.version && a.node > b.node) ? a : b

export const parts = Component.layer({
  name: "txn-rw-register",
  requests: Request,
  sends: Sent,
  initial: { registers: {}, sentAt: 0 },
  // The state survives only a simulated crash. A real process would need `persistence`.
  recover: (state) => state,
  // `awake` is when the node handled its first message. Until then it must not send anything.
  due: ({ sentAt }, awake) => Math.max(sentAt, awake) + 200,
  step: (state: State, input, { nodes, now, random, self }): Step => {
    const { registers } = state
    switch (input._tag) {
      case "Received":
        return Request.match(input.message, {
          txn: ({ txn }): Step => {
            const version = 1 + Object.values(registers).reduce((most, one) => Math.max(most, one.version), 0)
            const after: Record<string, Register> = { ...registers }
            const done = txn.map(([f, key, value]) => {
              if (f === "w") after[key] = { value, version, node: self }
              return [f, key, after[key]?.value ?? null] as const
            })
            return [{ ...state, registers: after }, [reply({ type: "txn_ok", txn: done })]]
          },
          merge: (message): Step => [{ ...state, registers: Record.union(registers, message.registers, newer) }, []]
        })
      case "Tick": {
        const peers = nodes.filter((node) => node !== self)
        const peer = peers[Math.floor(random.nextDoubleUnsafe() * peers.length)]
        return [{ registers, sentAt: now }, peer === undefined ? [] : [send(peer, { type: "merge", registers })]]
      }
      case "Ended":
        return [state, []]
    }
  }
})
