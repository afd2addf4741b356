/**
 * What must hold after every step of every node, whatever it serves. A step that breaks one of these is a defect.
 *
 * A component brings the invariants of its own state. They are checked here together with those of every node.
 */
import type { Resolved } from "../../node/Registry.ts"
import type { State } from "../../node/State.ts"
import type { Turn } from "../../node/Turn.ts"
import { callIds } from "../../protocol/CallIds.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { names } from "../../services/Services.ts"

/**
 * The invariants that a step has broken, one sentence each. A node may write unasked to the nodes of the cluster, to
 * services, and to whoever has ever written to it.
 */
export const violations = (
  before: State,
  { messages }: Turn,
  after: State,
  { parts }: Resolved,
  mayWriteTo: (name: NodeId) => boolean
): ReadonlyArray<string> => {
  const broken: Array<string> = []
  let { nextCallId, nextId } = before
  for (const { body, dest, in_reply_to, msg_id, src } of messages) {
    const what = `${body.type} to ${dest}`
    const isCall = msg_id >= callIds
    const next = isCall ? nextCallId || msg_id : nextId
    if (msg_id !== next) broken.push(`${what} has msg_id ${msg_id} instead of ${next}`)
    if (isCall) nextCallId = next + 1
    else nextId = next + 1
    if (in_reply_to !== undefined) continue
    if (dest === src) broken.push(`${what} was sent to the node itself`)
    if (after.awake === undefined) broken.push(`${what} was sent before the first message other than init`)
    if (!mayWriteTo(dest)) {
      broken.push(
        `${what} was sent unasked, and ${dest} is no node and no service (${names.join()}) and has never written to this one`
      )
    }
  }
  if (after.nextId !== nextId) broken.push(`the node goes on with msg_id ${after.nextId} instead of ${nextId}`)
  for (const part of parts) {
    for (const text of part.violations(before.slices, after.slices)) broken.push(`${part.name}: ${text}`)
  }
  return broken
}
