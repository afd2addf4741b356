/**
 * Evidence for an id that was generated twice.
 */
import type { Value } from "../../../node/protocol/Value.ts"
import * as Numbers from "../../history/Numbers.ts"
import { bodyOf } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"

/** Notes that distinct ids may have become equal in a float, if the id is too large for a float to hold exactly. */
export const noteRounding = (found: Case, id: Value): void => {
  // A run's history holds such an integer as a string. Only the node's reply tells it from a string of digits.
  const [reply] = found.operations.map((operation) => found.clientMessagesOf(operation).at(-1))
  const sent = reply === undefined ? id : bodyOf(reply)["id"]
  const number = Numbers.isSealed(id) ? Number(Numbers.digitsOf(id)) : sent
  if (typeof number !== "number" || Math.abs(number) <= Number.MAX_SAFE_INTEGER) return
  found.notes.push(
    "the node sent the id as an integer beyond 2^53, so a float may have rounded it, " +
      "as Maelstrom's Go library does to replies; send such an id as a string"
  )
}
