/**
 * All that the protocol does for *legacy* peers, which run a version before 0.3.0. Such a peer does not pull, does not
 * acknowledge writes, and does not say whether it has caught up.
 *
 * So a node repairs a legacy peer by IBLT, and pushes a large difference to it. The peer's lists and IBLTs take the
 * place of acknowledgements. For all other peers, the functions here change nothing.
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import type { Env } from "../../runtime/parts/Component.ts"
import type { Output } from "../../runtime/contract/Output.ts"
import * as Batches from "../data/Batches.ts"
import * as Digest from "../data/Digest.ts"
import { unpack } from "../data/Packed.ts"
import * as Pages from "../data/Pages.ts"
import { type Arrival, type GossipOffer, type GossipPull, type List, send, type Sent } from "../Messages.ts"
import { boundsOf, countSent, initialTimeoutMs, type State, type Step, update } from "../State.ts"

/** Whether a peer pulls and acknowledges. */
export const isModern = ({ link }: State, peer: NodeId): boolean => link?.legacyPeers.has(peer) !== true

const hasLegacyPeers = ({ link }: State): boolean => (link?.legacyPeers.size ?? 0) > 0

/**
 * Sends a `gossip_pull` or a `gossip_offer`. A legacy peer understands neither, so it is sent a digest instead. It
 * answers a differing digest with an IBLT, which shows what either node lacks. The sum of −1 makes sure that the digest
 * differs.
 */
export const sendOrProbe = (
  state: State,
  peer: NodeId,
  body: typeof GossipOffer.Type | typeof GossipPull.Type
): Output<Sent> => {
  if (isModern(state, peer)) return send(peer, body)
  const confirmed = { up_to: state.clock.timeMs, count: state.store.digest.count, sum: -1 }
  return send(peer, { type: "gossip", kind: "compare", confirmed })
}

/** The least time between two offers to a peer. A legacy peer must compute an IBLT for each offer. */
export const minOfferIntervalMs = (state: State, peer: NodeId): number => (isModern(state, peer) ? 0 : initialTimeoutMs)

/**
 * For a legacy peer, returns the function that makes a retransmission; undefined for other peers. The writes are sent
 * as an arrival, because a legacy peer answers any arrival with a list, which serves as the acknowledgement.
 */
export const retransmission = (state: State, peer: NodeId): ((values: ReadonlyArray<Value>) => Arrival) | undefined =>
  isModern(state, peer)
    ? undefined
    : (values) => ({ type: "gossip", kind: "arrival", values, meeting: state.clock.timeMs })

/** The hashes of the values that a legacy host acknowledges by listing them. Empty for other hosts. */
export const acknowledgedBy = (state: State, { values }: List, host: NodeId): ReadonlyArray<number> =>
  isModern(state, host) ? [] : values.map(Digest.hash)

/**
 * Whether this node must not send its digest, because it is catching up and has legacy peers. Each of those peers would
 * respond by pushing everything that this node lacks.
 */
export const forbidsComparison = (state: State): boolean => state.catchUp !== undefined && hasLegacyPeers(state)

/** Whether a legacy peer has caught up, as an equal digest or a pull has shown. */
export const hasCaughtUpPeer = (state: State): boolean =>
  hasLegacyPeers(state) && state.lease.verifiedMs >= (state.delivery.hasPeersSinceMs ?? -Infinity)

/** The time between two pages of a push: 6 MB a second, which a legacy peer keeps up with. */
const pushIntervalMs = 20

/** Begins to push the values with these hashes, a page at a time. */
export const beginPush = (state: State, peer: NodeId, hashes: ReadonlyArray<number>, env: Env): State =>
  update(state, { pushes: [...state.pushes, { peer, hashes, sent: 0, dueMs: env.now }] })

/** Whether a push to a peer is under way. */
export const isPushingTo = ({ pushes }: State, peer: NodeId): boolean => pushes.some((push) => push.peer === peer)

/** When the next page of a push is due, in ms of `Env.now`. */
export const dueMs = ({ pushes }: State): number => pushes[0]?.dueMs ?? Infinity

/** Sends the next page of a push. Several pushes are served round-robin. */
export const onTick = (state: State, env: Env): Step => {
  const [push, ...others] = state.pushes
  if (push === undefined || push.dueMs > env.now) return [state, []]
  const bounds = Pages.boundsOf(boundsOf(state))
  const values: Array<Value> = []
  let { sent } = push
  for (let bytes = 0; sent < push.hashes.length && bytes < bounds.message_bytes; sent++) {
    for (const value of state.store.select(push.hashes.slice(sent, sent + 1)).map(unpack)) {
      bytes += Batches.bytesOf(value)
      values.push(value)
    }
  }
  const batches = Batches.chunk(values, boundsOf(state))
  const rest = sent < push.hashes.length ? [...others, { ...push, sent }] : others
  const pushes = rest.map((other) => ({ ...other, dueMs: env.now + pushIntervalMs }))
  return [
    countSent(update(state, { pushes }), batches.length),
    batches.map((batch) => send(push.peer, { type: "gossip_repair", messages: batch, want: [] }))
  ]
}
