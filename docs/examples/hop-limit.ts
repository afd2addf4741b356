/**
 * A hop limit: it provides the service `Forwarding`, so that a value is forwarded over at most three hops.
 *
 * Each `gossip` carries the number of hops that its values have made. A client's value has no header, and so has made
 * none. Meetings and anti-entropy bring a value to the nodes that are further away.
 *
 * Survives what gossip survives: partitions (including one-way), loss, duplication, reordering, pauses, crashes and
 * clock faults.
 */
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import { Forwarding } from "maelstrom-gossip/gossip/Forwarding"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"

export const hopLimit = (limit: number) =>
  Forwarding.layer({
    header: Schema.Int,
    forward: ({ fanout, header: hops = 0 }) => ({ peers: hops < limit ? fanout : 0, header: hops + 1 })
  })

export const parts = Layer.provide(Gossip.layer, hopLimit(3))
