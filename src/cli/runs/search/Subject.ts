/**
 * What a search is given: the nodes under test, and its options.
 */
import type * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import type { Unsupported } from "../../../harness/drivers/lockstep/Unsupported.ts"
import type { Challenge } from "../../../harness/challenge/Table.ts"
import type * as Conditions from "../../../harness/search/Conditions.ts"
import type * as Exploration from "../../../harness/search/Exploration.ts"
import type { Guard } from "../../../harness/search/LoadGuard.ts"
import type * as Script from "../../../harness/search/Script.ts"
import type * as Shrinker from "../../../harness/search/Shrinker.ts"
import type { Settings } from "../../../harness/search/Swarm.ts"
import type { Monitor, Outcome, Trial } from "../../../harness/search/Trial.ts"

/** The outcome of a run that was made twice. */
export interface Repeated {
  readonly outcome: Outcome
  /** The lines of a warning, if the two runs differ. */
  readonly warning: ReadonlyArray<string>
}

/** Makes the runs of a search. They fail with `Unsupported` if virtual time turns out not to suit the nodes. */
export interface Workers<E, R> {
  readonly trial: Trial<E | Unsupported, R>
  /** Runs a script twice, to check that the nodes are deterministic. Default: that is not checked. */
  readonly runTwice?: (script: Script.Script, monitor?: Monitor) => Effect.Effect<Repeated, E | Unsupported, R>
  /** Present if the runs are in real time. */
  readonly guard?: Guard<E, R>
}

/** The nodes under test: simulated ones, or a program. */
export interface Subject<E, R> {
  /** Prepares `count` parallel workers for the search. Shrinking in real time makes up to `jobs` runs at once. */
  readonly start: (count: number, jobs: number) => Effect.Effect<Workers<E, R>, never, R | Scope.Scope>
  /** Runs the command of a challenge as `test` does; undefined if it cannot. Default: no challenge is run. */
  readonly runChallenge?: (challenge: Challenge) => Effect.Effect<Outcome | undefined, never, R>
  readonly simplify: Shrinker.Simplify
  /** What a saved script must also have to replay its run. Default: nothing. */
  readonly scriptFields?: Pick<Script.Script, "node_settings">
  /** A hint for nodes that do not start, if there is one. */
  readonly adviseOnStart?: Effect.Effect<string | undefined, never, R>
  /** Writes the files of a script's run into a folder. */
  readonly writeRun: (script: Script.Script, folder: string, command: string) => Effect.Effect<unknown, E, R>
  /** The command that replays the script in this file. In real time, `repeats` determines its `--tries`. */
  readonly replayCommand: (file: string, repeats?: Shrinker.Shrunk["repeats"]) => string
}

/** What to try, and where the result goes. */
export interface Options {
  readonly scriptOf: (index: number) => Script.Script
  /** The settings that the shrinking of a script must keep. */
  readonly fixedOf: (script: Script.Script) => Settings
  /** Lets experiments generate the run with this index again, with other settings. Default: no experiments are made. */
  readonly conditions?: (index: number) => Pick<Conditions.Options<never, never>, "draw" | "fixed">
  /** The kinds of fault that the search is to test. Default: none. */
  readonly nemesis?: ReadonlyArray<string>
  readonly budget: Exploration.Budget
  /** The time limit for shrinking. The unused time of the search is added to it, up to half of this limit. */
  readonly shrinkMs: number
  /** The most runs at a time. */
  readonly jobs: number
  /** The most runs at a time before one has failed. Default: `jobs`. */
  readonly searchJobs?: number
  /** The output folder, which must have been prepared. Default: a new temporary one, for the script alone. */
  readonly folder: string | undefined
  readonly isJson: boolean
  /** The state of an earlier search of the same runs, to continue it. Default: none. */
  readonly from?: Exploration.State | undefined
  /** Called whenever a run of the search has ended. */
  readonly onProgress?: (state: Exploration.State) => void
  /** Prints what was tried, if the search ends or is interrupted without a confirmed failure. Default: nothing. */
  readonly printTally?: (state: Exploration.State) => Effect.Effect<void>
}
