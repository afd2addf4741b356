/**
 * Zones, such as data centres: node i is in zone i mod `zones`, and messages between zones have a latency of their own.
 * Clients and services are in no zone, and so are near every node.
 */
import type { NodeId } from "../../node/protocol/Message.ts"

/** The scenario settings for zones. A scenario has both or neither. */
export interface Zones {
  readonly zones?: number
  /** The mean latency between zones, in ms. */
  readonly zone_latency?: number
}

/** The mean latency within a zone, in ms, and the zones. */
export interface Latencies extends Zones {
  readonly latency: number
}

/** The names of these settings. */
export const settingNames = ["zones", "zone_latency"] as const

/** Makes the predicate for a message that goes from one zone to another. */
export const crossesZones = (
  { zones = 1 }: Zones,
  nodes: ReadonlyArray<NodeId>
): ((src: NodeId, dest: NodeId) => boolean) => {
  if (zones === 1) return () => false
  const zoneOf = new Map(nodes.map((node, index) => [node, index % zones]))
  return (src, dest) => zoneOf.has(src) && zoneOf.has(dest) && zoneOf.get(src) !== zoneOf.get(dest)
}

/** The mean latency from one server to another, in ms. */
export type MeanLatency = (src: NodeId, dest: NodeId) => number

/** Makes the function that gives each link its mean latency. */
export const meanLatency = (settings: Latencies, nodes: ReadonlyArray<NodeId>): MeanLatency => {
  const { latency, zone_latency = latency } = settings
  const isCrossing = crossesZones(settings, nodes)
  return (src, dest) => (isCrossing(src, dest) ? zone_latency : latency)
}

/** The mean latency of the slowest link, in ms. Timeouts and limits that grow with the latency must allow for it. */
export const maxLatency = ({ latency = 0, zone_latency = 0, zones = 1 }: Partial<Latencies>): number =>
  zones > 1 ? Math.max(latency, zone_latency) : latency
