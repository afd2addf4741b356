/**
 * Warns of an error reply that the node is about to drop, because no call waits for it and no part handles it.
 *
 * A node that misspells a message's type gets error 10 from its peer, and a field that the peer's schema refuses gets
 * error 12. Without this warning, every such one-way message would be lost in silence. The sender logs it, because only
 * the sender knows whether somebody handles the error. Other codes are normal, such as 11 from a peer that is starting.
 */
import { ErrorCode, type NodeId } from "../../protocol/Message.ts"
import type { RawBody } from "../../protocol/Wire.ts"
import { formatErrorReply, oneLine } from "../../text/Untrusted.ts"
import type { Resolved } from "../contract/Registry.ts"
import type { State } from "./State.ts"
import { type Draft, errorType } from "./Turn.ts"

const advice: ReadonlyMap<unknown, string> = new Map([
  [ErrorCode.notSupported, "Check the message's type, and that the peer handles it"],
  [ErrorCode.malformedRequest, "Check the message's fields against the peer's schema"]
])

/**
 * Whether error 10 only means that the peer does not run one of this node's replicated components, such as the map.
 * Over NATS, a new peer receives published messages before its first heartbeat says which components it runs. A
 * component counts as replicated if it has `health`. The refused type is parsed from the error's text, which every
 * version of this package begins with `<type>:`.
 */
const peerLacksComponent = ({ code, text }: RawBody, { identity }: State, { byType }: Resolved): boolean => {
  if (code !== ErrorCode.notSupported || typeof text !== "string" || identity?.link === undefined) return false
  const [refusedType = ""] = text.split(":", 1)
  return byType.get(refusedType)?.hooks?.health !== undefined
}

/** Warns if a dropped reply is error 10 or 12. Each code is logged only once, so a peer cannot flood the log. */
export const warn = (next: Draft, peer: NodeId, reply: RawBody, parts: Resolved): void => {
  const { code, type } = reply
  const { loggedErrorCodes } = next.state
  if (type !== errorType || typeof code !== "number" || parts.byType.has(errorType)) return
  if (!advice.has(code) || loggedErrorCodes.includes(code) || peerLacksComponent(reply, next.state, parts)) return
  next.state.loggedErrorCodes = [...loggedErrorCodes, code]
  next.actions.push({
    _tag: "SetupWarning",
    text:
      `${oneLine(peer)} refused a message with ${formatErrorReply(reply)}. ${advice.get(code)}. ` +
      `The sender logs only its first error ${code}`
  })
}
