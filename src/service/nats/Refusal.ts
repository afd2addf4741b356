/**
 * The answer of a leaving node to a client's request that it will no longer handle. A write that times out is
 * indeterminate, so its client must not repeat it. After error 11, the client can send it to another node.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type { Line } from "../../node/protocol/Lines.ts"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { envelope, type Outgoing } from "../../node/protocol/Wire.ts"

/**
 * Reads get no answer, because a client may repeat a read after a timeout. And to the client commands, error 11 for a
 * read means that the node is in its initial sync: `get` would stay with this node, and `put` would fail.
 */
const reads: ReadonlySet<unknown> = new Set([
  "gossip_status",
  "gossip_stats",
  "read",
  "map_get",
  "map_list",
  "map_watch"
])

/** It has the `kind` with which the map refuses a write during a shutdown. */
const body = {
  type: "error",
  code: ErrorCode.temporarilyUnavailable,
  kind: "shutting-down",
  text: "this node is shutting down, and reads no more requests: ask another one"
}

/**
 * Whether a message refuses a request because of this process's state: the process is leaving, is in its initial sync,
 * or has no memory left. Another process of the same name may accept the request.
 */
export const isRefusal = ({ body: { code, type } }: Outgoing): boolean =>
  type === "error" && (code === ErrorCode.temporarilyUnavailable || code === ErrorCode.abort)

/** The refusal of the request in a line; undefined if it gets no answer. */
export const refusalOf = (line: Line): Outgoing | undefined => {
  const request = Predicate.isString(line) ? Result.getOrUndefined(envelope(line)) : undefined
  const id = request?.body["msg_id"]
  if (request === undefined || !Predicate.isNumber(id) || reads.has(request.body["type"])) return undefined
  return { src: request.dest, dest: request.src, body, in_reply_to: id, msg_id: 0 }
}
