/**
 * Evidence for an id that was generated twice.
 */
import type { Value } from "../../../node/protocol/Value.ts"
import * as Numbers from "../../history/Numbers.ts"
import { bodyOf } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"

/** Notes that distinct ids may have become equal in a float, if the id has the digits of a float beyond 2^53. */
export const noteRounding = (found: Case, id: Value): void => {
  // A run's history holds such an integer as a string. Only the node's reply tells it from a string of digits.
  const [reply] = found.operations.map((operation) => found.clientMessagesOf(operation).at(-1))
  const sent = reply === undefined ? id : bodyOf(reply)["id"]
  const isNumber = Numbers.isSealed(id) || typeof sent === "number"
  const literal = typeof id === "string" ? id : JSON.stringify(id)
  if (!isNumber || !Numbers.isLargeFloat(literal)) return
  found.notes.push(
    "the node sent the id as an integer beyond 2^53, so a float may have rounded it, " +
      "as Maelstrom's Go library does to replies; send such an id as a string"
  )
}
