/**
 * Gossip broadcast as a component: one state, and one pure step function.
 *
 * This file dispatches every message, and handles the requests of clients. Fanout.ts has the core of Maelstrom's
 * broadcast challenge, which forwards a new value to K random peers. The rest of the protocol is in `transitions/`.
 */
import * as Schema from "effect/Schema"
import type { NodeId } from "../protocol/Message.ts"
import { type Value, Values } from "../protocol/Value.ts"
import type * as Component from "../runtime/parts/Component.ts"
import * as Output from "../runtime/contract/Output.ts"
import { withParticipants } from "../runtime/parts/Participants.ts"
import { requireKind } from "../runtime/persistence/UnknownKind.ts"
import * as Admission from "./Admission.ts"
import * as Batches from "./data/Batches.ts"
import { asGSet, GSet, heapBytesOf } from "./data/GSet.ts"
import * as Packed from "./data/Packed.ts"
import * as Unlisted from "./data/Unlisted.ts"
import { type Configure, reply, Request, Sent } from "./Messages.ts"
import type { Selection } from "./Peers.ts"
import * as Reads from "./Reads.ts"
import * as Settings from "./Settings.ts"
import * as State from "./State.ts"
import * as Forwarding from "./transitions/Forwarding.ts"
import * as Protocol from "./transitions/Protocol.ts"

/** The name of the component, in the node's state and in its journal. */
export const name = "gossip"

type State = State.State
type Step = State.Step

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

const onConfigure = (state: State, message: typeof Configure.Type, from: NodeId, env: Component.Env): Step => {
  if (!state.options.isConfigurable) return [state, [reply({ type: "error", ...Protocol.configureRefusal })]]
  const next = Protocol.reconfigure(state, message, env)
  const { settings } = next
  const changed = [
    ...Settings.names.flatMap((key) => (settings[key] === state.settings[key] ? [] : [`${key} ${settings[key]}`])),
    ...(State.publishAddress(next) === State.publishAddress(state) ? [] : ["spreading fanout"])
  ]
  const note = Output.note(`settings changed by ${from}: ${changed.join(", ")}`, "Info")
  return [next, [reply({ type: "configure_ok" }), ...(changed.length === 0 ? [] : [note])]]
}

type Transition = State.Transition

const fromPeer =
  (message: Protocol.PeerMessage): Transition =>
  (state, { from }, env) =>
    Protocol.onMessage(state, message, from, env)

/** What a node does with each message. */
const transition = Request.match({
  broadcast:
    ({ message }): Transition =>
    (state, { from }, env) =>
      onBroadcast(state, message, from, env),
  read:
    (message): Transition =>
    (state, received, env) =>
      Reads.onRead(state, message, received, env),
  topology:
    ({ topology }): Transition =>
    (state, _, env) => [State.withTopology(state, topology, env), [reply({ type: "topology_ok" })]],
  gossip_stats: (): Transition => onStats,
  configure:
    (message): Transition =>
    (state, { from }, env) =>
      onConfigure(state, message, from, env),
  gossip: fromPeer,
  gossip_ack: fromPeer,
  gossip_offer: fromPeer,
  gossip_pull: fromPeer,
  gossip_page: fromPeer,
  gossip_sketch: fromPeer,
  gossip_repair: fromPeer
})

const handle = (state: State, input: Component.Input<Request>, env: Component.Env): Step => {
  switch (input._tag) {
    case "Received":
      return transition(input.message)(state, input, env)
    case "Tick":
      return Protocol.onTick(state, env)
    case "Ended":
      return State.andThen(Protocol.onEnd(state, env), (next) => Reads.answerDue(next, Infinity))
  }
}

/**
 * The step of a gossiping node: (state, input, env) → (next state, outputs).
 *
 * @category transitions
 * @since 0.1.0
 */
export const step = (before: State, input: Component.Input<Request>, env: Component.Env): Step => {
  const stepped = withParticipants(name, env, (own) => Protocol.step(before, own, (state) => handle(state, input, own)))
  if (stepped[0].readers.length === 0 || env.more === true) return stepped
  return State.andThen(stepped, (state) => Reads.answerDue(state, env.now, input._tag === "Tick"))
}

/**
 * When the node next needs a tick, in ms of `env.now`; undefined if it needs none. It needs ticks to attend a meeting,
 * to compare digests, to send a batch, and for timeouts. `awake` is the time at which the node handled its first
 * message.
 *
 * @category transitions
 * @since 0.1.0
 */
export const due = (state: State, awake: number): number | undefined => {
  const dueMs = Math.min(Protocol.dueMs(state, awake), Reads.dueMs(state))
  return dueMs === Infinity ? undefined : dueMs
}

/** The journal record: values that the node has learned. */
const decodeAdd = Schema.decodeUnknownSync(Schema.Struct({ kind: Schema.tag("add"), values: Values }))

const recordBounds = { message_values: 4096, message_bytes: 64 * 1024 }

const persistence: Component.Persistence<State> = {
  perStep: false,
  added: ({ store: before }, { clock, store }) =>
    store === before ? [] : [{ kind: "add", at: clock.timeMs, values: asGSet(store).slice(before.size) }],
  // Everything that was stored is restored, even if the memory limit is lower now.
  restore: (state, record) =>
    State.update(state, { store: state.store.merge(decodeAdd(requireKind(record, "add")).values, Infinity).replica }),
  without: ({ options, selection, settings }) => State.initial(GSet.empty, settings, selection, options),
  // Nothing in a set becomes obsolete, but compacting the journal still saves disk space: the snapshot puts many values
  // into one record, and the overhead of a record is larger than a small value.
  snapshot: function* ({ clock, store }) {
    for (const values of Batches.chunkLazily(asGSet(store).valuesFrom(0), recordBounds, Batches.bytesOf)) {
      yield { kind: "add", at: Math.max(0, clock.timeMs), values }
    }
  },
  liveBytes: ({ store }) => asGSet(store).textBytes
}

const violations = (before: State, after: State): ReadonlyArray<string> => {
  const set = asGSet(after.store)
  const broken = set === before.store ? [] : set.violations(asGSet(before.store))
  if (broken.length > 0) return broken
  const unlisted = after.unlisted === before.unlisted ? [] : Unlisted.items(after.unlisted)
  const unknown = unlisted.filter(({ hash }) => !set.hasHash(hash)).length
  return unknown > 0 ? [`${unknown} unlisted values are not known`] : State.violations(before, after)
}

/** Makes the gossip component. Unlike {@link component}, it takes all options. */
export const make = (
  settings: Settings.SettingsShape,
  selection: Selection,
  options: State.Options
): Component.Component<State, Request, Sent> => ({
  name: name,
  requests: Request,
  sends: Sent,
  initial: State.initial(GSet.empty, settings, selection, options),
  step,
  due,
  recover: (state) => State.recover(state, selection),
  members: (state, env) => withParticipants(name, env, (own) => Protocol.onMembers(state, own)),
  drain: (state, env, isDurable) => withParticipants(name, env, (own) => Protocol.onDrain(state, own, isDurable)),
  health: Protocol.health,
  persistence,
  violations
})

/**
 * The gossip broadcast component. It starts with `settings`, and sends to the peers that `selection` chooses.
 * `maxBytes` is the size limit of a message. Default: no limit.
 *
 * @category constructors
 * @since 0.1.0
 */
export const component = (
  settings: Settings.SettingsShape,
  selection: Selection,
  maxBytes: number = Infinity
): Component.Component<State, Request, Sent> =>
  make(settings, selection, { ...State.defaultOptions, maxMessageBytes: maxBytes })
