/**
 * Decides which failure a search shrinks, if several of its concurrent runs fail.
 */
import { fewRequests } from "./Passes.ts"
import { smallRuns } from "./Swarm.ts"
import { type Failure, isSame } from "./Trial.ts"

/** The run with an index, which has failed. */
export interface Found {
  readonly index: number
  readonly failure: Failure
}

/** A way to choose among failures. */
export interface Preference {
  /** Whether a run in progress may still fail in a better way than these have, and so is waited for. */
  readonly isAwaited: (index: number, failures: ReadonlyArray<Found>) => boolean
  /** Sorts failures, the best first. */
  readonly rank: (failures: ReadonlyArray<Found>) => ReadonlyArray<Found>
}

/** For virtual time: the lowest index, so that the result does not depend on the concurrency. */
export const earliest: Preference = {
  isAwaited: (index, failures) => failures.every((found) => index < found.index),
  rank: (failures) => failures.toSorted((a, b) => a.index - b.index)
}

const sizeOf = ({ failure }: Found): number => failure.script.requests.length

/**
 * For real time: the failure that the most runs show, in the smallest of them. The first one to show is often a rare race, which
 * hardly shrinks: a crash ends its run at once, while a lost value takes half a minute. So the small runs are waited for.
 */
export const mostFrequent: Preference = {
  isAwaited: (index, failures) => index < smallRuns && failures.every((found) => sizeOf(found) > fewRequests),
  rank: (failures) => {
    const countOf = ({ failure }: Found): number => failures.filter((other) => isSame(other.failure, failure)).length
    const doubtOf = ({ failure }: Found): number => Number(failure.isDoubtful === true)
    return failures.toSorted(
      (a, b) => countOf(b) - countOf(a) || doubtOf(a) - doubtOf(b) || sizeOf(a) - sizeOf(b) || a.index - b.index
    )
  }
}
