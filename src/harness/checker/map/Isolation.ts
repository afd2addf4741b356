/**
 * Finds the times at which a node certainly had no connection, or could receive messages from none of its peers. All
 * times are in ms since the start.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { cutUnheard } from "../../faults/MajoritiesRing.ts"
import type { Fault, History } from "../../history/History.ts"
import { type Disturbances, instantMs } from "./Disturbances.ts"
import { heartbeatIntervalMs } from "./Membership.ts"
import { Periods } from "./Periods.ts"

const isGoodbye = ({ _tag }: Fault): boolean => _tag === "Leave" || _tag === "Join"

/** Whether a fault lets nothing from `peer` reach `node`. */
export const silences = (fault: Fault, peer: NodeId, node: NodeId): boolean => {
  switch (fault._tag) {
    case "Partition":
    case "Split":
    case "Stall":
      return fault.groups.some((group) => group.includes(peer) !== group.includes(node))
    case "MajoritiesRing":
      return cutUnheard(fault.heard)(peer, node)
    case "OneWay":
      return fault.deaf.includes(node) && fault.others.includes(peer)
    case "Hang":
    case "Disconnect":
      return fault.nodes.includes(peer) || fault.nodes.includes(node)
    case "Pause":
    case "Crash":
    case "Amnesia":
    case "Restore":
      return fault.nodes.includes(peer)
    default:
      return false
  }
}

/** The isolation of the nodes of a run. */
export class Isolation {
  readonly #history: History
  readonly #disturbances: Disturbances
  readonly #goodbyes: Periods
  readonly #cache = new Map<string, Periods>()

  constructor(history: History, disturbances: Disturbances) {
    this.#history = history
    this.#disturbances = disturbances
    this.#goodbyes = new Periods(disturbances.faults.filter(({ fault }) => isGoodbye(fault)))
  }

  /**
   * Since when a fault with this tag has kept a node from its broker without a gap; infinite if none does at `atMs`.
   */
  unlinkedSince(node: NodeId, tag: "Hang" | "Disconnect", atMs: number): number {
    return this.#periods(`${tag} ${node}`, (fault) => fault._tag === tag && fault.nodes.includes(node)).coveredSince(
      atMs
    )
  }

  /**
   * Since when a node that had a peer has been cut off from all peers. Infinite if some peer may reach it at `atMs`, or
   * if a peer may have shut down gracefully.
   */
  aloneSince(node: NodeId, atMs: number): number {
    const { nodes } = this.#history
    const disturbances = this.#disturbances
    const peers = nodes.filter((peer) => peer !== node)
    let sinceMs = -Infinity
    for (const peer of peers) {
      const silent = this.#periods(`${peer} to ${node}`, (fault) => silences(fault, peer, node))
      sinceMs = Math.max(sinceMs, silent.coveredSince(atMs))
      if (sinceMs === Infinity) return Infinity
    }
    const fromMs = sinceMs - heartbeatIntervalMs(nodes.length) - disturbances.delayMs
    const toMs = sinceMs - instantMs
    const wasMember = (peer: NodeId) =>
      disturbances.wasRunning(peer, fromMs, toMs) && disturbances.wasReliable(node, peer, fromMs, toMs)
    const hasLostPeer = peers.some(wasMember) && disturbances.wasRunning(node, fromMs, atMs)
    return hasLostPeer && !this.#goodbyes.overlaps(fromMs, atMs) ? sinceMs : Infinity
  }

  #periods(name: string, isIncluded: (fault: Fault) => boolean): Periods {
    return this.#cache.getOrInsertComputed(
      name,
      () => new Periods(this.#disturbances.faults.filter(({ fault }) => isIncluded(fault)))
    )
  }
}
