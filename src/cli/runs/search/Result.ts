/**
 * What the phases of a search hand to each other, and to the report.
 */
import type * as Effect from "effect/Effect"
import type { Explanation } from "../../../harness/search/CauseText.ts"
import type { State } from "../../../harness/search/Exploration.ts"
import type { FailedRun } from "../../../harness/search/Preference.ts"
import type { Shrunk } from "../../../harness/search/Shrinker.ts"

/** A run with a confirmed failure, before and after shrinking. */
export interface Found extends FailedRun {
  readonly shrunk: Shrunk
  /** Whether the smallest script has failed again when it was replayed. Default: false. */
  readonly hasRepeated?: boolean
}

/** What a search knows, at its end or at an interruption. */
export interface Result {
  readonly state: State
  readonly isRealTime: boolean
  /** Absent if no failure is confirmed. */
  readonly found?: Found | undefined
  /** What further runs have shown about `found`, or else about the first unconfirmed failure. Default: nothing. */
  readonly explanation?: Explanation | undefined
}

/** The result of a search that has confirmed a failure. */
export interface Confirmed extends Result {
  readonly found: Found
}

/** The phases that make runs. The report follows them. */
export type Phase = "searching" | "explaining" | "shrinking"

/** Lets a phase show progress and messages to the user while it runs. */
export interface Observer {
  /** Sets what the progress line shows, and what an interruption would report. */
  readonly update: (phase: Phase, result: Result) => void
  /** Prints on standard error, in the place of the progress line. */
  readonly print: (text: string) => Effect.Effect<void>
}
