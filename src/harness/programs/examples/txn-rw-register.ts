/**
 * Totally available transactions on registers: every node commits locally, even during a partition.
 *
 * A transaction's writes become visible atomically. Each write is versioned with a Lamport timestamp: a number above
 * all that the node has seen, and the node's name. Five times a second, a node asks a random peer for the registers
 * that have changed there since it last asked, and keeps the newer version of each. So the nodes converge, and no
 * transaction reads a version newer than its own, which gives read committed. Lost updates remain possible: only
 * coordination could prevent them.
 *
 * Survives partitions (including one-way), loss, duplication, reordering, pauses and clock faults. A real crash, like
 * the fault `amnesia`, loses the writes that no peer had pulled yet. Nodes keep asking even when nothing has changed.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Component from "maelstrom-gossip/node/Component"
import * as Output from "maelstrom-gossip/node/Output"
import * as Message from "maelstrom-gossip/protocol/Message"

const Steps = Schema.Array(Schema.Tuple([Schema.Literals(["r", "w"]), Schema.Int, Schema.NullOr(Schema.Int)]))
const Txn = Message.body("txn", { txn: Steps })
const TxnOk = Message.body("txn_ok", { txn: Steps })

const Register = Schema.Struct({ value: Schema.NullOr(Schema.Int), version: Schema.Int, node: Schema.String })
const Registers = Schema.Record(Schema.String, Register)
// `since` and `until` are ids of changes at the node that answers the pull.
const Pull = Message.body("pull", { since: Schema.Int })
const Merge = Message.body("merge", { registers: Registers, since: Schema.Int, until: Schema.Int })

const Request = Message.union(Txn, Pull, Merge)
const Sent = Message.union(TxnOk, Pull, Merge)

type Register = typeof Register.Type

/** A linked list of changes, newest first. */
interface Changes {
  /**
   * A random id. After a node has lost its state, no peer's cursor matches one of its new ids. So it answers the next
   * pull with all registers.
   */
  readonly id: number
  readonly registers: typeof Registers.Type
  readonly earlier?: Changes
}

interface State {
  readonly registers: HashMap.HashMap<string, Register>
  /** The highest version among the registers. */
  readonly version: number
  readonly changes: Changes
  /** For each peer, the id of its change up to which this node has all of its changes. */
  readonly cursors: Readonly<Record<string, number>>
  /** When the node last sent a `pull`, in ms since the epoch. */
  readonly sentAt: number
}
type Step = Component.Step<State, typeof Sent.Type>

const initial: State = {
  registers: HashMap.empty(),
  version: 0,
  changes: { id: 0, registers: {} },
  cursors: {},
  sentAt: 0
}

const { reply, send } = Output.of<typeof Sent.Type>()

const get = (state: State, key: string) => Option.getOrUndefined(HashMap.get(state.registers, key))

const isNewer = (a: Register, b: Register | undefined): boolean =>
  b === undefined || a.version > b.version || (a.version === b.version && a.node > b.node)

const store = (state: State, registers: typeof Registers.Type, { random }: Component.Env): State => {
  const newer = Object.entries(registers).filter(([key, register]) => isNewer(register, get(state, key)))
  if (newer.length === 0) return state
  return {
    ...state,
    registers: HashMap.setMany(state.registers, newer),
    version: newer.reduce((most, [, { version }]) => Math.max(most, version), state.version),
    changes: { id: random.nextIntUnsafe(), registers: Object.fromEntries(newer), earlier: state.changes }
  }
}

const changedSince = (changes: Changes, since: number): typeof Registers.Type => {
  const registers: Record<string, Register> = {}
  for (let one: Changes | undefined = changes; one !== undefined && one.id !== since; one = one.earlier) {
    for (const [key, register] of Object.entries(one.registers)) registers[key] ??= register
  }
  return registers
}

export const parts = Component.layer({
  name: "txn-rw-register",
  requests: Request,
  sends: Sent,
  initial,
  // The state survives only a simulated crash. A real process would need `persistence`.
  recover: (state) => state,
  // `awake` is when the node handled its first message. Until then it must not send anything.
  due: ({ sentAt }, awake) => Math.max(sentAt, awake) + 200,
  step: (state: State, input, env): Step => {
    const { nodes, now, random, self } = env
    const { changes, cursors } = state
    switch (input._tag) {
      case "Received":
        return Request.match(input.message, {
          txn: ({ txn }) => {
            const writes: Record<string, Register> = {}
            const done = txn.map(([f, key, value]) => {
              if (f === "w") writes[key] = { value, version: state.version + 1, node: self }
              return [f, key, (writes[key] ?? get(state, String(key)))?.value ?? null] as const
            })
            return [store(state, writes, env), [reply({ type: "txn_ok", txn: done })]]
          },
          pull: ({ since }) => {
            if (since === changes.id) return [state, []]
            const registers = changedSince(changes, since)
            return [state, [send(input.from, { type: "merge", registers, since, until: changes.id })]]
          },
          merge: ({ registers, since, until }) => {
            const merged = store(state, registers, env)
            // The answer to a pull from before a crash lacks the earlier changes, so it must not move the cursor.
            if (since !== (cursors[input.from] ?? 0)) return [merged, []]
            return [{ ...merged, cursors: { ...cursors, [input.from]: until } }, []]
          }
        })
      case "Tick": {
        const peers = nodes.filter((node) => node !== self)
        const peer = peers[Math.floor(random.nextDoubleUnsafe() * peers.length)]
        const pulls = peer === undefined ? [] : [send(peer, { type: "pull", since: cursors[peer] ?? 0 })]
        return [{ ...state, sentAt: now }, pulls]
      }
      case "Ended":
        return [state, []]
    }
  }
})
