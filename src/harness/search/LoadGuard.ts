/**
 * Keeps a search in real time from blaming the nodes for an overloaded machine.
 *
 * A run starts only while the machine seems to have spare capacity. That estimate can be wrong, so a failure that load
 * may explain is marked as unconfirmed. The run is then replayed alone. The replay's timeouts are multiplied by the
 * factor by which other programs slow the machine down.
 */
import { availableParallelism } from "node:os"
import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import * as Machine from "../drivers/process/Machine.ts"
import * as Scenario from "../drivers/Scenario.ts"
import { withQuiet } from "./Edits.ts"
import { type Script, toScenario } from "./Script.ts"
import { doubt, type Failure, isConfirmed, type Monitor, type Outcome, realTimeReplays, type Trial } from "./Trial.ts"

/** The default number of concurrent runs. Nodes are idle most of the time, so one core can serve many runs. */
export const defaultJobs = (): number => Math.min(48, 12 * availableParallelism())

/** Up to this many nodes per core may run even on a busy machine, because other programs may keep it busy forever. */
const minNodesPerCore = 20

const maxSlowdown = 10

/** Maelstrom's timeout for `init`. If a script's `request_timeout` is longer, `init` gets that timeout instead. */
const initTimeoutMs = 10_000

const pollMs = 50

/**
 * Load never explains a violation of safety. It may always explain a timeout, because even a load too small to measure
 * can cause one. It may explain any other failure only if the machine was busy.
 */
const mayBeLoad = ({ category }: Failure, load: Machine.Load): boolean =>
  category !== "safety" &&
  (category === "availability" || category === "inconclusive" || Machine.explainOverload(load) !== undefined)

/** Options for the guard. */
export interface Options<E, R> {
  /** Runs a script, and calls `onStarted` once its nodes are ready. */
  readonly run: (script: Script, onStarted: () => void, monitor?: Monitor) => Effect.Effect<Outcome, E, R>
  /** How long the clients of a script wait for a reply. */
  readonly timeoutMsOf: (script: Script) => number
  /** The most runs at a time. */
  readonly jobs: number
  /** The source of load measurements. Default: the guard measures the local machine with `Machine.watch`. */
  readonly machine?: Machine.Machine
}

/** Schedules the concurrent runs of a search on one machine. */
export interface Guard<E, R> {
  /** Waits until the machine has spare capacity, and then runs a script. */
  readonly trial: Trial<E, R>
  /**
   * Replays a script with an unconfirmed failure. Call it while no other run is in progress. Returns the failure of the
   * replay if that confirms the suspicion, and otherwise undefined.
   */
  readonly recheck: (script: Script, doubted: Failure) => Effect.Effect<Failure | undefined, E, R>
}

/** Lengthens a script's request timeout and quiet period, for a machine that is `slowdown` times slower than usual. */
const stretch = (script: Script, slowdown: number, timeoutMs: number): Script => {
  if (slowdown === 1) return script
  // Only the default 10 s of the quiet period are multiplied. Any time beyond that was added while the search waited in
  // vain for the nodes to make progress.
  const { quiet } = toScenario(script)
  const quietMs = quiet + (slowdown - 1) * Math.min(quiet, Scenario.defaults.quiet)
  return { ...withQuiet(script, quietMs), request_timeout: slowdown * timeoutMs }
}

/** Makes a guard, which watches the machine until the scope closes. */
export const make = Effect.fnUntraced(function* <E, R>(options: Options<E, R>) {
  const { jobs, run, timeoutMsOf } = options
  const cores = availableParallelism()
  const machine = options.machine ?? (yield* Machine.watch)
  const queue = yield* Semaphore.make(1)
  const running = new Set<Script>()
  const starting = new Set<Script>()
  // Starting its processes is the most expensive part of a run, so the runs that are starting have their own limit.
  let maxRunning = jobs
  let maxStarting = cores

  const isBelowFloor = (): boolean =>
    [...running].reduce((sum, { nodes }) => sum + nodes.length, 0) < minNodesPerCore * cores

  const hasRoom = (): boolean =>
    running.size === 0 ||
    (running.size < maxRunning &&
      starting.size < maxStarting &&
      !machine.isFull() &&
      (isBelowFloor() || !machine.isCrowded()))

  const admitAndRun = (script: Script, monitor?: Monitor) =>
    Effect.suspend(() => {
      // The same script may run several times at once, so each run needs its own object in the sets.
      const ticket = { ...script }
      const admit = Effect.gen(function* () {
        while (!hasRoom()) yield* Effect.sleep(pollMs)
        running.add(ticket)
        starting.add(ticket)
      })
      return queue
        .withPermit(admit)
        .pipe(
          Effect.andThen(machine.measure(run(script, () => starting.delete(ticket), monitor))),
          Effect.ensuring(Effect.sync(() => [running, starting].forEach((tickets) => tickets.delete(ticket))))
        )
    })

  const guard: Guard<E, R> = {
    trial: (script, monitor) =>
      Effect.map(admitAndRun(script, monitor), ([outcome, load]) =>
        outcome.failure !== undefined && mayBeLoad(outcome.failure, load) ? doubt(outcome) : outcome
      ),
    recheck: Effect.fnUntraced(function* (script, doubted) {
      const slowdown = Math.min(maxSlowdown, Math.round(yield* machine.measureSlowdown))
      // Measuring the slowdown blocks this process. Wait, so that this stall is not counted against the replay.
      yield* Effect.sleep(2 * pollMs)
      const stretched = stretch(script, slowdown, doubted.cause === "timeout" ? initTimeoutMs : timeoutMsOf(script))
      for (let left = realTimeReplays; left > 0; left--) {
        const [{ failure }, { stallMs }] = yield* admitAndRun(stretched)
        if (failure === undefined || !isConfirmed(failure)) continue
        const isRepeated = failure.category === doubted.category && stallMs <= slowdown * Machine.maxStallMs
        if (isRepeated || failure.category === "safety") return failure
      }
      maxRunning = Math.ceil(maxRunning / 2)
      maxStarting = Math.ceil(maxStarting / 2)
      return undefined
    })
  }
  return guard
})
