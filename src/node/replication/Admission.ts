/**
 * Admission control for a node that can shut down gracefully. ../gossip/Admission.ts has the limits of size and memory.
 */
import * as Gossip from "../gossip/Admission.ts"
import type { Packed } from "../gossip/data/Packed.ts"
import type { State } from "./State.ts"

/** A node that is shutting down may not live to deliver a write, so it accepts none. */
export const shuttingDown = Gossip.refusal("shutting-down", "this node is shutting down: ask another one")

/** Like gossip's `refusalOf`, but a node that is shutting down refuses every item. */
export const refusalOf = (
  { delivery, gossip }: State,
  packed: Packed,
  addedBytes: number,
  admittedBytes = 0
): Gossip.Refusal | undefined =>
  delivery.drain === undefined ? Gossip.refusalOf(gossip, packed, addedBytes, admittedBytes) : shuttingDown
