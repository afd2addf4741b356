/**
 * Pairs replies with their requests. Checkers, evidence and the page all ask here, so they agree on what is a reply.
 *
 * A message with `in_reply_to` need not be a reply: serde, Jackson, .NET and Python print an unset field as null, and
 * Go, Java and C# print an unset integer as 0. A message is a reply only if its sender has read a request with that id.
 */
import { sealNumbers, unseal } from "../../node/protocol/Literals.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { History, Transmission } from "./History.ts"
import { bodyOf, readAt } from "./Transmissions.ts"

/** Calls `onSend` and `onRead` for the events of a history's messages, in time order. */
export const replay = (
  transmissions: ReadonlyArray<Transmission>,
  onSend: (message: Transmission) => void,
  onRead: (message: Transmission, at: number) => void
): void => {
  const reads = transmissions
    .flatMap((message, index) => {
      const at = readAt(message)
      return at === undefined ? [] : [{ at, index, message }]
    })
    .toSorted((a, b) => a.at - b.at)
  let next = 0
  for (const [index, message] of transmissions.entries()) {
    for (
      let read = reads[next];
      read !== undefined && read.at <= message.sent && read.index < index;
      read = reads[++next]
    ) {
      onRead(read.message, read.at)
    }
    onSend(message)
  }
}

/**
 * An id as text, with all its digits; undefined if it is missing or null. Gson prints 1 as 1.0, which is the same id.
 */
const printId = (id: unknown): string | undefined =>
  id === undefined || id === null ? undefined : unseal(JSON.stringify(id)).replace(/\.0$/, "")

/** The calls of a history. */
export interface Calls {
  /** The `msg_id` of a message, as text; undefined if it has none. */
  readonly idOf: (message: Transmission) => string | undefined
  /** The request that a message answers; undefined if it is no reply. */
  readonly requestOf: (message: Transmission) => Transmission | undefined
}

const keyOf = (caller: NodeId, callee: NodeId, id = ""): string => `${caller} ${callee} ${id}`

/** Finds the calls of a history, in one pass. */
export const find = ({
  nodes,
  services,
  transmissions
}: Pick<History, "nodes" | "services" | "transmissions">): Calls => {
  const isNode = new Set(nodes)
  const isService = new Set(services)
  const ids = new Map<Transmission, string>()
  const requests = new Map<Transmission, Transmission>()
  /** A node reuses ids after a restart, so a reply answers the latest request with its id. */
  const latest = new Map<string, Transmission>()
  /** A service answers in order. So a queue can match its replies even if the requests have no ids, or equal ids. */
  const queues = new Map<string, { readonly all: Array<Transmission>; answered: number }>()

  const findRequest = ({ dest, src, type }: Transmission, id: string | undefined): Transmission | undefined => {
    if (isService.has(dest)) return undefined
    if (isService.has(src)) {
      const queue = queues.get(keyOf(dest, src, id))
      return queue?.all[Math.min(queue.answered++, queue.all.length - 1)]
    }
    const request = id === undefined ? undefined : latest.get(keyOf(dest, src, id))
    // Some nodes send `in_reply_to: 0` in messages that are not replies, but 0 is also a valid id. A reply has another
    // type than its request, so a message of the same type is not counted as the reply to request 0.
    return id === "0" && request?.type === type ? undefined : request
  }
  replay(
    transmissions,
    (message) => {
      // Do not parse a node's replies to clients, which may be long. Only errors among them are needed here.
      if (
        isNode.has(message.src) &&
        !isNode.has(message.dest) &&
        !isService.has(message.dest) &&
        message.type !== "error"
      )
        return
      const body = bodyOf({ text: sealNumbers(message.text) })
      const id = printId(body["msg_id"])
      const request = findRequest(message, printId(body["in_reply_to"]))
      if (id !== undefined) ids.set(message, id)
      if (request !== undefined) requests.set(message, request)
    },
    (message) => {
      const key = keyOf(message.src, message.dest, ids.get(message))
      if (isService.has(message.dest)) queues.getOrInsert(key, { all: [], answered: 0 }).all.push(message)
      else if (ids.has(message)) latest.set(key, message)
    }
  )
  return { idOf: (message) => ids.get(message), requestOf: (message) => requests.get(message) }
}
