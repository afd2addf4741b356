/**
 * What the types of the messages of gossip mean, in a few words, for somebody who meets them in a picture or a table.
 */
const meanings = new Map([
  ["gossip", "new values, or those of a meeting"],
  ["gossip_sketch", "a comparison: what does one of us lack?"],
  ["gossip_repair", "what a comparison showed to be missing"]
])

/** What a type of message means; undefined if it is not one of gossip. */
export const meaning = (type: string): string | undefined => meanings.get(type)
