/**
 * A thread that simulates runs for the command `simulate`, one after the other.
 *
 * The main thread keeps the terminal: it shows how far the runs are and ends at once when it is told to, even while a
 * thread here is busy with a long computation. Several threads use several cores.
 */
import { parentPort } from "node:worker_threads"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import type * as Simulation from "../../harness/drivers/simulation/Simulation.ts"
import * as Job from "./Job.ts"

/** The run was simulated. */
export interface Finished {
  readonly _tag: "Finished"
  readonly done: Job.Done
}

/** How far the run is. */
export interface Progressed {
  readonly _tag: "Progressed"
  readonly progress: Simulation.Progress
}

/** The run did not finish. */
export interface Failed {
  readonly _tag: "Failed"
  readonly message: string
}

/** The files of the run cannot be written. */
export interface Unwritten {
  readonly _tag: "Unwritten"
  readonly message: string
}

/** What a thread reports of its job: again and again how far it is, and at last its result. */
export type Message = Finished | Progressed | Failed | Unwritten

/** The shortest time between two reports of progress, in ms. */
const betweenReports = 100

const tell = (message: Message) =>
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread's port has no origins
  Effect.sync(() => parentPort?.postMessage(message))

/** Reports progress, but not too often. */
const reporter = (): Job.Watch => {
  let next = 0
  return (progress) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      if (now < next) return Effect.void
      next = now + betweenReports
      return tell({ _tag: "Progressed", progress })
    })
}

const serve = (job: Job.Job) =>
  Job.perform(job, reporter()).pipe(
    Effect.flatMap((done) => tell({ _tag: "Finished", done })),
    Effect.catchTag("NotWritten", ({ message }) => tell({ _tag: "Unwritten", message })),
    Effect.catchCause((cause) => tell({ _tag: "Failed", message: Cause.pretty(cause) }))
  )

const jobs = Stream.callback<Job.Job>((queue) =>
  Effect.sync(() => parentPort?.on("message", (job: Job.Job) => Queue.offerUnsafe(queue, job)))
)

Stream.runForEach(jobs, serve).pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
