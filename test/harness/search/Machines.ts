/**
 * A made-up machine, and the failure that its load can cause.
 */
import * as Effect from "effect/Effect"
import type { Machine } from "../../../src/harness/drivers/process/Machine.ts"
import type { Failure } from "../../../src/harness/search/Trial.ts"
import { failure } from "./Outcomes.ts"

/** A run has failed because requests timed out. */
export const timedOut: Failure = { ...failure, kind: "unavailable: timeout", category: "availability" }

/** A machine that always reports this load. */
export const machineOf = (isCrowded: boolean, slowdown = 1, stallMs = 0): Machine => ({
  measureSlowdown: Effect.succeed(slowdown),
  isFull: () => false,
  isCrowded: () => isCrowded,
  measure: Effect.map((result) => [result, { stallMs, wasCrowded: isCrowded }] as const)
})
