/**
 * Anti-entropy over a link. Nodes need frequent digests to renew their leases (see Freshness.ts). So a node that
 * publishes sends its digest to all nodes, unless it has recently received an equal digest.
 */
import type { Backoff } from "../gossip/data/Backoff.ts"
import type { Compare } from "../gossip/Messages.ts"
import { peersOf } from "../gossip/primitives/Outbound.ts"
import * as Schedule from "../gossip/primitives/Schedule.ts"
import * as Gossip from "../gossip/State.ts"
import * as AntiEntropy from "../gossip/transitions/AntiEntropy.ts"
import * as Meetings from "../gossip/transitions/Meetings.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Env } from "../runtime/parts/Component.ts"
import * as Freshness from "./Freshness.ts"
import * as Pulls from "./Pulls.ts"
import { react } from "./Reactions.ts"
import { publishAddress, type State, type Step, withGossip } from "./State.ts"

/**
 * The backoff after this node's digest, or an equal digest, has been published. The interval is then twice the base,
 * and grows no further.
 */
export const backoffAfterPublish = (gossip: Gossip.State): Backoff => {
  const nowMs = gossip.clock.timeMs
  return { factor: 2, dueMs: nowMs + 2 * Schedule.comparisonIntervalMs(gossip), peerSeenMs: nowMs }
}

const isFirstMember = ({ nodes, self }: Env): boolean => nodes[0] === self

/** `gossip` of kind `compare`. */
export const onCompare = (received: State, { confirmed }: Compare, peer: NodeId, env: Env): Step => {
  const before = Meetings.observeClock(received.gossip, confirmed.up_to)
  const state = withGossip(received, before)
  // The node pulls instead of comparing in two cases, because a pull needs no common time:
  // - The digest took longer to arrive than a lease lasts. It shows only that its sender's writes are late too.
  // - The two clocks are more than a day apart, so the nodes never agree on a time.
  const isUseless = Freshness.isLate(state, confirmed.up_to) || confirmed.up_to > before.clock.timeMs
  if (isUseless && state.link !== undefined && Schedule.repairs(before)) {
    return Pulls.enqueue(Freshness.markIfLate(state, peer, confirmed.up_to), { peer, mayOffer: true }, env)
  }
  const [compared, outputs] = AntiEntropy.onCompare(before, confirmed, peer)
  const isEqual = outputs.some((output) => output._tag === "DigestEqual")
  if (!isEqual || publishAddress(state) === undefined) return react(state, [compared, outputs], env)
  // After an equal published digest, a node postpones publishing its own. The first node of the membership does not.
  // Otherwise the gap between digests would grow by the latency of the peer's digest, and all nodes would need to renew
  // their leases at once.
  const backoff = isFirstMember(env) ? before.repair.backoff : backoffAfterPublish(before)
  return react(state, [Gossip.updateRepair(compared, { backoff }), outputs], env)
}

/**
 * The members have changed. Among nodes that publish, only the first of the membership compares at once. The others
 * wait for a random share of the interval, so they normally receive an equal digest first.
 */
export const onMembers = (state: State, env: Env): State => {
  const waitsForFirst = publishAddress(state) !== undefined && !isFirstMember(env)
  const jitter = waitsForFirst ? (1 + env.random.nextDoubleUnsafe()) / 4 : 0
  const gossip = Gossip.update(state.gossip, { controls: { ...state.gossip.controls, jitter } })
  return withGossip(state, AntiEntropy.compareNow(gossip))
}

/** Sends this node's digest, if a comparison is due. A node that is disconnected skips the comparison. */
export const onTick = (state: State, env: Env): Step => {
  const { gossip, link } = state
  if (!AntiEntropy.isDue(gossip)) return [state, []]
  const all = env.nodes.length > 1 ? publishAddress(state) : undefined
  // During discovery, a published digest could reach an unknown peer that lacks this component and would answer with an
  // error. So the digest goes to each known peer separately, because they need it to renew their leases.
  const [next, digests] =
    all === undefined
      ? AntiEntropy.onTick(gossip, env)
      : AntiEntropy.sendDigest(gossip, link?.isDiscovered === false ? peersOf(env) : [all], backoffAfterPublish(gossip))
  return react(state, [next, link?.isConnected === false ? [] : digests], env)
}
