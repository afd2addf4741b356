/**
 * Small questions about one message of a history.
 */
import * as Result from "effect/Result"
import * as Wire from "../../../node/protocol/Wire.ts"
import { number } from "../../../node/text/Words.ts"
import type { Transmission } from "../../history/History.ts"

/** Formats a time in ms. */
export const ms = (time: number): string => `${number(time)} ms`

/** Parses the body of a message; empty if it has none. */
export const bodyOf = ({ text }: Transmission): Wire.RawBody =>
  Result.match(Wire.envelope(text), { onFailure: () => ({}), onSuccess: ({ body }) => body })

/** When the receiver read a message; undefined if it never did. */
export const readAt = ({ fate }: Transmission): number | undefined =>
  fate._tag === "Delivered" ? (fate.read ?? fate.at) : undefined

/** When a message was read or dropped; when it was sent if it is still in flight. */
export const endedAt = (message: Transmission): number =>
  readAt(message) ?? (message.fate._tag === "Dropped" ? message.fate.at : message.sent)

/** Identifies a request among servers by its sender, its receiver and its `msg_id`. */
export const callKey = (caller: string, callee: string, id: unknown): string => JSON.stringify([caller, callee, id])

/** Whether two messages are copies: the network duplicated one, or its sender sent it again. */
export const isCopy = (a: Transmission, b: Transmission): boolean =>
  a.src === b.src && a.dest === b.dest && a.bytes === b.bytes && a.text === b.text

/** Why a message did not arrive, as in "dropped (partition)"; undefined if it did. */
export const formatDrop = ({ dest, fate }: Transmission): string | undefined => {
  if (fate._tag === "Delivered") return undefined
  if (fate._tag === "InFlight") return "still in flight at the end"
  const reasons = { partition: "partition", loss: "loss", crash: `${dest} was down`, nobody: "unknown name" }
  return `dropped (${reasons[fate.why]})`
}

/** Names a message, as in "the cas from n0 to lin-kv". */
export const nameOf = ({ dest, src, type }: Transmission): string => `the ${type} from ${src} to ${dest}`
