/**
 * The I/O threads of one journal. The journal does not use libuv's thread pool, because an embedded node shares that
 * pool with its application, and a backlog there would hold up every commit.
 *
 * Each job reserves a thread, so that no job waits for the fsync of another. There are at most three jobs: the
 * journal's file, the draft of a compaction, and a background fsync. A thread starts when it is first needed.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import * as ConditionLog from "../../../node/runtime/diagnostics/ConditionLog.ts"
import { type IoError, reasonOf } from "../JournalError.ts"
import type { Watch } from "../Watchdog.ts"
import type { Executor, Pool } from "./Executor.ts"
import * as Thread from "./Thread.ts"

/** The backoff after a thread has failed to start. Without it, every job would wait for a start that fails. */
const backoffNanos = 60_000_000_000n

interface PooledThread extends Thread.Thread {
  reservations: number
}

/** Starts the first thread, or fails. All threads end when the scope closes. */
export const make = Effect.fnUntraced(function* (watch: Watch) {
  const clock = yield* Clock.Clock
  // A scope of their own, so that threads which start later still end after the files are closed.
  const poolScope = yield* Scope.fork(yield* Effect.scope)
  const threads: Array<PooledThread> = []
  let retryAtNanos = clock.monotonicTimeNanosUnsafe()
  const failureLog = ConditionLog.make()

  const startThread = Effect.gen(function* () {
    const scope = yield* Scope.fork(poolScope)
    const thread = yield* Effect.onError(Scope.provide(Thread.start(watch), scope), () => Scope.close(scope, Exit.void))
    threads.push({ ...thread, reservations: 0 })
    yield* failureLog.end("the journal can start threads again")
  })

  const backOff = (error: IoError): Effect.Effect<void> => {
    retryAtNanos = clock.monotonicTimeNanosUnsafe() + backoffNanos
    return failureLog.warn(
      `the journal cannot start another thread (${reasonOf(error)}), so writes may wait for its background work: ` +
        "possible causes are a limit on threads or open files, and a deleted working directory; " +
        "the next attempt is in 1 min"
    )
  }

  /** If no thread can start, jobs share a thread. That is slower, but keeps the node running. */
  const acquire = Effect.gen(function* () {
    while (threads.every(({ reservations }) => reservations > 0) && clock.monotonicTimeNanosUnsafe() >= retryAtNanos) {
      yield* Effect.catch(startThread, backOff)
    }
    const thread = threads.reduce((least, other) => (other.reservations < least.reservations ? other : least))
    thread.reservations++
    return thread
  })

  /** If any thread dies, all executors fail. So the journal stops, even if only a compaction was using that thread. */
  const executorOf =
    (thread: Thread.Thread): Executor =>
    (operations) =>
      Effect.suspend(() => (threads.find(({ hasExited }) => hasExited()) ?? thread).executor(operations))

  yield* startThread
  const reserveThread = Effect.acquireRelease(acquire, (thread) => Effect.sync(() => thread.reservations--))
  const pool: Pool = { reserve: Effect.map(reserveThread, executorOf) }
  return pool
})
