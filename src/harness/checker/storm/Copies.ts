/**
 * Counts the copies of one message body. In a **message storm**, nodes keep sending one body to each other, for example
 * because they forward a value that they have seen before.
 *
 * The number of messages alone does not show a storm: a correct node may send thousands of different rows for one
 * request, or the same heartbeat forever.
 */
import * as Hash from "effect/Hash"
import { print } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { areValues, key } from "../../../node/protocol/Value.ts"
import type { RawBody } from "../../../node/protocol/Wire.ts"
import { oneLine } from "../../../node/text/Untrusted.ts"
import { number } from "../../../node/text/Words.ts"
import type { Transmission } from "../../history/History.ts"
import { bodyOf } from "../../history/Transmissions.ts"

/**
 * How many copies of one body a correct protocol may need. Flooding with a set of seen values sends n² copies. The rest
 * is room for retries and other waste.
 */
export const maxUsualCopies = (nodeCount: number): number => 500 + 4 * nodeCount ** 2

/** How many copies of one body are a flood. It grows with the number of links, as the traffic of correct nodes does. */
export const floodCopies = (nodeCount: number): number => Math.max(10_000, 16 * nodeCount ** 2)

const withoutIds = ({ in_reply_to: _inReplyTo, msg_id: _id, ...rest }: RawBody): RawBody => rest

/** A hash that is equal for the copies of one body, whatever their ids. A body may hold a node's whole set. */
export const hashBody = (body: RawBody): number | undefined => {
  const values: ReadonlyArray<unknown> = [withoutIds(body)]
  return areValues(values) ? Hash.string(key(values)) : undefined
}

/** Whether a body is a reply. Many JSON libraries print an `in_reply_to` that is not set as null or 0. */
export const isReply = (body: RawBody): boolean => Boolean(body["in_reply_to"])

/** Whether a body counts as a copy. Replies only follow the messages of a storm, but errors can answer errors. */
export const countsAsCopy = (body: RawBody): boolean => !isReply(body) || body["type"] === "error"

/** The body of a message without its ids, for a sentence. */
export const quoteBody = (message: Transmission): string => oneLine(print(withoutIds(bodyOf(message))))

/** The copies of one body. */
export class Copies {
  count = 0
  /** Whether a copy went to a node that had sent the body before. */
  hasComeBack = false
  readonly first: Transmission
  readonly #senders = new Set<NodeId>()

  constructor(first: Transmission) {
    this.first = first
  }

  add({ dest, fate, src }: Transmission): void {
    this.count++
    this.#senders.add(src)
    this.hasComeBack ||= fate._tag !== "Dropped" && this.#senders.has(dest)
  }

  /** Says how many copies of which body were sent, as the object of a sentence. */
  describeCount(): string {
    return `${number(this.count)} copies of ${quoteBody(this.first)}`
  }

  /** Like {@link describeCount}, for copies that have come back. */
  describe(): string {
    return `${this.describeCount()}, which came back to nodes that had sent it`
  }
}

/** The last sentence of every text about a storm. */
export const remedy =
  "The usual remedies: forward a value only if it is new; resend only after a pause, and only until the " +
  "acknowledgement; never answer an error with an error"
