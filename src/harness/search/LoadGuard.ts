/**
 * Keeps the load of the machine out of the verdicts of a search in real time.
 *
 * A run is admitted only while the machine has room for it. That is an estimate, so a failure is doubtful if it is one of
 * timeouts or resources, or if the harness was held up during its run. Such a run is made again alone, with timeouts that are
 * stretched by as much as other programs slow the machine down. Timeouts that do not repeat halve the number of runs at a time.
 * Any other failure may be a race, so it gets several replays.
 */
import { availableParallelism } from "node:os"
import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import { stuck } from "../checker/Failures.ts"
import { nameOf } from "../checker/Finding.ts"
import * as Machine from "../drivers/process/Machine.ts"
import * as Scenario from "../drivers/Scenario.ts"
import { withQuiet } from "./Patience.ts"
import { type Script, toScenario } from "./Script.ts"
import { type Failure, isConfirmed, type Outcome, type Trial } from "./Trial.ts"

/** Nodes mostly wait, so a core bears many runs. */
export const defaultJobs = (): number => Math.min(48, 12 * availableParallelism())

/** The kinds of finding that correct nodes get if they lack processor time. */
const starvedKinds = new Set([stuck, "unavailable", "never-succeeded", "final-read-failed", "unknown"])

/** How a correct process fails if it lacks processor time, memory or descriptors. */
const starvedCauses = new Set<Failure["cause"]>(["spawn", "timeout", "signal"])

const mayBeStarved = (failure: Failure): boolean =>
  !failure.hasRun || starvedCauses.has(failure.cause) || starvedKinds.has(nameOf(failure))

/** The kinds of finding that a crowded machine may cause too: updates that spread too slowly, and nodes that give up waiting. */
const slowKinds = new Set(["lost", "missing", "wrong-sum", "diverged", "unseen", "node-failed"])

/** A race that repeats in 4 runs of 10 is confirmed by this many replays 9 times in 10. */
const maxReplays = 5

/** Other programs may keep the machine crowded for good. This many runs and nodes for each core go on all the same. */
const floorPerCore = { runs: 6, nodes: 30 }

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
  /** Tells how busy the machine is. Default: this machine is watched. */
  readonly machine?: Machine.Machine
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

/** Stands for one run while it is in progress. */
interface Ticket {
  readonly nodeCount: number
}

const withDoubt = (outcome: Outcome, isDoubtful: (failure: Failure) => boolean): Outcome =>
  outcome.failure !== undefined && isDoubtful(outcome.failure)
    ? { ...outcome, failure: { ...outcome.failure, isDoubtful: true } }
    : outcome

/** Stretches the time that the nodes of a failed run may have lacked, because other programs slow them down by a factor. */
const stretch = (script: Script, failure: Failure, slowdown: number, timeoutMs: number): Script => {
  if (slowdown < minSlowdown) return script
  // Whatever failed, the replay may end with a value that is only late. Just Maelstrom's part of the quiet period is stretched: any
  // more is time in which the nodes were seen to make no progress.
  const { quiet } = toScenario(script)
  return {
    ...withQuiet(script, quiet + (slowdown - 1) * Math.min(quiet, Scenario.defaults.quiet)),
    ...(mayBeStarved(failure) && { request_timeout: Math.ceil(slowdown * timeoutMs) })
  }
}

const hasConfirmed = ({ failure }: Outcome): boolean => failure !== undefined && isConfirmed(failure)

/** Makes a guard, which watches the machine until the scope closes. */
export const make = Effect.fnUntraced(function* <E, R>(options: Options<E, R>) {
  const { jobs, run, timeoutMsOf } = options
  const cores = availableParallelism()
  const machine = options.machine ?? (yield* Machine.watch)
  const queue = yield* Semaphore.make(1)
  const [running, starting] = [new Set<Ticket>(), new Set<Ticket>()]
  // Starting a process costs more than anything that it does later.
  let [maxRunning, maxStarting] = [jobs, cores]

  const isBelowFloor = (): boolean =>
    running.size < floorPerCore.runs * cores &&
    [...running].reduce((sum, { nodeCount }) => sum + nodeCount, 0) < floorPerCore.nodes * cores

  const hasRoom = (): boolean =>
    running.size === 0 ||
    (running.size < maxRunning &&
      starting.size < maxStarting &&
      !machine.isFull() &&
      (isBelowFloor() || !machine.isCrowded()))

  const admitAndRun = (script: Script) =>
    Effect.suspend(() => {
      const ticket: Ticket = { nodeCount: script.nodes.length }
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
          (failure) =>
            stallMs > suspiciousStallMs ||
            (mayBeStarved(failure)
              ? wasCrowded || failure.kind !== stuck
              : wasCrowded && slowKinds.has(nameOf(failure)))
        )
      ),
    candidate: (script) =>
      Effect.map(admitAndRun(script), ([outcome, { stallMs }]) =>
        stallMs > voidingStallMs ? { ...outcome, failure: undefined } : outcome
      ),
    recheck: Effect.fnUntraced(function* (script, first) {
      const slowdown = Math.min(maxSlowdown, yield* machine.measureSlowdown)
      // The measurement is a stall itself.
      yield* Effect.sleep(2 * pollMs)
      const timeoutMs = first.cause === undefined ? timeoutMsOf(script) : initTimeoutMs
      const stretched = stretch(script, first, slowdown, timeoutMs)
      const replay = Effect.map(admitAndRun(stretched), ([outcome, { stallMs }]) =>
        withDoubt(outcome, (failure) =>
          mayBeStarved(failure)
            ? !mayBeStarved(first) || stallMs > slowdown * suspiciousStallMs
            : stallMs > voidingStallMs
        )
      )
      let outcome = yield* replay
      for (let left = mayBeStarved(first) ? 0 : maxReplays - 1; left > 0 && !hasConfirmed(outcome); left--) {
        outcome = yield* replay
      }
      if (hasConfirmed(outcome)) return outcome
      if (mayBeStarved(first)) {
        maxRunning = Math.ceil(maxRunning / 2)
        maxStarting = Math.ceil(maxStarting / 2)
      }
      return { ...outcome, failure: { ...first, isDoubtful: true } }
    })
  }
  return guard
})
