/**
 * Gossip broadcast as a component: one state, and one pure step function.
 *
 * This file dispatches every message, and handles the requests of clients. Fanout.ts has the core of Maelstrom's
 * broadcast challenge, which forwards a new value to K random peers. The rest of the protocol is in `transitions/`.
 *
 * Begin with {@link step}, at the end of this file. Step.ts says what a step returns, and transitions/Protocol.ts says
 * which transition handles each message of a peer, and each tick.
 */
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type * as Component from "../runtime/parts/Component.ts"
import * as Output from "../runtime/contract/Output.ts"
import * as Admission from "./Admission.ts"
import { asGSet, GSet, heapBytesOf } from "./data/GSet.ts"
import * as Packed from "./data/Packed.ts"
import * as Unlisted from "./data/Unlisted.ts"
import * as Hooks from "./Hooks.ts"
import { type Configure, type PeerMessage, type ReadOk, reply, Request, Sent } from "./Messages.ts"
import type { Selection } from "./Peers.ts"
import * as Settings from "./Settings.ts"
import * as State from "./State.ts"
import { andThen, type Step } from "./Step.ts"
import * as Forwarding from "./transitions/Forwarding.ts"
import * as Protocol from "./transitions/Protocol.ts"

/** The name of the component. */
export const name = "gossip"

type State = State.State

// The same body every time, so that it is encoded and printed once.
const broadcastOk = [reply({ type: "broadcast_ok" })]

/** `broadcast`: stores and spreads a new value. A value that the node already knows is only acknowledged. */
const onBroadcast = (state: State, value: Value, from: NodeId, env: Component.Env): Step => {
  const refusal = refusalOf(state, value)
  if (refusal !== undefined) {
    return [
      state,
      [reply({ type: "error", code: refusal.code, text: refusal.text }), ...Admission.notesOn("set", refusal)]
    ]
  }
  // A peer may forward values by `broadcast`. That does not count as a client operation.
  const isPeer = from !== env.self && env.nodes.includes(from)
  const [next, outputs] = isPeer
    ? Forwarding.originate(state, [value], from, env)
    : Protocol.write(State.countWrite(state), [value], env)
  return [next, outputs.length === 0 ? broadcastOk : [...outputs, ...broadcastOk]]
}

/**
 * Why a client's value is refused; undefined if it is accepted. A known value needs no further memory, so it is
 * accepted even at the memory limit.
 */
const refusalOf = (state: State, value: Value): Admission.Refusal | undefined => {
  const packed = Packed.pack(value)
  const refusal = Admission.refusalOf(state, packed, heapBytesOf(packed))
  return refusal?.kind === "no-room" && asGSet(state.store).has(value) ? undefined : refusal
}

/** The answer to `read`: all values that the node knows. */
export const readOk = ({ store }: State): typeof ReadOk.Type => ({ type: "read_ok", messages: asGSet(store).printed() })

const onStats = (state: State): Step => {
  const { broadcasts, gossipSent } = state.statistics
  const stats = reply({
    type: "gossip_stats_ok",
    broadcasts_received: broadcasts,
    gossip_messages_sent: gossipSent,
    messages_per_op: broadcasts === 0 ? 0 : gossipSent / broadcasts,
    unique_messages: state.store.size
  })
  return [state, [stats]]
}

/** Answers `configure`, and logs what it has changed. `alsoChanged` has the changes that are not settings. */
export const confirmConfigure = (
  { settings: before }: State,
  { settings }: State,
  from: NodeId,
  alsoChanged: ReadonlyArray<string> = []
): ReadonlyArray<Output.Output<Sent>> => {
  const keys = Settings.names.filter((key) => settings[key] !== before[key])
  const changed = [...keys.map((key) => `${key} ${settings[key]}`), ...alsoChanged]
  const note = Output.note(`settings changed by ${from}: ${changed.join(", ")}`, "Info")
  return [reply({ type: "configure_ok" }), ...(changed.length === 0 ? [] : [note])]
}

const onConfigure = (state: State, message: typeof Configure.Type, from: NodeId, env: Component.Env): Step => {
  if (!state.options.isConfigurable) return [state, [reply({ type: "error", ...Protocol.configureRefusal })]]
  const next = Protocol.reconfigure(state, message, env)
  return [next, confirmConfigure(state, next, from)]
}

type Transition = (state: State, from: NodeId, env: Component.Env) => Step

const fromPeer =
  (message: PeerMessage): Transition =>
  (state, from, env) =>
    Protocol.onMessage(state, message, from, env)

/** What a node does with each message. */
export const transition = Request.match({
  broadcast:
    ({ message }): Transition =>
    (state, from, env) =>
      onBroadcast(state, message, from, env),
  read: (): Transition => (state) => [state, [reply(readOk(state))]],
  topology:
    ({ topology }): Transition =>
    (state, _, env) => [State.withTopology(state, topology, env), [reply({ type: "topology_ok" })]],
  gossip_stats: (): Transition => onStats,
  configure:
    (message): Transition =>
    (state, from, env) =>
      onConfigure(state, message, from, env),
  gossip: fromPeer,
  gossip_offer: fromPeer,
  gossip_pull: fromPeer,
  gossip_page: fromPeer,
  gossip_sketch: fromPeer,
  gossip_repair: fromPeer
})

const handle = (state: State, input: Component.Input<Request>, env: Component.Env): Step => {
  switch (input._tag) {
    case "Received":
      return transition(input.message)(state, input.from, env)
    case "Tick":
      return Protocol.onTick(state, env)
    case "Ended":
      return Protocol.onEnd(state, env)
  }
}

/** The step of a gossiping node: (state, input, env) → (next state, outputs). */
const step = (state: State, input: Component.Input<Request>, env: Component.Env): Step =>
  andThen(handle(Protocol.advanceClock(state, env), input, env), (next) => Protocol.flush(next, env))

/** Checks the invariants of docs/gossip/ALGORITHM.md after a step, and returns one sentence for each violation. */
export const violations = (before: State, after: State): ReadonlyArray<string> => {
  const set = asGSet(after.store)
  const broken = set === before.store ? [] : set.violations(asGSet(before.store))
  if (broken.length > 0) return broken
  const unlisted = after.unlisted === before.unlisted ? [] : Unlisted.items(after.unlisted)
  const unknown = unlisted.filter(({ hash }) => !set.hasHash(hash)).length
  return unknown > 0 ? [`${unknown} unlisted values are not known`] : State.violations(before, after)
}

/**
 * Gossip on its own. It starts with `settings`, and sends to the peers that `selection` chooses. The executable runs
 * the same transitions through another caller, ../replication/Component.ts.
 */
export const make = (
  settings: Settings.SettingsShape,
  selection: Selection
): Component.Component<State, Request, Sent> => ({
  name,
  requests: Request,
  sends: Sent,
  initial: State.initial(GSet.empty, settings, selection),
  step: (state, input, env) => Hooks.runDefaults(step(state, input, env), env),
  due: (state, awakeMs) => {
    const dueMs = Protocol.dueMs(state, awakeMs)
    return dueMs === Infinity ? undefined : dueMs
  },
  members: (state, env) => [Protocol.onMembers(state, env), []],
  violations
})
