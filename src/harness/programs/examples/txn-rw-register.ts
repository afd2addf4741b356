/**
 * Transactions on registers that every node answers at once by itself, also when it reaches no other node.
 *
 * What a transaction writes becomes visible at one moment, and so nobody reads half of it. Each write has a version: a number
 * higher than all that the node has seen, and the name of the node. Five times a second a node sends all registers to a random
 * peer, which keeps the newer version of each. So in the end all nodes have the same, and no transaction has read a version newer
 * than its own: that is read committed. Two transactions may still overwrite each other unseen, which only waiting for others could prevent.
 *
 * Survives partitions, also one-way, loss, duplication, reordering, pauses, crashes and wrong clocks. After `amnesia` a node has
 * lost what it had not sent yet. Nodes never stop sending, even when nothing is new.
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
