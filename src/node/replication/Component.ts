/**
 * The replicated set as a component: gossip's component (../gossip/Component.ts), wrapped in replication. This is what
 * `Gossip.layer` adds to a node. Without a link, as under Maelstrom, replication adds no message of its own.
 */
import * as Gossip from "../gossip/Component.ts"
import { GSet } from "../gossip/data/GSet.ts"
import type { Configure, Request as GossipRequest } from "../gossip/Messages.ts"
import type { Selection } from "../gossip/Peers.ts"
import type { SettingsShape } from "../gossip/Settings.ts"
import type { NodeId } from "../protocol/Message.ts"
import type * as Component from "../runtime/parts/Component.ts"
import { withParticipants } from "../runtime/parts/Participants.ts"
import * as Admission from "./Admission.ts"
import { type PeerMessage, reply, Request, Sent } from "./Messages.ts"
import * as Protocol from "./Protocol.ts"
import { react } from "./Reactions.ts"
import * as Reads from "./Reads.ts"
import { persistence } from "./Records.ts"
import {
  andThen,
  defaultOptions,
  initial,
  type Options,
  publishAddress,
  recover,
  type State,
  type Step
} from "./State.ts"

/** The name of the component, in the node's state and in its journal. */
export const name = Gossip.name

type Transition = (state: State, received: Component.Received<unknown>, env: Component.Env) => Step

/** Lets gossip handle a client's request. */
const delegate =
  (request: GossipRequest): Transition =>
  (state, { from }, env) =>
    react(state, Gossip.transition(request)(state.gossip, from, env), env)

const fromPeer =
  (message: PeerMessage): Transition =>
  (state, { from }, env) =>
    Protocol.onMessage(state, message, from, env)

const refuseWhileLeaving: Transition = (state) => {
  const { code, text } = Admission.shuttingDown
  return [state, [reply({ type: "error", code, text })]]
}

const onConfigure = (state: State, message: typeof Configure.Type, from: NodeId, env: Component.Env): Step => {
  const next = Protocol.reconfigure(state, message, env)
  const alsoChanged = publishAddress(next) === publishAddress(state) ? [] : ["spreading fanout"]
  return [next, Gossip.confirmConfigure(state.gossip, next.gossip, from, alsoChanged)]
}

/** What a node does with each message. */
const transition = Request.match({
  broadcast:
    (message): Transition =>
    (state, received, env) =>
      (state.delivery.drain === undefined ? delegate(message) : refuseWhileLeaving)(state, received, env),
  read:
    (message): Transition =>
    (state, received, env) =>
      Reads.onRead(state, message, received, env),
  topology: delegate,
  gossip_stats: delegate,
  configure:
    (message): Transition =>
    (state, received, env) =>
      state.options.isConfigurable
        ? onConfigure(state, message, received.from, env)
        : delegate(message)(state, received, env),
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
      return andThen(Protocol.onEnd(state, env), (next) => Reads.answerDue(next, Infinity))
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
  return andThen(stepped, (state) => Reads.answerDue(state, env.now, input._tag === "Tick"))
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

/** Makes the component. Unlike {@link component}, it takes all options. */
export const make = (
  settings: SettingsShape,
  selection: Selection,
  options: Options
): Component.Component<State, Request, Sent> => ({
  name,
  requests: Request,
  sends: Sent,
  initial: initial(GSet.empty, settings, selection, options),
  step,
  due,
  recover: (state) => recover(state, selection),
  members: (state, env) => withParticipants(name, env, (own) => Protocol.onMembers(state, own)),
  drain: (state, env, isDurable) => withParticipants(name, env, (own) => Protocol.onDrain(state, own, isDurable)),
  health: Protocol.health,
  persistence,
  violations: (before, after) => Gossip.violations(before.gossip, after.gossip)
})

/**
 * The gossip broadcast component. It starts with `settings`, and sends to the peers that `selection` chooses.
 * `maxBytes` is the size limit of a message. Default: no limit.
 *
 * @category constructors
 * @since 0.1.0
 */
export const component = (
  settings: SettingsShape,
  selection: Selection,
  maxBytes: number = Infinity
): Component.Component<State, Request, Sent> =>
  make(settings, selection, { ...defaultOptions, maxMessageBytes: maxBytes })
