/**
 * The I/O threads of one journal. The journal does not use libuv's thread pool, because an embedded node shares that
 * pool with its application, and a backlog there would hold up every commit.
 *
 * Each job reserves a thread, so that no job waits for the fsync of another. There are at most three jobs: the
 * journal's file, the draft of a compaction, and a background fsync. A thread starts when it is first needed.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import type { Watch } from "../Watchdog.ts"
import type { Executor, Pool } from "./Executor.ts"
import * as Thread from "./Thread.ts"

/** Starts the first thread, or fails. All threads end when the scope closes. */
export const make = Effect.fnUntraced(function* (watch: Watch) {
  // A scope of their own, so that threads which start later still end after the files are closed.
  const poolScope = yield* Scope.fork(yield* Effect.scope)
  const threads: Array<Thread.Thread> = []

  /** If any thread dies, all executors fail. So the journal stops, even if only a compaction was using that thread. */
  const executorOf =
    (thread: Thread.Thread): Executor =>
    (operations) =>
      Effect.suspend(() => (threads.find(({ hasExited }) => hasExited()) ?? thread).executor(operations))

  const startThread = Effect.gen(function* () {
    const scope = yield* Scope.fork(poolScope)
    const thread = yield* Effect.onError(Scope.provide(Thread.start(watch), scope), () => Scope.close(scope, Exit.void))
    threads.push(thread)
    return executorOf(thread)
  })

  const first = yield* startThread
  const idle = [first]
  const take = Effect.suspend(() => {
    const executor = idle.pop()
    return executor === undefined ? startThread : Effect.succeed(executor)
  })
  const reserve = Effect.acquireRelease(take, (executor) => Effect.sync(() => idle.push(executor))).pipe(
    // The process may be at its limit of threads or descriptors. Sharing a thread is slower, but keeps the node running.
    Effect.orElseSucceed(() => first)
  )
  const pool: Pool = { reserve }
  return pool
})
