/**
 * Tries one run after another, several at a time, until one fails or the budget is spent.
 *
 * No failure is ignored. If a run is stopped, the part that was made is judged. A run with a suspected failure may go
 * on after the budget is spent.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import type { IneffectiveFault } from "../checker/IneffectiveFaults.ts"
import * as Caveats from "./Caveats.ts"
import { earliest, type FailedRun, type Preference } from "./Preference.ts"
import { type Failure, isConfirmed, isSame, type Monitor, type Outcome } from "./Trial.ts"

/**
 * The limits of a search: no run begins after `runs` runs, or after `timeMs`. Runs with a suspected failure get up to
 * another `timeMs` to confirm it or rule it out.
 */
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
  /** How many runs could not be judged: too few requests succeeded, or the nodes sent too much during a fault. */
  readonly inconclusive: number
  /**
   * How many runs have an unconfirmed failure: a lack of time may explain it, and no replay has decided that.
   *
   * @since 0.4.0
   */
  readonly unconfirmed: number
  /**
   * How many runs had wrong final reads, but passed with a longer quiet period.
   *
   * @since 0.5.0
   */
  readonly late: number
  /**
   * How many runs were stopped before their end. They are not counted in `runs`.
   *
   * @since 0.5.0
   */
  readonly unfinished: number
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
  /**
   * The allowed kinds of fault that had no effect in any run, so that the search did not test them. Absent if there
   * are none.
   *
   * @since 0.7.0
   */
  readonly ineffective_faults?: ReadonlyArray<IneffectiveFault>
}

const count = (tally: Tally, outcome: Outcome): Tally => {
  const faults = { ...tally.faults }
  for (const kind of outcome.faults) faults[kind] = (faults[kind] ?? 0) + 1
  return {
    ...tally,
    runs: tally.runs + 1,
    inconclusive: tally.inconclusive + Number(outcome.isInconclusive),
    late: tally.late + Number(outcome.lateness !== undefined && outcome.failure === undefined),
    requests: tally.requests + outcome.requestCount,
    succeeded: tally.succeeded + outcome.succeededCount,
    node_counts: [...new Set([...tally.node_counts, outcome.nodeCount])].toSorted((a, b) => a - b),
    faults
  }
}

/** The state of an exploration. */
export interface State {
  readonly tally: Tally
  readonly caveats: Caveats.Caveats
  /** All runs with a confirmed or unconfirmed failure. The run that is preferred for shrinking comes first. */
  readonly failures: ReadonlyArray<FailedRun>
  /** How many runs have begun. */
  readonly begun: number
  /** The indices of the runs that have begun, but have no outcome yet. */
  readonly unfinished: ReadonlyArray<number>
}

const noRuns = { runs: 0, inconclusive: 0, unconfirmed: 0, late: 0, unfinished: 0, requests: 0, succeeded: 0 }

/** The state before the first run. */
export const initial: State = {
  tally: { ...noRuns, node_counts: [], faults: {} },
  caveats: Caveats.none,
  failures: [],
  begun: 0,
  unfinished: []
}

/** The tally for the user. It adds the kinds of fault that were allowed, but had no effect in any run. */
export const summarize = ({ caveats, tally }: State, nemesis: ReadonlyArray<string>): Tally => {
  const ineffective = Caveats.findIneffective(caveats, nemesis)
  return ineffective.length === 0 ? tally : { ...tally, ineffective_faults: ineffective }
}

/** Options for an exploration. */
export interface Options<E, R> {
  readonly run: (index: number, monitor: Monitor) => Effect.Effect<Outcome, E, R>
  /** Chooses among the failures of concurrent runs. Default: the earliest run. */
  readonly preference?: Preference | undefined
  /**
   * For real time: replays a run with an unconfirmed failure, while no other run is in progress. Returns the replay's
   * failure if that confirms the suspicion.
   */
  readonly recheck?: ((doubted: FailedRun) => Effect.Effect<Failure | undefined, E, R>) | undefined
  readonly budget: Budget
  /**
   * The share of the time budget after which a single run is stopped. In virtual time, some nodes compute for minutes
   * in one run. Default: 1.
   */
  readonly maxBudgetShare?: number | undefined
  readonly concurrency: number
  /** The state of an earlier exploration to continue. Its unfinished runs begin again. Default: none. */
  readonly from?: State | undefined
  /** Called when a run or a recheck ends. After an interruption it gets the failures that unfinished runs had shown. */
  readonly onProgress?: (state: State) => void
}

/**
 * Despite `maxBudgetShare`, a run may take this many times as long as the first run. That allows for slow nodes and a
 * slow machine.
 */
const firstRunFactor = 4

const waitUntil = Effect.fnUntraced(function* (condition: () => boolean) {
  while (!condition()) yield* Effect.sleep("100 millis")
})

/** The status of a run that has begun and has not passed. */
type Status =
  | { readonly _tag: "Running"; readonly getPartialOutcome?: () => Outcome }
  /** The run was stopped before it showed a failure. It may be started again. */
  | { readonly _tag: "Stopped" }
  /**
   * `isOpen` means that the failure is confirmed or awaits its recheck. No new run begins while a failure is open. A
   * failure that is not open stays unconfirmed, and is only reported.
   */
  | { readonly _tag: "Failed"; readonly failure: Failure; readonly isOpen: boolean }

/** Makes the runs 0, 1, 2, … until a failure is confirmed or the budget is spent. Returns the final state. */
export const explore = Effect.fnUntraced(function* <E, R>(options: Options<E, R>) {
  const { budget, concurrency, from = initial, maxBudgetShare = 1, preference = earliest, recheck, run } = options
  const clock = yield* Clock.Clock
  const startedAt = clock.currentTimeMillisUnsafe()
  const elapsedMs = (): number => clock.currentTimeMillisUnsafe() - startedAt
  const overtimeLeftMs = (): number => 2 * budget.timeMs - elapsedMs()
  let { begun, caveats, tally } = from
  let firstRunMs = Infinity
  const statuses = new Map<number, Status>(from.unfinished.map((index) => [index, { _tag: "Stopped" }]))
  const fail = (index: number, failure: Failure, canRecheck: boolean) =>
    statuses.set(index, { _tag: "Failed", failure, isOpen: isConfirmed(failure) || (canRecheck && !!recheck) })
  for (const { failure, index } of from.failures) fail(index, failure, false)

  const failures = () =>
    preference.rank([...statuses].flatMap(([index, one]) => (one._tag === "Failed" ? [{ ...one, index }] : [])))
  const open = (): ReadonlyArray<FailedRun> => failures().filter(({ isOpen }) => isOpen)
  const unfinished = (): Array<number> => [...statuses].flatMap(([index, { _tag }]) => (_tag === "Failed" ? [] : index))
  const hasConfirmed = (): boolean => open().some(({ failure }) => isConfirmed(failure))
  const isSuperfluous = (index: number): boolean => open().length > 0 && !preference.isAwaited(index, open())
  const state = (): State => {
    const unconfirmed = failures().filter(({ failure }) => !isConfirmed(failure)).length
    const counts = { unconfirmed, unfinished: unfinished().length }
    return { tally: { ...tally, ...counts }, caveats, failures: failures(), begun, unfinished: unfinished() }
  }
  /** Records the outcome of a run. Without one, the run stays unfinished. */
  const record = (index: number, outcome: Outcome | undefined): void => {
    if (outcome === undefined) statuses.set(index, { _tag: "Stopped" })
    else if (outcome.failure === undefined) statuses.delete(index)
    // A recheck does not wait for a backlog to clear, so it must not judge nodes that may only be slow.
    else fail(index, outcome.failure, outcome.lateness === undefined)
    if (outcome !== undefined) {
      tally = count(tally, outcome)
      caveats = Caveats.add(caveats, index, outcome)
    }
    options.onProgress?.(state())
  }
  /** The partial outcome of a run in progress, if it shows a failure and no other run has a confirmed failure. */
  const getFailingOutcome = (index: number): Outcome | undefined => {
    const status = statuses.get(index)
    const outcome = status?._tag === "Running" && !hasConfirmed() ? status.getPartialOutcome?.() : undefined
    return outcome?.failure && outcome
  }

  /**
   * Completes when a run should be stopped. A run with an unconfirmed failure gets extra time, even if another run is
   * waiting for its recheck.
   */
  const supervise = Effect.fnUntraced(function* (index: number) {
    const sinceMs = elapsedMs()
    const isHog = () => elapsedMs() - sinceMs >= Math.max(maxBudgetShare * budget.timeMs, firstRunFactor * firstRunMs)
    yield* waitUntil(() => elapsedMs() >= budget.timeMs || isHog() || isSuperfluous(index))
    const outcome = getFailingOutcome(index)
    if (outcome?.failure === undefined || isConfirmed(outcome.failure)) return outcome
    yield* waitUntil(() => overtimeLeftMs() <= 0 || (hasConfirmed() && isSuperfluous(index)))
    return getFailingOutcome(index)
  })

  /** Starts runs until a failure is open or the budget is spent. Runs that an earlier batch stopped restart first. */
  const runBatch = Effect.suspend(() => {
    const resumed = unfinished()
    const worker = Effect.gen(function* () {
      while (open().length === 0 && elapsedMs() < budget.timeMs && (resumed.length > 0 || begun < budget.runs)) {
        const index = resumed.shift() ?? begun++
        statuses.set(index, { _tag: "Running" })
        const monitor: Monitor = (getPartialOutcome) => void statuses.set(index, { _tag: "Running", getPartialOutcome })
        record(index, yield* Effect.raceFirst(run(index, monitor), supervise(index)))
        if (index === 0) firstRunMs = elapsedMs()
      }
    })
    return Effect.replicateEffect(worker, concurrency, { concurrency, discard: true })
  }).pipe(
    Effect.onInterrupt(() =>
      Effect.sync(() => unfinished().forEach((index) => record(index, getFailingOutcome(index))))
    )
  )

  yield* runBatch
  for (let [best] = open(); best && !isConfirmed(best.failure); [best] = open()) {
    const confirmed = recheck && (yield* within(overtimeLeftMs(), recheck(best)))
    // One recheck is enough for all runs that failed in the same way.
    for (const { failure, index } of open()) if (isSame(failure, best.failure)) fail(index, failure, false)
    if (confirmed !== undefined) fail(best.index, confirmed, false)
    options.onProgress?.(state())
    yield* runBatch
  }
  return state()
})
