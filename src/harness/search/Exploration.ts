/**
 * Tries one run after another, several at a time, until one fails or the budget is spent.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import type { Failure, Outcome } from "./Trial.ts"

/** No run begins after this many runs, or after this much time. */
export interface Budget {
  readonly runs: number
  readonly timeMs: number
}

/**
 * What a search has tried.
 *
 * @category models
 * @since 0.3.0
 */
export interface Tally {
  readonly runs: number
  /** How many runs could not be judged: too few requests succeeded, or the nodes sent too much during a fault. */
  readonly inconclusive: number
  readonly requests: number
  /** The sizes of the clusters, ascending. */
  readonly node_counts: ReadonlyArray<number>
  /** How many faults of each kind were injected. */
  readonly faults: Readonly<Record<string, number>>
}

/** The tally before the first run. */
export const emptyTally: Tally = { runs: 0, inconclusive: 0, requests: 0, node_counts: [], faults: {} }

const count = (tally: Tally, outcome: Outcome): Tally => {
  const faults = { ...tally.faults }
  for (const kind of outcome.faults) faults[kind] = (faults[kind] ?? 0) + 1
  return {
    runs: tally.runs + 1,
    inconclusive: tally.inconclusive + Number(outcome.isInconclusive),
    requests: tally.requests + outcome.requestCount,
    node_counts: [...new Set([...tally.node_counts, outcome.nodeCount])].toSorted((a, b) => a - b),
    faults
  }
}

/** The state of an exploration. */
export interface State {
  readonly tally: Tally
  /** The failing run with the lowest index, so that the result does not depend on which run finishes first. */
  readonly found: { readonly index: number; readonly failure: Failure } | undefined
}

/** Makes the run of each index, from 0. */
export const explore = Effect.fnUntraced(function* <E, R>(options: {
  readonly run: (index: number) => Effect.Effect<Outcome, E, R>
  readonly budget: Budget
  readonly concurrency: number
  readonly onProgress?: (state: State) => void
}) {
  const { budget, concurrency, onProgress, run } = options
  const deadline = (yield* Clock.currentTimeMillis) + budget.timeMs
  let state: State = { tally: emptyTally, found: undefined }
  let nextIndex = 0
  // Other workers change the state while a trial runs.
  const current = (): State => state
  const worker = Effect.gen(function* () {
    while (state.found === undefined && nextIndex < budget.runs) {
      const index = nextIndex++
      const outcome = yield* run(index)
      const { failure } = outcome
      const { found, tally } = current()
      const isFirst = failure !== undefined && (found === undefined || index < found.index)
      state = { tally: count(tally, outcome), found: isFirst ? { index, failure } : found }
      onProgress?.(state)
      if ((yield* Clock.currentTimeMillis) >= deadline) return
    }
  })
  yield* Effect.replicateEffect(worker, concurrency, { concurrency, discard: true })
  return state
})
