/**
 * Finds the error with which each message was answered.
 */
import { type Calls, replay } from "./Calls.ts"
import type { History, Transmission } from "./History.ts"

/** The messages that were answered with an error, each with the first such error, in the order of these errors. */
export type ErrorReplies = ReadonlyMap<Transmission, Transmission>

/**
 * Pairs the errors of a history with their requests, in one pass. A node may read two copies of a message before it
 * answers either. `requestOf` then gives the second copy for both replies, so here each reply takes one unanswered copy.
 * A service needs no such care, because `requestOf` knows that a service answers in order.
 */
export const find = (
  { nodes, transmissions }: Pick<History, "nodes" | "transmissions">,
  { idOf, requestOf }: Calls
): ErrorReplies => {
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
      if (reply.type === "error" && !errors.has(copy)) errors.set(copy, reply)
    },
    (message) => unanswered.get(keyOf(message))?.push(message)
  )
  return errors
}
