/**
 * What the types of the messages of gossip mean, in a few words, for somebody who meets them in a picture or a table.
 */
const meanings = new Map([
  ["gossip", "new values, or those of a meeting"],
  ["gossip_sketch", "a comparison: what does one of us lack?"],
  ["gossip_repair", "what a comparison showed to be missing"],
  ["gossip_ack", "a peer has stored a write"],
  ["gossip_offer", "an invitation to pull"],
  ["gossip_pull", "asks for a page of what may be missing"],
  ["gossip_page", "a page of what was missing"]
])

/** What a type of message means; undefined if it is not one of gossip. */
export const meaning = (type: string): string | undefined => meanings.get(type)
