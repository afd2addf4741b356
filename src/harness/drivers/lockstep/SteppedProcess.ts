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
  /**
   * Runs one step. `isBusy` means that the process ended its previous step with work left. The step timeout then keeps
   * running instead of starting anew.
   */
  readonly step: (step: StepInput, isBusy: boolean) => Effect.Effect<Outcome>
  /** Kills it at once. */
  readonly kill: () => void
  /** Waits until the process has ended and its log is complete. */
  readonly ended: Effect.Effect<void>
  /** Whether it runs WebAssembly. Default: false. */
  readonly isWebAssembly?: boolean
  /** What to do if the process is only a launcher, which waits for the real node. Default: no advice. */
  readonly launcherAdvice?: string
}

/** What a process is started with. */
export interface Options {
  /** The working directory. */
  readonly folder: string
  /** The seed of all its randomness: a safe integer, not negative. */
  readonly seed: number
  /** How long the process may compute, in real time, without waiting for input or a timer. */
  readonly stepTimeoutMs: number
  /** Called with each chunk of stdout, and only during a step. */
  readonly onOutput: (bytes: Uint8Array) => void
  /** Called with each chunk of stderr. */
  readonly onLog: (bytes: Uint8Array) => void
}

/** Starts a process. If the spawn fails, the first step returns `Exited`. */
export type Launch = (options: Options) => SteppedProcess
