/**
 * Invariants that must hold after every step of every node. A violation is recorded as a defect.
 *
 * Components define invariants for their own state, which are checked here as well.
 */
import type { Resolved } from "../../../node/runtime/contract/Registry.ts"
import type { State } from "../../../node/runtime/step/State.ts"
import type { Turn } from "../../../node/runtime/step/Turn.ts"
import { minCallId } from "../../../node/protocol/CallIds.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { names } from "../../../node/kv/Services.ts"
import { exception, type DefectDetails, violation } from "./Inspector.ts"

/**
 * The invariants that a step violated, one sentence each. A node may send unsolicited messages only to cluster members,
 * to services, and to senders from which it has received a message before.
 */
export const violations = (
  before: State,
  { messages }: Turn,
  after: State,
  mayWriteTo: (name: NodeId) => boolean
): ReadonlyArray<string> => {
  const violated: Array<string> = []
  let { nextCallId, nextId } = before
  for (const { body, dest, in_reply_to, msg_id, src } of messages) {
    const what = `${body.type} to ${dest}`
    const isCall = msg_id >= minCallId
    const next = isCall ? nextCallId || msg_id : nextId
    if (msg_id !== next) violated.push(`${what} has msg_id ${msg_id} instead of ${next}`)
    if (isCall) nextCallId = next + 1
    else nextId = next + 1
    if (in_reply_to !== undefined) continue
    if (dest === src) violated.push(`${what} was sent to the node itself`)
    if (after.awake === undefined) violated.push(`${what} was sent before the first message other than init`)
    if (!mayWriteTo(dest)) {
      violated.push(
        `${what} was sent unsolicited, but ${dest} is not a node or a service (${names.join()}), and has never written to this node`
      )
    }
  }
  if (after.nextId !== nextId) violated.push(`the node goes on with msg_id ${after.nextId} instead of ${nextId}`)
  return violated
}

/** What the components' own `violations` find in a step. One that throws does not keep the others from being called. */
export const checkComponents = (before: State, after: State, { parts }: Resolved): ReadonlyArray<DefectDetails> => {
  const defects: Array<DefectDetails> = []
  for (const part of parts) {
    try {
      for (const text of part.violations(before.slices, after.slices)) defects.push(violation(`${part.name}: ${text}`))
    } catch (thrown) {
      defects.push(exception(`${part.name}, violations`, thrown))
    }
  }
  return defects
}
