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
import { type Arrival, type Forward, type List, send, type Sent } from "../Messages.ts"
import { boundsOf, countSent, type State, type Step, update } from "../State.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"

/** All other nodes. */
export const peersOf = ({ nodes, self }: Env): ReadonlyArray<NodeId> => nodes.filter((node) => node !== self)

/** Whether a member is unresponsive: no message from it has arrived for seconds, but it is not yet declared dead. */
export const isSilent = ({ link }: Pick<Env, "link">, peer: NodeId): boolean =>
  link?.peers?.get(peer)?.isSilent === true

/** The peers that satisfy a condition, or all peers if none satisfies it. */
export const prefer = (peers: ReadonlyArray<NodeId>, holds: (peer: NodeId) => boolean): ReadonlyArray<NodeId> =>
  peers.some(holds) ? peers.filter(holds) : peers

/** Chooses a random peer for a pull or an acknowledgement. It avoids unresponsive peers if it can. */
export const choosePeer = (state: State, peers: ReadonlyArray<NodeId>, { random }: Env): NodeId | undefined => {
  const candidates = prefer(peers, (peer) => !isSilent(state, peer))
  return candidates[randomIndex(random, candidates.length)]
}

type Carrier = Forward | Arrival | List

/** Asks one of the receivers to acknowledge a message, if it carries an unacknowledged write. */
const requestAck = (
  state: State,
  body: Carrier,
  items: ReadonlyArray<Item>,
  receivers: ReadonlyArray<NodeId>,
  env: Env
): readonly [State, Carrier] => {
  const { delivery, link } = state
  if (delivery.unacknowledged.tracked.count === 0) return [state, body]
  const [id, unacknowledged] = Unacknowledged.request(delivery.unacknowledged, items, env.now)
  const by = choosePeer(state, receivers[0] === link?.all ? peersOf(env) : receivers, env)
  if (id === undefined || by === undefined) return [state, body]
  return [update(state, { delivery: { ...delivery, unacknowledged } }), { ...body, ack: { id, by } }]
}

/** Sends all these items to each of the receivers. `bodyOf` makes the message for one batch. */
export const sendItems = (
  before: State,
  receivers: ReadonlyArray<NodeId>,
  items: ReadonlyArray<Item>,
  env: Env,
  bodyOf: (values: ReadonlyArray<Value>, isLast: boolean) => Carrier
): Step => {
  let state = before
  const outputs: Array<Output<Sent>> = []
  let from = 0
  for (const values of Batches.chunkPacked(items, boundsOf(state))) {
    const to = from + values.length
    const [next, body] = requestAck(state, bodyOf(values, to === items.length), items.slice(from, to), receivers, env)
    // Each batch goes to all receivers before the next batch does, because consecutive messages with the same body are
    // encoded and printed only once.
    for (const receiver of receivers) outputs.push(send(receiver, body))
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
