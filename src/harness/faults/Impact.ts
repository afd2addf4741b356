/**
 * What was the matter with a cluster while a fault was on, in the few words that a label has room for.
 */
import type { NodeId } from "../../protocol/Message.ts"
import { list, number } from "../../text/Words.ts"

/** What was the matter while a fault was on. */
export interface Matter {
  /** Who or what suffered, and whether that is more than one. */
  readonly who: string
  readonly areSeveral: boolean
  /** What was the matter, so that "n4 was cut off" is a sentence and "n4 cut off" a label. */
  readonly what: string
  /** The nodes that were struck; none if it was the network. */
  readonly nodes: ReadonlyArray<NodeId>
  /** About which share of the messages to somebody who suffered did not arrive, 0 to 1. */
  readonly lost: number
}

/** Something was the matter with these nodes. Unless told otherwise, nothing reached them. */
export const ofNodes = (nodes: ReadonlyArray<NodeId>, what: string, lost = 1): Matter => ({
  who: nodes.length > 3 ? `${number(nodes.length)} nodes` : list(nodes.toSorted()),
  areSeveral: nodes.length > 1,
  what,
  nodes,
  lost
})

/** Something was the matter with the network, and with several who suffered from that. */
export const ofNetwork = (who: string, what: string, lost = 0): Matter => ({
  who,
  areSeveral: true,
  what,
  nodes: [],
  lost
})

/** A share of the messages, without decimals that say nothing. */
export const messages = (share: number): string => `${Number((100 * share).toFixed(1))} % of the messages`
