/**
 * Collects the status of all nodes. Each status lists the members that its node knows, so a client can detect that all
 * have answered, without waiting for a timeout.
 */
import { GossipStatusOk } from "../../node/api/Status.ts"
import type { Answers } from "../nats/Requests.ts"

/** The request. */
export const getStatus = { request: { type: "gossip_status" }, reply: GossipStatusOk }

/** The reply. */
export type Status = typeof GossipStatusOk.Type

/** The nodes that others know, and that have sent no status. */
export const unanswered = (found: ReadonlyArray<Status>): ReadonlyArray<string> => {
  const names = new Set(found.flatMap(({ nodes }) => nodes))
  for (const { node } of found) names.delete(node)
  return [...names]
}

/** Whether all nodes have answered. One without the set answers with an error. */
export const isComplete = ({ errors, replies }: Answers<Status>): boolean => unanswered(replies).length <= errors.length
