/**
 * The threads that simulate runs, as the main thread sees them: a pool of a few, each of which does one job at a time.
 */
import { Worker } from "node:worker_threads"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Pool from "effect/Pool"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as Folder from "../output/Folder.ts"
import * as Job from "./Job.ts"
import type { Finished, Message, Progressed } from "./Thread.ts"

/** The bundle of `Thread.ts`, which lies beside the bundle of this module. */
const program = () => `${__dirname}/Thread.cjs`

// Simulations make many short-lived objects. With more room for new ones, fewer are copied before they die.
const resourceLimits = { maxYoungGenerationSizeMb: 96 }

const thread = Effect.acquireRelease(
  Effect.sync(() => new Worker(program(), { resourceLimits })),
  (worker) => Effect.promise(() => worker.terminate())
)

/**
 * Gives a thread a job, and emits its reports. An interruption leaves the thread busy, so this may be interrupted only when
 * the pool ends.
 */
const assign = (worker: Worker, job: Job.Job) =>
  Stream.callback<Finished | Progressed, Job.NotFinished | Folder.NotWritten>((queue) =>
    Effect.acquireRelease(
      Effect.sync(() => {
        const fail = (why: string) => {
          const message = `a run did not finish: ${why}; this repeats it:\n  ${job.command}`
          return Queue.failCauseUnsafe(queue, Cause.fail(new Job.NotFinished({ message })))
        }
        const hear = (report: Message) => {
          if (report._tag === "Failed") return fail(report.message)
          if (report._tag === "Unwritten")
            return Queue.failCauseUnsafe(queue, Cause.fail(new Folder.NotWritten(report)))
          return Queue.offerUnsafe(queue, report)
        }
        const failWith = (error: Error) => fail(error.message)
        const failAtExit = () => fail("its thread ended")
        worker.on("message", hear).on("error", failWith).on("exit", failAtExit)
        // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread has no origins
        worker.postMessage(job)
        return () => worker.off("message", hear).off("error", failWith).off("exit", failAtExit)
      }),
      (leave) => Effect.sync(leave)
    )
  )

/** Threads do the jobs, each in the first thread that is free. */
export const layer = Layer.succeed(Job.Simulator, {
  start: Effect.fnUntraced(function* (count: number) {
    const pool = yield* Pool.make({ acquire: thread, size: count })
    return (job: Job.Job, watch: Job.Watch) =>
      Pool.get(pool).pipe(
        Effect.flatMap((worker) =>
          assign(worker, job).pipe(
            Stream.tap((report) => (report._tag === "Progressed" ? watch(report.progress) : Effect.void)),
            Stream.filter((report) => report._tag === "Finished"),
            Stream.runHead
          )
        ),
        Effect.flatMap((finished) => Effect.orDie(Effect.fromOption(finished))),
        Effect.map(({ done }) => done),
        Effect.scoped
      )
  })
})
