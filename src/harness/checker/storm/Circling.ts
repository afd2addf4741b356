/**
 * Finds values that circle among the nodes long after the last update.
 *
 * Suppose that a node passes every copy of a value on to all neighbours but the sender. If the topology has one cycle,
 * the copies go round it forever, and do not multiply. So they never flood the network, but each update adds to the
 * traffic for good. Heartbeats and gossip of the whole set also never stop, but they have only a few different bodies.
 *
 * A node that resends each value forever sends the same messages. So the text states facts, and does not name a cause.
 */
import * as Arr from "effect/Array"
import * as Order from "effect/Order"
import { number } from "../../../node/text/Words.ts"
import { betweenServers, type History, type Transmission } from "../../history/History.ts"
import { bodyOf } from "../../history/Transmissions.ts"
import { quietTimeOf, updatesOf } from "../QuietTime.ts"
import { Copies, countsAsCopy, hashBody, maxUsualCopies, remedy } from "./Copies.ts"

/** The hash of a message's body; undefined if the message does not count as a copy. */
const hashCopy = (message: Transmission): number | undefined => {
  const body = bodyOf(message)
  return countsAsCopy(body) ? hashBody(body) : undefined
}

/** The addresses at the start of a line, and the `msg_id` at its end, as a simulated node prints them. */
const addressesAndId = /^\{"src": "\w+", "dest": "\w+"|"msg_id": \d+\}\}$/g

/**
 * The copies of each different body among these messages. A node that gossips its whole set sends one large body to
 * peer after peer, and parsing each copy would make its simulation a tenth slower. So a message that repeats the text
 * of the previous message gets that message's hash.
 */
const groupCopies = (messages: ReadonlyArray<Transmission>): ReadonlyArray<Copies> => {
  const byHash = new Map<number, Copies>()
  let previous: { readonly text: string; readonly hash: number | undefined } | undefined
  for (const message of messages) {
    const text = message.text.replace(addressesAndId, "")
    if (text !== previous?.text) previous = { text, hash: hashCopy(message) }
    const { hash } = previous
    if (hash === undefined) continue
    byHash.getOrInsertComputed(hash, () => new Copies(message)).add(message)
  }
  return [...byHash.values()]
}

/**
 * How many different bodies must circle. A correct protocol may repeat a few bodies forever, or one body for each node,
 * such as that node's share of a counter. In a storm, by contrast, each update adds a body that circles. The threshold
 * is only half the number of updates, because a fault may have dropped the copies of some values.
 */
const minCirclingBodies = (history: History): number =>
  Math.max(5, history.nodes.length + 1, updatesOf(history).length / 2)

const byCount: Order.Order<Copies> = Order.mapInput(Order.Number, ({ count }) => count)

/** Describes the values that circle in a run, with the remedy; undefined if none do. */
export const find = (history: History): string | undefined => {
  const quiet = quietTimeOf(history)
  if (quiet === undefined) return undefined
  // In the first half of the quiet time, correct nodes may still work off their retries.
  const isLate = ({ sent }: Transmission): boolean => sent >= (quiet.from + quiet.to) / 2 && sent < quiet.to
  const minBodies = minCirclingBodies(history)
  const maxCopies = maxUsualCopies(history.nodes.length)
  // The most frequent type comes first, so that the text quotes a value, and not its acknowledgement.
  const types = Object.values(Arr.groupBy(history.transmissions.filter(betweenServers(history)), ({ type }) => type))
    .filter(({ length }) => length > maxCopies)
    .toSorted((a, b) => b.length - a.length)
  for (const messages of types) {
    const circling = groupCopies(messages.filter(isLate)).filter(({ hasComeBack }) => hasComeBack)
    if (circling.length < minBodies) continue
    const most = groupCopies(messages).reduce(Order.max(byCount))
    if (most.count <= maxCopies) continue
    return (
      `long after the last update, ${number(circling.length)} different bodies of one type still came back to nodes ` +
      `that had sent them. In the whole run, the nodes sent ${most.describeCount()}. ${remedy}`
    )
  }
  return undefined
}
