/**
 * Names the type of a message in a text for people. A history records the type "" for a message without a `type`. For
 * example, a Go struct without JSON tags sends `Type` instead.
 */

/** The type as a noun, as in "the gossip from n0" or "the message from n0". */
export const noun = (type: string): string => (type === "" ? "message" : type)

/** The type where it stands without an article, as in "n0 wrote gossip" or "n0 wrote a message without a type". */
export const describe = (type: string): string => (type === "" ? "a message without a type" : type)
