/**
 * Chooses peers for requests, and sends gossip's batches. A batch that carries an unacknowledged write also asks for an
 * acknowledgement.
 */
import type { Item } from "../gossip/data/Replica.ts"
import { headerField } from "../gossip/Messages.ts"
import * as Gossip from "../gossip/primitives/Outbound.ts"
import { countSent } from "../gossip/State.ts"
import type { SendBatch } from "../gossip/Step.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type { Output } from "../runtime/contract/Output.ts"
import { randomIndex } from "../runtime/environment/RandomIndex.ts"
import type { Env } from "../runtime/parts/Component.ts"
import { type Batch, send, type Sent } from "./Messages.ts"
import { andThen, type State, type Step, updateDelivery, withGossip } from "./State.ts"
import * as Unacknowledged from "./Unacknowledged.ts"
import * as VolatileCopies from "./VolatileCopies.ts"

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
  const disks = prefersDisk
    ? Gossip.peersOf(env).filter((peer) => VolatileCopies.isReadyAndMayHaveDisk(state, peer))
    : []
  return choosePeer(state, disks.length > 0 ? disks : receivers, env)
}

/** Gossip's hook `SendBatch`. If the batch carries an unacknowledged write, it asks one peer for an acknowledgement. */
export const sendBatch = (state: State, { body, items, receivers }: SendBatch, env: Env): Step => {
  const { delivery, link } = state
  const sendToAll = (sent: Batch): ReadonlyArray<Output<Sent>> => receivers.map((to) => send(to, sent))
  if (delivery.unacknowledged.tracked.count === 0) return [state, sendToAll(body)]
  const [id, unacknowledged] = Unacknowledged.request(delivery.unacknowledged, items, env.now)
  const reached = receivers[0] === link?.all ? Gossip.peersOf(env) : receivers
  const by = chooseAcknowledger(state, reached, env)
  if (id === undefined || by === undefined) return [state, sendToAll(body)]
  const ack = { id, by, ...VolatileCopies.unsavedField(state, by) }
  const asking = updateDelivery(state, { unacknowledged })
  if (reached.includes(by)) return [asking, sendToAll({ ...body, ack })]
  const header = headerField(body.kind === "forward" ? body.header : undefined)
  const copy = send(by, { type: "gossip", kind: "forward", values: body.values, ...header, ack })
  return [withGossip(asking, countSent(asking.gossip, 1)), [...sendToAll(body), copy]]
}

/** Sends items to one address, in batches. `bodyOf` makes the message for one batch. */
export const sendItems = (
  state: State,
  to: NodeId,
  items: ReadonlyArray<Item>,
  env: Env,
  bodyOf: (values: ReadonlyArray<Value>) => SendBatch["body"]
): Step => {
  const [gossip, batches] = Gossip.sendItems(state.gossip, [to], items, bodyOf)
  return batches.reduce<Step>(
    (step, batch) => andThen(step, (next) => sendBatch(next, batch, env)),
    [withGossip(state, gossip), []]
  )
}
