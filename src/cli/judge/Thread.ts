/**
 * Runs `judge` in a worker thread, so that a full heap becomes an error with advice.
 *
 * V8 aborts the process when the main thread's heap is full. When a worker's heap is full, Node ends only the worker,
 * unless a single allocation is far beyond the limit. V8's flags apply to the whole process, so the worker's heap is as
 * large as the main thread's.
 */
import { once } from "node:events"
import { Worker } from "node:worker_threads"
import * as NodeSink from "@effect/platform-node/NodeSink"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import { describeHeapShortage } from "../../harness/readers/HeapGuard.ts"
import * as AddressSpace from "../../node/runtime/environment/AddressSpace.ts"
import * as HeapLimit from "../../node/runtime/environment/HeapLimit.ts"
import * as Operations from "../input/Operations.ts"
import * as Process from "../Process.ts"
import * as Report from "./Report.ts"
import type { Reply, ThreadData } from "./ThreadMain.ts"

const spawn = (workerData: ThreadData): Worker =>
  new Worker(`${import.meta.dirname}/JudgeThread.cjs`, {
    workerData,
    stdin: true,
    // With the flags of this process, the worker would run the preloaded modules again. It needs only the heap's size,
    // for the advice of `HeapGuard`.
    execArgv: [],
    env: { NODE_OPTIONS: `--max-old-space-size=${Math.floor(HeapLimit.current().oldBytes / 2 ** 20)}` }
  })

/** Starts the thread, and waits for its first message. The thread ends when the scope closes. */
const start = Effect.fnUntraced(function* (workerData: ThreadData) {
  const worker = yield* Effect.acquireRelease(
    Effect.try(() => spawn(workerData)),
    (spawned) => Effect.promise(() => spawned.terminate())
  )
  yield* Effect.tryPromise(() => once(worker, "message"))
  return { worker, stdin: yield* Effect.fromNullishOr(worker.stdin) }
})

const awaitReport = (worker: Worker, source: string): Effect.Effect<Report.Report, Process.UsageError> =>
  Effect.callback((resume) => {
    worker.on("message", (reply: Reply) =>
      resume(reply._tag === "Judged" ? Effect.succeed(reply.report) : Process.usage(reply.message))
    )
    worker.on("error", (error) =>
      resume(
        HeapLimit.isWorkerOutOfMemory(error)
          ? Process.usage(`${source}: ${describeHeapShortage("the history")}`)
          : Effect.die(error)
      )
    )
    worker.on("exit", () => resume(Effect.die(new Error("the thread of judge ended without a reply"))))
  })

/**
 * Makes the report in a worker if a flag such as `--max-old-space-size` has sized a generation of the heap. The default
 * heap needs no worker: most of it is the old generation, so `HeapGuard` stops the reader in time. The main thread also
 * does the work if no worker can start, as under `node --permission`.
 */
export const makeReport = Effect.fnUntraced(function* (input: Operations.Input, options: Report.Options) {
  const { bytes, ...cloneable } = input
  const { oldBytes, totalBytes } = HeapLimit.current()
  const isHeapSizedByFlag = oldBytes < totalBytes
  if (!isHeapSizedByFlag || (yield* AddressSpace.isLimited)) return yield* Report.make(input, options)
  const thread = yield* start({ input: cloneable, options }).pipe(
    Effect.tapCause((cause) => Effect.logDebug("judge cannot start its worker, and uses the main thread", cause)),
    Effect.option
  )
  if (Option.isNone(thread)) return yield* Report.make(input, options)
  const { stdin, worker } = thread.value
  const sendHistory = bytes.pipe(
    Stream.run(NodeSink.fromWritable({ evaluate: () => stdin, onError: Operations.unreadable })),
    Effect.mapError((error) => Operations.refuse(input.source, error))
  )
  return yield* Effect.raceFirst(awaitReport(worker, input.source), Effect.andThen(sendHistory, Effect.never))
}, Effect.scoped)
