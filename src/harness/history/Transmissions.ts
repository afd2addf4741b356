/**
 * What a recorded message says, and when it was read.
 */
import * as Result from "effect/Result"
import * as Wire from "../../node/protocol/Wire.ts"
import type { Transmission } from "./History.ts"

/** Parses the body of a message; empty if it has none. */
export const bodyOf = ({ text }: Pick<Transmission, "text">): Wire.RawBody =>
  Result.match(Wire.envelope(text), { onFailure: () => ({}), onSuccess: ({ body }) => body })

/** When the receiver read a message; undefined if it never did. */
export const readAt = ({ fate }: Transmission): number | undefined =>
  fate._tag === "Delivered" ? (fate.read ?? fate.at) : undefined

/** When a message was read or dropped; when it was sent if it is still in flight. */
export const endedAt = (message: Transmission): number =>
  readAt(message) ?? (message.fate._tag === "Dropped" ? message.fate.at : message.sent)
