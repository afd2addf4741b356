/**
 * Tells values from status texts, which nodes also put into the field `message`: `"ok"` in an acknowledgement, the text
 * of an error, or `"alive"` in a heartbeat.
 *
 * A scalar in that field that no client broadcast and no read shows is a status text if it is in a reply, or if it is
 * the only such scalar in the messages of its type. Other unknown scalars stay, because a batch of values can be a
 * string: `"[7]"`.
 */
import { isComposite, key, type Value } from "../../../node/protocol/Value.ts"
import * as Calls from "../../history/Calls.ts"
import type { History, Transmission } from "../../history/History.ts"
import { bodyOf } from "../../history/Transmissions.ts"
import { type Carriage, carriages } from "./Propagation.ts"

/**
 * The messages of a run that carry values, without their status texts. `clientValues` has the values that the
 * operations of the run broadcast or read.
 */
export const strip = (history: History, clientValues: ReadonlyArray<Value>): ReadonlyArray<Carriage> => {
  const all = carriages(history)
  // The operations are not enough, because they lack liveness probes and the requests pending at an abort.
  const broadcast = all.flatMap(({ fromClient, values }) => (fromClient ? values.map(({ id }) => id) : []))
  const known = new Set([...broadcast, ...clientValues.map(key)])
  const isUnknownScalar = ({ id, value }: Carriage["values"][number]): boolean => !isComposite(value) && !known.has(id)
  const suspects = all.flatMap(({ transmission, values }) => {
    // The value in `message` follows those in `messages`.
    const last = values.at(-1)
    const isSuspect = last !== undefined && isUnknownScalar(last) && bodyOf(transmission)["message"] === last.value
    return isSuspect ? [{ transmission, id: last.id }] : []
  })
  if (suspects.length === 0) return all

  const { requestOf } = Calls.find(history)
  const isReply = (message: Transmission): boolean => message.type === "error" || requestOf(message) !== undefined
  const idsByType = new Map<string, Set<string>>()
  for (const { id, transmission } of suspects.filter((one) => !isReply(one.transmission))) {
    idsByType.getOrInsertComputed(transmission.type, () => new Set()).add(id)
  }
  const withStatusText = new Set(
    suspects
      .map(({ transmission }) => transmission)
      .filter((one) => isReply(one) || idsByType.get(one.type)?.size === 1)
  )
  return all.flatMap((carriage) => {
    if (!withStatusText.has(carriage.transmission)) return [carriage]
    return carriage.values.length === 1 ? [] : [{ ...carriage, values: carriage.values.slice(0, -1) }]
  })
}
