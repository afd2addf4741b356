/**
 * What the tests of the executable's pipes share.
 */
import * as Effect from "effect/Effect"
import { request } from "./Executable.ts"

export const broadcast = (id: number, message: string | number) =>
  request("c1", "n1", { type: "broadcast", msg_id: id, message })
export const read = (id: number) => request("c1", "n1", { type: "read", msg_id: id })

/** A timeout for what must not hang, far above its duration on any machine. */
export const soon = Effect.timeout("5 minutes")

export const stackTrace = /^\s+at /m

/** Extracts a counter from a log line. */
export const counter = (name: string, line: string) =>
  Number(new RegExp(`\\b${name}=(\\d+)`).exec(line)?.[1] ?? Number.NaN)
