/**
 * Finds the error with which each message was answered.
 */
import { type Calls, replay } from "./Calls.ts"
import type { History, Transmission } from "./History.ts"
import { bodyOf } from "./Transmissions.ts"

/** The messages that were answered with an error, each with the first such error. */
export type ErrorReplies = ReadonlyMap<Transmission, Transmission>

type Traffic = Pick<History, "nodes" | "transmissions">

/**
 * Pairs errors with their requests by id. A node may read two copies of a message before it answers either. `requestOf`
 * then gives the second copy for both replies, so here each reply takes one unanswered copy. A service needs no such
 * care, because `requestOf` knows that a service answers in order.
 */
const pairById = ({ nodes, transmissions }: Traffic, { idOf, requestOf }: Calls): ErrorReplies => {
  const keyOf = (request: Transmission): string => `${request.src} ${request.dest} ${request.type} ${idOf(request)}`
  const refused = transmissions.flatMap((one) => (one.type === "error" ? (requestOf(one) ?? []) : []))
  const errors = new Map<Transmission, Transmission>()
  if (refused.length === 0) return errors
  const isNode = new Set(nodes)
  const unanswered = new Map<string, Array<Transmission>>(
    refused.filter(({ dest }) => isNode.has(dest)).map((request) => [keyOf(request), []])
  )
  replay(
    transmissions,
    (reply) => {
      const request = requestOf(reply)
      if (request === undefined) return
      const copy = unanswered.get(keyOf(request))?.pop() ?? request
      if (reply.type === "error") errors.getOrInsert(copy, reply)
    },
    (message) => unanswered.get(keyOf(message))?.push(message)
  )
  return errors
}

/** Messages that a node has read from one peer, by type, oldest first. */
type ByType = Map<string, Array<Transmission>>

/** The messages that an error may refer to: those of the only type, or else of the type that its text names. */
const candidatesFor = (error: Transmission, read: ByType): Array<Transmission> | undefined => {
  const { text } = bodyOf(error)
  const words = typeof text === "string" ? (text.match(/[\w-]+/g) ?? []) : []
  const [type] = read.size === 1 ? read.keys() : words.filter((word) => read.has(word))
  return type === undefined ? undefined : read.get(type)
}

/**
 * Pairs the errors that refer to no id. Many nodes gossip without `msg_id`, and their peers refuse such a message with
 * `in_reply_to: null`. Such an error is taken to answer the latest unanswered message without an id from that peer.
 */
const pairWithoutId = ({ nodes, transmissions }: Traffic, { idOf, requestOf }: Calls): ErrorReplies => {
  const isNode = new Set(nodes)
  const isUnpaired = (one: Transmission): boolean =>
    one.type === "error" && isNode.has(one.dest) && requestOf(one) === undefined
  const links = new Map<string, ByType>(
    transmissions.filter(isUnpaired).map(({ dest, src }) => [`${dest} ${src}`, new Map()])
  )
  const errors = new Map<Transmission, Transmission>()
  if (links.size === 0) return errors
  replay(
    transmissions,
    (error) => {
      const read = isUnpaired(error) ? links.get(`${error.dest} ${error.src}`) : undefined
      const refused = read && candidatesFor(error, read)?.pop()
      if (refused !== undefined) errors.set(refused, error)
    },
    (message) => {
      const read = links.get(`${message.src} ${message.dest}`)
      if (read === undefined || message.type === "error" || idOf(message) !== undefined) return
      read.getOrInsert(message.type, []).push(message)
    }
  )
  return errors
}

/** Pairs the errors of a history with the messages that they answer, in linear time. */
export const find = (history: Traffic, calls: Calls): ErrorReplies =>
  new Map([...pairById(history, calls), ...pairWithoutId(history, calls)])
