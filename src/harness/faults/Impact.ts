/**
 * What was the matter with a cluster while a fault was on, in the few words that a label has room for.
 */
import type { NodeId } from "../../protocol/Message.ts"
import { list, number } from "../../text/Words.ts"

/** What was the matter while a fault was on. */
export interface Impact {
  /** Who or what suffered, and whether that is more than one. */
  readonly subject: string
  readonly isPlural: boolean
  /** What was the matter, so that "n4 was cut off" is a sentence and "n4 cut off" a label. */
  readonly condition: string
  /** The nodes that were struck; none if it was the network. */
  readonly nodes: ReadonlyArray<NodeId>
  /** About which share of the messages to somebody who suffered did not arrive, 0 to 1. */
  readonly lossRate: number
}

/** Something was the matter with these nodes. Unless told otherwise, nothing reached them. */
export const ofNodes = (nodes: ReadonlyArray<NodeId>, condition: string, lossRate = 1): Impact => ({
  subject: nodes.length > 3 ? `${number(nodes.length)} nodes` : list(nodes.toSorted()),
  isPlural: nodes.length > 1,
  condition,
  nodes,
  lossRate
})

/** Something was the matter with the network, and with several who suffered from that. */
export const ofNetwork = (subject: string, condition: string, lossRate = 0): Impact => ({
  subject,
  isPlural: true,
  condition,
  nodes: [],
  lossRate
})

/** A share of the messages, without decimals that say nothing. */
export const formatMessageShare = (share: number): string => `${Number((100 * share).toFixed(1))} % of the messages`
