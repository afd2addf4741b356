/**
 * Sends items to peers, in messages of bounded size. A message that carries an unacknowledged write also asks for an
 * acknowledgement.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import type { Output } from "../../runtime/contract/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Batches from "../data/Batches.ts"
import { type Item } from "../data/Replica.ts"
import * as Unacknowledged from "../data/Unacknowledged.ts"
import { type Arrival, type Forward, headerField, type List, send, type Sent } from "../Messages.ts"
import { boundsOf, countSent, type State, type Step, updateDelivery } from "../State.ts"
import * as VolatileCopies from "./VolatileCopies.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"

/** All other nodes. */
export const peersOf = ({ nodes, self }: Env): ReadonlyArray<NodeId> => nodes.filter((node) => node !== self)

/** Whether a member is unresponsive: no message from it has arrived for seconds, but it is not yet declared dead. */
export const isSilent = ({ link }: Pick<Env, "link">, peer: NodeId): boolean =>
  link?.peers?.get(peer)?.isSilent === true

/** The peers that satisfy a condition, or all peers if none satisfies it. */
export const prefer = (peers: ReadonlyArray<NodeId>, holds: (peer: NodeId) => boolean): ReadonlyArray<NodeId> =>
  peers.some(holds) ? peers.filter(holds) : peers

/** Chooses a random peer for a request. It avoids unresponsive peers if it can. */
export const choosePeer = (state: State, peers: ReadonlyArray<NodeId>, { random }: Env): NodeId | undefined => {
  const candidates = prefer(peers, (peer) => !isSilent(state, peer))
  return candidates[randomIndex(random, candidates.length)]
}

/**
 * Chooses a random peer for an acknowledgement. A node without a disk chooses a ready peer with a disk if there is one,
 * even if that is none of `receivers`. But such a peer may just have crashed, and a drain ends before it is declared
 * dead. So only a drain's first attempt prefers it.
 */
export const chooseAcknowledger = (state: State, receivers: ReadonlyArray<NodeId>, env: Env): NodeId | undefined => {
  const { drain, retries } = state.delivery
  const prefersDisk = !state.options.isDurable && (drain === undefined || retries <= 1)
  const disks = prefersDisk ? peersOf(env).filter((peer) => VolatileCopies.isReadyAndMayHaveDisk(state, peer)) : []
  return choosePeer(state, disks.length > 0 ? disks : receivers, env)
}

type Carrier = Forward | Arrival | List

/** Sends one batch. If it carries an unacknowledged write, it asks one peer for an acknowledgement. */
const sendBatch = (
  state: State,
  body: Carrier,
  items: ReadonlyArray<Item>,
  receivers: ReadonlyArray<NodeId>,
  env: Env
): Step => {
  const { delivery, link } = state
  const sendToAll = (sent: Carrier): ReadonlyArray<Output<Sent>> => receivers.map((to) => send(to, sent))
  if (delivery.unacknowledged.tracked.count === 0) return [state, sendToAll(body)]
  const [id, unacknowledged] = Unacknowledged.request(delivery.unacknowledged, items, env.now)
  const reached = receivers[0] === link?.all ? peersOf(env) : receivers
  const by = chooseAcknowledger(state, reached, env)
  if (id === undefined || by === undefined) return [state, sendToAll(body)]
  const ack = { id, by, ...VolatileCopies.unsavedField(state, by) }
  const header = headerField(body.kind === "forward" ? body.header : undefined)
  const outputs = reached.includes(by)
    ? sendToAll({ ...body, ack })
    : [...sendToAll(body), send(by, { type: "gossip", kind: "forward", values: body.values, ...header, ack })]
  return [updateDelivery(state, { unacknowledged }), outputs]
}

/**
 * Sends all these items to each of the receivers. `bodyOf` makes the message for one batch, and may add `extraBytes` to
 * the fields that every message has room for.
 */
export const sendItems = (
  before: State,
  receivers: ReadonlyArray<NodeId>,
  items: ReadonlyArray<Item>,
  env: Env,
  bodyOf: (values: ReadonlyArray<Value>, isLast: boolean) => Carrier,
  extraBytes = 0
): Step => {
  const { message_bytes, message_values } = boundsOf(before)
  let state = before
  const outputs: Array<Output<Sent>> = []
  let from = 0
  for (const values of Batches.chunkPacked(items, { message_values, message_bytes: message_bytes - extraBytes })) {
    const to = from + values.length
    // Each batch goes to all receivers before the next batch does, because consecutive messages with the same body are
    // encoded and printed only once.
    const [next, sent] = sendBatch(state, bodyOf(values, to === items.length), items.slice(from, to), receivers, env)
    outputs.push(...sent)
    state = next
    from = to
  }
  return [countSent(state, outputs.length), outputs]
}

/**
 * All publishes within one time slot of this length count as one meeting, so that a node need not remember each publish
 * separately (see Listed.ts).
 */
const slotMs = 20

/** The start of the present time slot, in ms of the meeting clock. A publish names it as its meeting. */
export const publishSlotMs = ({ clock }: State): number => Math.floor(clock.timeMs / slotMs) * slotMs

/** Publishes items as a `gossip` of kind `list`. `all` is the address that reaches all nodes. */
export const publish = (state: State, all: NodeId, items: ReadonlyArray<Item>, env: Env): Step => {
  const meeting = publishSlotMs(state)
  const wait = state.clock.timeMs - meeting
  return sendItems(state, [all], items, env, (values) => ({ type: "gossip", kind: "list", values, meeting, wait }))
}
