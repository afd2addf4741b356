/**
 * Push-pull gossip in rounds, as `spread --mode push-pull --fanout 1` models it.
 *
 * Every 200 ms, a node sends its values to one random peer (push), which answers with the values that the node lacks
 * (pull). A node passes a value on only from the round after it has got the value.
 *
 * Survives partitions (including one-way), loss, duplication, reordering, pauses and clock faults, but no crash. Every
 * push carries all values, so messages grow with the set.
 */
import * as Schema from "effect/Schema"
import * as Component from "maelstrom-gossip/node/Component"
import * as Output from "maelstrom-gossip/node/Output"
import * as Message from "maelstrom-gossip/protocol/Message"

export const roundMs = 200

const Values = { messages: Schema.Array(Schema.Int) }
const Push = Message.body("push", Values)
const Answer = Message.body("answer", Values)
const Request = Message.union(
  Message.body("broadcast", { message: Schema.Int }),
  Message.body("read", {}),
  Message.body("topology", {}),
  Push,
  Answer
)
const Sent = Message.union(
  Message.body("broadcast_ok", {}),
  Message.body("read_ok", Values),
  Message.body("topology_ok", {}),
  Push,
  Answer
)
const { reply, send } = Output.of<typeof Sent.Type>()

interface State {
  readonly known: ReadonlySet<number>
  /** The values that the node knew when this round began. Only these are passed on. */
  readonly active: ReadonlySet<number>
  readonly lastRoundMs: number
}
type Step = Component.Step<State, typeof Sent.Type>

const initial: State = { known: new Set(), active: new Set(), lastRoundMs: 0 }

const learn = (state: State, values: ReadonlyArray<number>): State => ({
  ...state,
  known: state.known.union(new Set(values))
})

const beginRound = ({ known }: State, { nodes, now, random, self }: Component.Env): Step => {
  const peers = nodes.filter((node) => node !== self)
  const peer = peers[Math.floor(random.nextDoubleUnsafe() * peers.length)]
  const pushes = peer === undefined ? [] : [send(peer, { type: "push", messages: [...known] })]
  return [{ known, active: known, lastRoundMs: now }, pushes]
}

const receive = (state: State, request: typeof Request.Type, from: Message.NodeId): Step =>
  Request.match(request, {
    push: ({ messages }) => {
      const lacking = [...state.active.difference(new Set(messages))]
      return [learn(state, messages), lacking.length === 0 ? [] : [send(from, { type: "answer", messages: lacking })]]
    },
    answer: ({ messages }) => [learn(state, messages), []],
    broadcast: ({ message }) => [learn(state, [message]), [reply({ type: "broadcast_ok" })]],
    read: () => [state, [reply({ type: "read_ok", messages: [...state.known] })]],
    topology: () => [state, [reply({ type: "topology_ok" })]]
  })

export const parts = Component.layer({
  name: "rounds",
  requests: Request,
  sends: Sent,
  initial,
  // Rounds begin at the multiples of `roundMs`, so nodes whose clocks agree are in the same round.
  due: ({ lastRoundMs }, awake) => (Math.floor(Math.max(lastRoundMs, awake) / roundMs) + 1) * roundMs,
  step: (state: State, input, env): Step => {
    if (input._tag === "Received") return receive(state, input.message, input.from)
    return input._tag === "Tick" ? beginRound(state, env) : [state, []]
  }
})
