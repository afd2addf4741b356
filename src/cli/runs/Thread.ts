/**
 * The worker thread of `simulate`, which simulates one run at a time.
 *
 * The main thread stays responsive: it shows progress and exits at once on a signal, even while a worker is in a long
 * computation. Several workers use several cores.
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
import type { Outcome } from "../../harness/search/Trial.ts"
import * as Job from "./Job.ts"

/** The run was simulated. */
export interface Finished {
  readonly _tag: "Finished"
  readonly done: Job.Result
}

/** The run of a search was simulated. */
export interface Tried {
  readonly _tag: "Tried"
  readonly outcome: Outcome
}

/** A job for a worker. With `isTrial`, the run belongs to a search, and returns an outcome instead of a report. */
export interface Request {
  readonly job: Job.Job
  readonly isTrial: boolean
}

/** A progress update. */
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

/** A message from a worker: any number of progress updates, and then the result of its job. */
export type Message = Finished | Tried | Progressed | Failed | Unwritten

/** The minimum interval between progress updates. */
const progressIntervalMs = 100

const post = (message: Message) =>
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
  Effect.sync(() => parentPort?.postMessage(message))

/** Makes a throttled progress callback. */
const reporter = (): Job.OnProgress => {
  let next = 0
  return (progress) =>
    Effect.flatMap(Clock.currentTimeMillis, (now) => {
      if (now < next) return Effect.void
      next = now + progressIntervalMs
      return post({ _tag: "Progressed", progress })
    })
}

const execute = Effect.fnUntraced(function* ({ isTrial, job }: Request) {
  yield* post(
    isTrial
      ? { _tag: "Tried", outcome: yield* Job.attempt(job) }
      : { _tag: "Finished", done: yield* Job.perform(job, reporter()) }
  )
})

const serve = (request: Request) =>
  execute(request).pipe(
    Effect.catchTag("NotWritten", ({ message }) => post({ _tag: "Unwritten", message })),
    Effect.catchCause((cause) => post({ _tag: "Failed", message: Cause.pretty(cause) }))
  )

const jobs = Stream.callback<Request>((queue) =>
  Effect.sync(() => parentPort?.on("message", (request: Request) => Queue.offerUnsafe(queue, request)))
)

Stream.runForEach(jobs, serve).pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
