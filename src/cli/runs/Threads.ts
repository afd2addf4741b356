/**
 * The main thread's side of the workers: a pool in which each worker executes one job at a time.
 */
import { Worker } from "node:worker_threads"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Pool from "effect/Pool"
import * as Queue from "effect/Queue"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { Slice } from "../../harness/epidemic/Cluster.ts"
import type { Resolved } from "../../harness/epidemic/Resolved.ts"
import { describeHeapShortage } from "../../harness/readers/HeapGuard.ts"
import * as HeapLimit from "../../node/runtime/environment/HeapLimit.ts"
import * as Folder from "../output/Folder.ts"
import * as Job from "./Job.ts"
import type { Finished, Message, Progressed, Request, Tried } from "./Thread.ts"

/** Starts a worker from a bundle that lies beside this module's bundle. */
const spawn = (
  bundle: string,
  maxYoungGenerationSizeMb: number,
  workerData?: unknown
): Effect.Effect<Worker, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(
      () => new Worker(`${import.meta.dirname}/${bundle}`, { resourceLimits: { maxYoungGenerationSizeMb }, workerData })
    ),
    (worker) => Effect.promise(() => worker.terminate())
  )

// Simulations allocate many short-lived objects. With a larger young generation, the GC copies fewer of them.
const thread = spawn("Thread.cjs", 96)

const describeCrash = (error: Error): string =>
  HeapLimit.isWorkerOutOfMemory(error) ? describeHeapShortage("the run") : error.message

/** Runs one variant of `spread`. The worker computes one slice ahead, and then waits until `onSlice` has returned. */
const spread = Effect.fnUntraced(function* <E, R>(
  options: Resolved,
  onSlice: (slice: Slice) => Effect.Effect<void, E, R>
) {
  const slices = yield* Queue.unbounded<Slice, Job.NotFinished>()
  const fail = (why: string) =>
    Queue.failCauseUnsafe(slices, Cause.fail(new Job.NotFinished({ message: `a run did not finish: ${why}` })))
  // Hardly an object outlives its event, so a larger young generation would only take more memory.
  const worker = yield* spawn("SpreadThread.cjs", 12, options)
  worker
    .on("message", (slice: Slice) => Queue.offerUnsafe(slices, slice))
    .on("error", (error: Error) => fail(describeCrash(error)))
    .on("exit", () => fail("its thread ended"))
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
  const requestSlice = (): void => worker.postMessage(undefined)
  requestSlice()
  while (true) {
    const slice = yield* Queue.take(slices)
    if (slice.progress === 1) return yield* onSlice(slice)
    requestSlice()
    yield* onSlice(slice)
  }
}, Effect.scoped)

/**
 * Sends a job to a worker, and emits its messages. An interruption leaves the worker busy, so it must not get
 * another job.
 */
const assign = (worker: Worker, request: Request) =>
  Stream.callback<Finished | Tried | Progressed, Job.NotFinished | Folder.NotWritten>((queue) =>
    Effect.acquireRelease(
      Effect.sync(() => {
        const fail = (why: string) => {
          const message = `a run did not finish: ${why}; this repeats it:\n  ${request.job.command}`
          return Queue.failCauseUnsafe(queue, Cause.fail(new Job.NotFinished({ message })))
        }
        const onMessage = (report: Message) => {
          if (report._tag === "Failed") return fail(report.message)
          if (report._tag === "Unwritten")
            return Queue.failCauseUnsafe(queue, Cause.fail(new Folder.NotWritten(report)))
          return Queue.offerUnsafe(queue, report)
        }
        const failWith = (error: Error) => fail(describeCrash(error))
        const failAtExit = () => fail("its thread ended")
        worker.on("message", onMessage).on("error", failWith).on("exit", failAtExit)
        // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
        worker.postMessage(request)
        return () => worker.off("message", onMessage).off("error", failWith).off("exit", failAtExit)
      }),
      (removeListeners) => Effect.sync(removeListeners)
    )
  )

/** Executes each job on the first idle worker. */
export const layer = Layer.succeed(Job.Simulator, {
  start: Effect.fnUntraced(function* (count: number) {
    const pool = yield* Pool.make({ acquire: thread, size: count })
    return (job: Job.Job, onProgress: Job.OnProgress) =>
      Pool.get(pool).pipe(
        Effect.flatMap((worker) =>
          assign(worker, { job, isTrial: false }).pipe(
            Stream.tap((report) => (report._tag === "Progressed" ? onProgress(report.progress) : Effect.void)),
            Stream.filter((report) => report._tag === "Finished"),
            Stream.runHead
          )
        ),
        Effect.flatMap((finished) => Effect.orDie(Effect.fromOption(finished))),
        Effect.map(({ done }) => done),
        Effect.scoped
      )
  }),
  startTrials: Effect.fnUntraced(function* (count: number) {
    const pool = yield* Pool.make({ acquire: thread, size: count })
    return Effect.fnUntraced(function* (job: Job.Job) {
      const worker = yield* Pool.get(pool)
      const tried = yield* assign(worker, { job, isTrial: true }).pipe(
        Stream.filter((report) => report._tag === "Tried"),
        Stream.runHead,
        Effect.onInterrupt(() => Pool.invalidate(pool, worker))
      )
      return (yield* Effect.orDie(Effect.fromOption(tried))).outcome
    }, Effect.scoped)
  }),
  spread
})
