/**
 * Runs the seeds of a soak test on worker threads.
 */
import { Worker } from "node:worker_threads"
import * as Cause from "effect/Cause"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"

/** A worker exited before its work was done. It has printed the reason to stderr. */
class ThreadFailed extends Data.TaggedError("ThreadFailed")<{ readonly exitCode: number }> {}

/** What workers post, each of which runs `file` with its share of the seeds as `seeds` in its `workerData`, beside `data`. */
export const reports = <Report>(file: URL, threads: number, seeds: ReadonlyArray<number>, data: object = {}) =>
  Stream.callback<Report, ThreadFailed>((queue) =>
    Effect.acquireRelease(
      Effect.sync(() => {
        let working = threads
        return Array.from({ length: threads }, (_, thread) => {
          const workerData = { ...data, seeds: seeds.filter((_seed, index) => index % threads === thread) }
          const worker = new Worker(file, { workerData })
          worker.on("message", (report: Report) => Queue.offerUnsafe(queue, report))
          worker.on("exit", (exitCode) => {
            if (exitCode !== 0) Queue.failCauseUnsafe(queue, Cause.fail(new ThreadFailed({ exitCode })))
            else if (--working === 0) Queue.endUnsafe(queue)
          })
          return worker
        })
      }),
      (workers) => Effect.promise(() => Promise.all(workers.map((worker) => worker.terminate())))
    )
  )
