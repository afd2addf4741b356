/**
 * A process that runs only during its steps.
 */
import type * as Effect from "effect/Effect"
import type { End } from "../process/Children.ts"
import type { Marker, StepInput } from "./Protocol.ts"

/** How a step ended. */
export type Outcome =
  | Marker
  /** The process has ended. `reason` is phrased to follow the node's name. */
  | { readonly _tag: "Exited"; readonly reason: string; readonly cause: End["cause"] }
  /** The step did not end within its limit of real time. */
  | { readonly _tag: "Stalled" }

/** A running process. */
export interface SteppedProcess {
  /** Takes a step. If the process `isBusy` since earlier ones, their real time counts towards the limit of this one. */
  readonly step: (step: StepInput, isBusy: boolean) => Effect.Effect<Outcome>
  /** Kills it at once. */
  readonly kill: () => void
  /** Waits until the process has ended and its log is complete. */
  readonly ended: Effect.Effect<void>
  /** Whether it runs WebAssembly. Default: false. */
  readonly isWebAssembly?: boolean
}

/** What a process is started with. */
export interface Options {
  /** The working directory. */
  readonly folder: string
  /** The seed of all its randomness: a safe integer, not negative. */
  readonly seed: number
  /** The limit on the real time for which it computes without waiting. */
  readonly stepTimeoutMs: number
  /** Called with each chunk of stdout, and only during a step. */
  readonly onOutput: (bytes: Uint8Array) => void
  /** Called with each chunk of stderr. */
  readonly onLog: (bytes: Uint8Array) => void
}

/** Starts a process. If that fails, its first step says so. */
export type Launch = (options: Options) => SteppedProcess
