/**
 * Warns of an error reply that the node is about to drop, because no call waits for it and no part handles it.
 *
 * A node that misspells a message's type gets error 10 from its peer, and a field that the peer's schema refuses gets
 * error 12. Without this warning, every such one-way message would be lost in silence. The sender logs it, because only
 * the sender knows whether somebody handles the error. Other codes are normal, such as 11 from a peer that is starting.
 */
import { ErrorCode, type NodeId } from "../../protocol/Message.ts"
import type { RawBody } from "../../protocol/Wire.ts"
import { formatError, oneLine } from "../../text/Untrusted.ts"
import type { Resolved } from "../parts/Registry.ts"
import type { State } from "./State.ts"
import { type Draft, errorType } from "./Turn.ts"

const advice: ReadonlyMap<unknown, string> = new Map([
  [ErrorCode.notSupported, "Check the message's type, and that the peer handles it"],
  [ErrorCode.malformedRequest, "Check the message's fields against the peer's schema"]
])

/**
 * Whether an error only says that the peer lacks a replicated component, such as the map. A transport with a `link`
 * reports which peers run each component that has `health`. But a new peer gets the messages to all nodes before that
 * report, and refuses them. Every version of this package begins the text of error 10 with the message's type.
 */
const isFromNonParticipant = ({ code, text }: RawBody, { identity }: State, { byType }: Resolved): boolean => {
  if (code !== ErrorCode.notSupported || typeof text !== "string" || identity?.link === undefined) return false
  const [refusedType = ""] = text.split(":", 1)
  return byType.get(refusedType)?.unasked?.health !== undefined
}

/** Warns if a dropped reply is error 10 or 12. Each code is logged only once, so a peer cannot flood the log. */
export const warn = (next: Draft, peer: NodeId, reply: RawBody, parts: Resolved): void => {
  const { code, type } = reply
  const { loggedErrorCodes = [] } = next.state
  if (type !== errorType || typeof code !== "number" || parts.byType.has(errorType)) return
  if (!advice.has(code) || loggedErrorCodes.includes(code) || isFromNonParticipant(reply, next.state, parts)) return
  next.state.loggedErrorCodes = [...loggedErrorCodes, code]
  next.actions.push({
    _tag: "SetupWarning",
    text:
      `${oneLine(peer)} refused a message with ${formatError(reply)}. ${advice.get(code)}. ` +
      "This node logs no further errors with this code"
  })
}
