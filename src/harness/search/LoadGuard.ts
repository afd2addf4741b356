/**
 * Keeps the load of the machine out of the verdicts of a search in real time.
 *
 * A run is admitted only while the machine has room for it. That is an estimate, so a failure is doubtful if it is one of
 * timeouts or resources, or if the harness was held up during its run. Such a run is made again alone, with timeouts that are
 * stretched by as much as other programs slow the machine down. A false alarm halves the number of runs at a time.
 */
import { availableParallelism } from "node:os"
import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { stuck } from "../checker/Failures.ts"
import * as Machine from "../drivers/process/Machine.ts"
import type { Script } from "./Script.ts"
import type { Failure, Outcome, Trial } from "./Trial.ts"

/** Nodes mostly wait, so a core bears many runs. */
export const defaultJobs = (): number => Math.min(48, 12 * availableParallelism())

/** The kinds of finding that correct nodes get if they lack processor time, memory or descriptors. */
const starvedKind =
  /^(?:stuck$|unavailable|never-succeeded|final-read-failed|unknown|node-failed: (?:did not|was killed|was restarted))/

const mayBeStarved = ({ hasRun, kind }: Failure): boolean => !hasRun || starvedKind.test(kind)

/** A stall of this length may have fired a timeout within a node. */
const suspiciousStallMs = 250

/** After a stall of this length, a failure says nothing, even in a run that was made alone. */
const voidingStallMs = 1000

/** Timeouts are left alone on a machine that is nearly idle. */
const minSlowdown = 1.5
const maxSlowdown = 10

/** Maelstrom's timeout for `init`. A longer timeout for requests replaces it. */
const initTimeoutMs = 10_000

const pollMs = 50

/** Options for the guard. */
export interface Options<E, R> {
  /** Runs a script, and calls `onStarted` once its nodes are ready. */
  readonly run: (script: Script, onStarted: () => void) => Effect.Effect<Outcome, E, R>
  /** How long the clients of a script wait for a reply. */
  readonly timeoutMsOf: (script: Script) => number
  /** The most runs at a time. */
  readonly jobs: number
}

/** Runs that share the machine. */
export interface Guard<E, R> {
  /** Waits for room, and runs a script. */
  readonly trial: Trial<E, R>
  /** Runs a script whose failure is doubtful again, while nothing else runs. A failure that it returns is marked if it stays doubtful. */
  readonly recheck: (script: Script, failure: Failure) => Effect.Effect<Outcome, E, R>
  /** Like `trial`, for the shrinker: its failure is established, so only a long stall discounts a run. */
  readonly candidate: Trial<E, R>
}

const withDoubt = (outcome: Outcome, isDoubtful: (failure: Failure) => boolean): Outcome =>
  outcome.failure !== undefined && isDoubtful(outcome.failure)
    ? { ...outcome, failure: { ...outcome.failure, isDoubtful: true } }
    : outcome

/** Makes a guard, which watches the machine until the scope closes. */
export const make = Effect.fnUntraced(function* <E, R>({ jobs, run, timeoutMsOf }: Options<E, R>) {
  const cores = availableParallelism()
  const machine = yield* Machine.watch
  const queue = yield* Semaphore.make(1)
  const [running, starting] = [new Set<object>(), new Set<object>()]
  // Starting a process costs more than anything that it does later.
  let [maxRunning, maxStarting] = [jobs, cores]

  const hasRoom = (): boolean =>
    running.size === 0 ||
    (running.size < maxRunning &&
      starting.size < maxStarting &&
      !machine.isFull() &&
      // Other programs may keep the machine crowded for good. A few runs go on all the same.
      (running.size < 6 * cores || !machine.isCrowded()))

  const admitAndRun = (script: Script) =>
    Effect.suspend(() => {
      const ticket = {}
      const admit = Effect.gen(function* () {
        while (!hasRoom()) yield* Effect.sleep(pollMs)
        running.add(ticket)
        starting.add(ticket)
      })
      return queue
        .withPermit(admit)
        .pipe(
          Effect.andThen(machine.measure(run(script, () => starting.delete(ticket)))),
          Effect.ensuring(Effect.sync(() => [running, starting].forEach((tickets) => tickets.delete(ticket))))
        )
    })

  const guard: Guard<E, R> = {
    // Probes wait so long that only a crowded machine explains a cluster that is stuck.
    trial: (script) =>
      Effect.map(admitAndRun(script), ([outcome, { stallMs, wasCrowded }]) =>
        withDoubt(
          outcome,
          (failure) => stallMs > suspiciousStallMs || (mayBeStarved(failure) && (wasCrowded || failure.kind !== stuck))
        )
      ),
    candidate: (script) =>
      Effect.map(admitAndRun(script), ([outcome, { stallMs }]) =>
        stallMs > voidingStallMs ? { ...outcome, failure: undefined } : outcome
      ),
    recheck: Effect.fnUntraced(function* (script, first) {
      const slowdown = Math.min(maxSlowdown, yield* Machine.measureSlowdown)
      // The measurement is a stall itself.
      yield* Effect.sleep(2 * pollMs)
      const timeoutMs = first.kind.startsWith("node-failed") ? initTimeoutMs : timeoutMsOf(script)
      const stretches = mayBeStarved(first) && slowdown >= minSlowdown
      const [outcome, { stallMs }] = yield* admitAndRun(
        stretches ? { ...script, request_timeout: Math.ceil(slowdown * timeoutMs) } : script
      )
      const checked = withDoubt(outcome, (failure) =>
        mayBeStarved(failure)
          ? !mayBeStarved(first) || stallMs > slowdown * suspiciousStallMs
          : stallMs > voidingStallMs
      )
      if (checked.failure !== undefined && checked.failure.isDoubtful !== true) return checked
      maxRunning = Math.ceil(maxRunning / 2)
      maxStarting = Math.ceil(maxStarting / 2)
      return { ...outcome, failure: { ...first, isDoubtful: true } }
    })
  }
  return guard
})
