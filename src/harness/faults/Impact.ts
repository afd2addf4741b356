/**
 * The impact of a fault: whom it affected and how, short enough for a label.
 */
import type { NodeId } from "../../node/protocol/Message.ts"
import { list, number } from "../../node/text/Words.ts"

/** Whom a fault affected, and how. */
export interface Impact {
  /** The affected party, such as "n4" or "messages". */
  readonly subject: string
  readonly isPlural: boolean
  /** Its condition, phrased so that "n4 was cut off" is a sentence and "n4 cut off" a label. */
  readonly condition: string
  /** The affected nodes; empty for a fault of the entire network. */
  readonly nodes: ReadonlyArray<NodeId>
}

/** The impact of a fault on these nodes. */
export const ofNodes = (nodes: ReadonlyArray<NodeId>, condition: string): Impact => ({
  subject: nodes.length > 3 ? `${number(nodes.length)} nodes` : list(nodes.toSorted()),
  isPlural: nodes.length > 1,
  condition,
  nodes
})

/** The impact of a fault on the entire network. `subject` is a plural noun. */
export const ofNetwork = (subject: string, condition: string): Impact => ({
  subject,
  isPlural: true,
  condition,
  nodes: []
})

/** Formats a fraction of the messages as a percentage, without a trailing zero. */
export const formatMessageShare = (share: number): string => `${Number((100 * share).toFixed(1))} % of the messages`
