/**
 * Short explanations of the gossip message types, for the viewer and the table of messages.
 */
const meanings = new Map([
  ["gossip", "new values, forwarded or sent for a meeting"],
  ["gossip_sketch", "an anti-entropy comparison of two nodes' sets"],
  ["gossip_repair", "the values that a comparison found missing"],
  ["gossip_ack", "a peer has stored a write"],
  ["gossip_offer", "an invitation to pull"],
  ["gossip_pull", "requests a page of values that may be missing"],
  ["gossip_page", "a page of missing values"]
])

/** The explanation of a message type; undefined if it is not one of gossip's. */
export const meaning = (type: string): string | undefined => meanings.get(type)
