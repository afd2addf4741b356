/**
 * Helpers that compare and describe single messages of a history.
 */
import { number } from "../../../node/text/Words.ts"
import type { Transmission } from "../../history/History.ts"

/** Formats a time in ms. */
export const ms = (time: number): string => `${number(time)} ms`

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
