/**
 * Decides which failure a search shrinks, if several of its concurrent runs fail.
 */
import * as Arr from "effect/Array"
import * as Order from "effect/Order"
import { fewRequests } from "./Passes.ts"
import { smallRuns } from "./Swarm.ts"
import { type Failure, isConfirmed, isSame } from "./Trial.ts"

/** A run that has failed. */
export interface FailedRun {
  readonly index: number
  readonly failure: Failure
}

/** A policy for choosing one of several failed runs. */
export interface Preference {
  /** Whether to wait for the run with this index, because its failure could be preferred to the known failures. */
  readonly isAwaited: (index: number, failures: ReadonlyArray<FailedRun>) => boolean
  /** Sorts failures, the best first. */
  readonly rank: <Run extends FailedRun>(failures: ReadonlyArray<Run>) => ReadonlyArray<Run>
}

/** For virtual time: the lowest index, so that the result does not depend on the concurrency. */
export const earliest: Preference = {
  isAwaited: (index, failures) => failures.every((failed) => index < failed.index),
  rank: (failures) => failures.toSorted((a, b) => a.index - b.index)
}

/**
 * For real time: prefers the most frequent failure, then a confirmed run, then the one with the fewest requests. Nodes
 * that did not start come last, because that cannot be shrunk.
 *
 * The first failure to show is often a rare race, which hardly shrinks: a crash ends its run at once, while a lost
 * value takes half a minute. So the search waits for its first, small runs, unless all failed runs already have only a
 * few requests.
 */
export const mostFrequent: Preference = {
  isAwaited: (index, failures) =>
    index < smallRuns && failures.some(({ failure }) => failure.script.requests.length > fewRequests),
  rank: (failures) =>
    Arr.sortWith(
      failures,
      ({ failure, index }) => [
        Number(!failure.hasRun),
        -failures.filter((other) => isSame(other.failure, failure)).length,
        Number(!isConfirmed(failure)),
        failure.script.requests.length,
        index
      ],
      Order.Array(Order.Number)
    )
}
