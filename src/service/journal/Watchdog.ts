/**
 * Detects a stalled disk: one operation, such as a write or an fsync, that holds up a commit for more than 4 s. The
 * node's outputs wait for that commit.
 *
 * None of these is a stall:
 * - Many slow operations in a row, as on a slow disk or in a large compaction. Each operation is timed by itself.
 * - An operation for which no commit waits, such as a read of the replay or a background fsync.
 * - A pause of the process. The watchdog counts only the time in which the process runs.
 *
 * The watchdog samples the running operations at an interval, so that a commit needs no timer.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import type { Stalls } from "../../node/runtime/persistence/Journal.ts"

/** This and the default failure timeout of 4.5 s together stay below the 10 s by which a current node may be behind. */
const stallAfterMs = 4000

const sampleIntervalMs = 200

/** The most that the time between two samples counts for. For the rest of that time, the process was paused. */
const maxSampleMs = 2 * sampleIntervalMs

/**
 * Runs a list of operations on the disk under the watchdog. `getProgress` returns a counter that changes whenever one
 * of the operations ends, so that each is timed by itself.
 */
export type Watch = <A, E>(operations: Effect.Effect<A, E>, getProgress: () => number) => Effect.Effect<A, E>

/** The watchdog of one journal. */
export interface Watchdog {
  readonly watch: Watch
  readonly stalls: Stalls
  /**
   * Samples the operations for ever. `path` names the journal in the log. `getCommit` returns the oldest commit that
   * waits for the disk, or undefined if there is none. Only the identity of that object matters.
   */
  readonly run: (path: string, getCommit: () => object | undefined) => Effect.Effect<never>
}

/** A list of operations that is running. */
interface Running {
  readonly getProgress: () => number
  /** The progress at the last sample. */
  progress: number
  /** The commit that was waiting at the last sample. */
  commit: object | undefined
  /** For how long that commit has waited while the list made no progress. */
  heldUpMs: number
}

/** Makes a watchdog. It detects nothing until it is run. */
export const make: Effect.Effect<Watchdog> = Effect.map(Clock.Clock, (clock) => {
  const nowMs = (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const lists = new Set<Running>()
  const stalled = Latch.makeUnsafe(false)
  const responsive = Latch.makeUnsafe(true)

  /** Waits for the next sample, and returns the longest time for which one operation has held up a commit. */
  const sample = Effect.fnUntraced(function* (getCommit: () => object | undefined) {
    const beganMs = nowMs()
    yield* Effect.sleep(sampleIntervalMs)
    const commit = getCommit()
    const elapsedMs = Math.min(nowMs() - beganMs, maxSampleMs)
    for (const list of lists) {
      const progress = list.getProgress()
      const isHeldUp = commit !== undefined && commit === list.commit && progress === list.progress
      list.heldUpMs = isHeldUp ? list.heldUpMs + elapsedMs : 0
      list.commit = commit
      list.progress = progress
    }
    return Math.max(0, ...Array.from(lists, ({ heldUpMs }) => heldUpMs))
  })

  const reportNextStall = Effect.fnUntraced(function* (path: string, getCommit: () => object | undefined) {
    const heldUpMs = yield* Effect.repeat(sample(getCommit), { until: (ms) => ms >= stallAfterMs })
    const beganMs = nowMs() - heldUpMs
    yield* Effect.andThen(responsive.close, stalled.open)
    yield* Effect.logWarning(
      `the disk has stalled: an operation on ${path} has taken over ${stallAfterMs / 1000} s; ` +
        "this node is out of service until the disk answers"
    )
    yield* Effect.repeat(sample(getCommit), { until: (ms) => ms < stallAfterMs })
    yield* Effect.andThen(stalled.close, responsive.open)
    yield* ConditionLog.logEnd(`the disk answers again, after a stall of ${((nowMs() - beganMs) / 1000).toFixed(1)} s`)
  })

  const begin = (getProgress: () => number): Running => {
    const list: Running = { getProgress, progress: getProgress(), commit: undefined, heldUpMs: 0 }
    lists.add(list)
    return list
  }

  return {
    watch: (operations, getProgress) =>
      Effect.acquireUseRelease(
        Effect.sync(() => begin(getProgress)),
        () => operations,
        (list) => Effect.sync(() => lists.delete(list))
      ),
    stalls: { awaitStalled: stalled.await, awaitResponsive: responsive.await },
    run: (path, getCommit) => Effect.forever(reportNextStall(path, getCommit))
  }
})
