/**
 * Tries one run after another, several at a time, until one fails or the budget is spent.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { earliest, type FailedRun, type Preference } from "./Preference.ts"
import { type Failure, isConfirmed, isSame, type Outcome } from "./Trial.ts"

/** No run begins after this many. When the time is over, the runs in progress are abandoned. */
export interface Budget {
  readonly runs: number
  readonly timeMs: number
}

/** Runs an effect, and interrupts it when the time is over. */
export const within = <A, E, R>(timeMs: number, effect: Effect.Effect<A, E, R>): Effect.Effect<A | undefined, E, R> =>
  timeMs === Infinity
    ? effect
    : timeMs <= 0
      ? Effect.undefined
      : Effect.timeoutOrElse(effect, { duration: timeMs, orElse: () => Effect.undefined })

/**
 * What a search has tried.
 *
 * @category models
 * @since 0.3.0
 */
export interface Tally {
  readonly runs: number
  /** How many runs could not be judged: too few requests succeeded, the nodes sent too much during a fault, or it took too long. */
  readonly inconclusive: number
  /**
   * In real time: how many runs failed in a way that the load of the machine may explain, and were not confirmed.
   *
   * @since 0.4.0
   */
  readonly unconfirmed: number
  readonly requests: number
  /**
   * How many of the requests succeeded.
   *
   * @since 0.4.0
   */
  readonly succeeded: number
  /** The sizes of the clusters, ascending. */
  readonly node_counts: ReadonlyArray<number>
  /** How many faults of each kind were injected. */
  readonly faults: Readonly<Record<string, number>>
}

const emptyTally: Tally = {
  runs: 0,
  inconclusive: 0,
  unconfirmed: 0,
  requests: 0,
  succeeded: 0,
  node_counts: [],
  faults: {}
}

const count = (tally: Tally, outcome: Outcome | undefined): Tally => {
  if (outcome === undefined) return { ...tally, runs: tally.runs + 1, inconclusive: tally.inconclusive + 1 }
  const faults = { ...tally.faults }
  for (const kind of outcome.faults) faults[kind] = (faults[kind] ?? 0) + 1
  return {
    runs: tally.runs + 1,
    inconclusive: tally.inconclusive + Number(outcome.isInconclusive),
    unconfirmed: tally.unconfirmed + Number(outcome.failure?.isDoubtful === true),
    requests: tally.requests + outcome.requestCount,
    succeeded: tally.succeeded + outcome.succeededCount,
    node_counts: [...new Set([...tally.node_counts, outcome.nodeCount])].toSorted((a, b) => a - b),
    faults
  }
}

/** The state of an exploration. */
export interface State {
  readonly tally: Tally
  /** The confirmed failures, the preferred one first. */
  readonly failures: ReadonlyArray<FailedRun>
  /** How many runs have begun. */
  readonly begun: number
  /** Those of them that have no outcome yet, by index. */
  readonly unfinished: ReadonlyArray<number>
  /** The preferred failure, while it is doubtful and its recheck has not ended. */
  readonly undecided: FailedRun | undefined
}

/** The state before the first run. */
export const initial: State = { tally: emptyTally, failures: [], undecided: undefined, begun: 0, unfinished: [] }

/** Options for an exploration. */
export interface Options<E, R> {
  /** Makes a run; undefined if it was abandoned. */
  readonly run: (index: number) => Effect.Effect<Outcome | undefined, E, R>
  /** Chooses among the failures of concurrent runs. Default: the earliest run. */
  readonly preference?: Preference | undefined
  /** For real time: makes a run whose failure is doubtful again, while no other runs. */
  readonly recheck?: ((doubted: FailedRun) => Effect.Effect<Outcome, E, R>) | undefined
  /** How long a recheck may go on after the time of the budget is over. Default: 0. */
  readonly overtimeMs?: number
  readonly budget: Budget
  readonly concurrency: number
  /** The state of an earlier exploration to continue. Its unfinished runs begin again. Default: none. */
  readonly from?: State | undefined
  readonly onProgress?: (state: State) => void
}

/** The share of the budget that one run may take. */
const maxBudgetShare = 1 / 8

/** A run may always take this many times as long as the first, which tells how slow the nodes and the machine are. */
const firstRunFactor = 4

/** Abandons the runs that take too much of a budget of time. Some nodes compute for minutes on a long log. */
export const withoutHogs = Effect.fnUntraced(function* <E, R>(run: Options<E, R>["run"], { timeMs }: Budget) {
  const firstMs = yield* Deferred.make<number>()
  const limited: Options<E, R>["run"] = Effect.fnUntraced(function* (index) {
    const startedAt = yield* Clock.currentTimeMillis
    const elapsedMs = Effect.map(Clock.currentTimeMillis, (now) => now - startedAt)
    if (index === 0) return yield* Effect.tap(run(index), Deferred.complete(firstMs, elapsedMs))
    const expiry = Effect.gen(function* () {
      const limitMs = Math.max(maxBudgetShare * timeMs, firstRunFactor * (yield* Deferred.await(firstMs)))
      yield* Effect.sleep(limitMs - (yield* elapsedMs))
      return undefined
    })
    return yield* Effect.raceFirst(run(index), expiry)
  })
  return timeMs === Infinity ? run : limited
})

/** Makes the run of each index, from 0. */
export const explore = Effect.fnUntraced(function* <E, R>(options: Options<E, R>) {
  const {
    budget,
    concurrency,
    from = initial,
    onProgress,
    overtimeMs = 0,
    preference = earliest,
    recheck,
    run
  } = options
  const startedAt = yield* Clock.currentTimeMillis
  const remainingMs = Effect.map(Clock.currentTimeMillis, (now) => budget.timeMs - (now - startedAt))
  let state = from
  let nextIndex = from.begun
  /** The runs that have begun but have no outcome. Those that were ended for a recheck begin again after it. */
  const unfinished = new Set(from.unfinished)
  /** The failures that no recheck has cleared, by the index of their run. */
  const failed = new Map<number, Failure>()
  const ranked = (): ReadonlyArray<FailedRun> =>
    preference.rank([...failed].map(([index, failure]) => ({ index, failure })))
  const update = (tally: Tally): void => {
    const all = ranked()
    const failures = all.filter(({ failure }) => isConfirmed(failure))
    const undecided = all[0] === failures[0] ? undefined : all[0]
    state = { tally, failures, undecided, begun: nextIndex, unfinished: [...unfinished] }
    onProgress?.(state)
  }

  /** Begins runs until one fails or none is left, and then lets those finish that the preference waits for. */
  const runBatch = Effect.gen(function* () {
    const [hasFailed, isOver] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
    const [resumed, running] = [[...unfinished], new Set<number>()]
    const worker = Effect.gen(function* () {
      while (failed.size === 0 && (resumed.length > 0 || nextIndex < budget.runs)) {
        const index = resumed.shift() ?? nextIndex++
        unfinished.add(index)
        running.add(index)
        const outcome = yield* run(index)
        running.delete(index)
        unfinished.delete(index)
        if (outcome?.failure !== undefined) failed.set(index, outcome.failure)
        update(count(state.tally, outcome))
      }
      if (failed.size === 0) return
      const failures = ranked()
      const isWaiting = [...running].some((index) => preference.isAwaited(index, failures))
      yield* Deferred.succeed(hasFailed, undefined)
      if (!isWaiting) yield* Deferred.succeed(isOver, undefined)
    })
    const wait = Effect.gen(function* () {
      yield* Deferred.await(hasFailed)
      yield* within(preference.waitShare * (yield* remainingMs), Deferred.await(isOver))
    })
    yield* Effect.raceFirst(wait, Effect.replicateEffect(worker, concurrency, { concurrency, discard: true }))
  })

  /** Rechecks doubtful failures until the preferred one is confirmed, none is left, or the time is over. */
  const recheckAll = Effect.gen(function* () {
    if (recheck === undefined) return
    for (let doubted = state.undecided; doubted !== undefined; doubted = state.undecided) {
      const outcome = yield* within((yield* remainingMs) + overtimeMs, recheck(doubted))
      if (outcome === undefined) return
      const confirmed = outcome.failure !== undefined && isConfirmed(outcome.failure) ? outcome.failure : undefined
      // One run stands for all that have failed in the same way.
      if (confirmed === undefined || !isSame(confirmed, doubted.failure)) {
        for (const [index, failure] of failed) if (isSame(failure, doubted.failure)) failed.delete(index)
      }
      if (confirmed !== undefined) failed.set(doubted.index, confirmed)
      update({ ...state.tally, unconfirmed: state.tally.unconfirmed - Number(confirmed !== undefined) })
    }
  })

  while (failed.size === 0) {
    yield* within(yield* remainingMs, runBatch)
    if (failed.size === 0) break
    yield* recheckAll
  }
  return state
})
