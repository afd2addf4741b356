/**
 * Starts an I/O thread, and exchanges messages with it: one request and one reply for each list of operations.
 */
import { MessageChannel, Worker } from "node:worker_threads"
import * as Effect from "effect/Effect"
import * as PlatformError from "effect/PlatformError"
import { errnoOf } from "../JournalError.ts"
import type { Watch } from "../Watchdog.ts"
import type { Executor } from "./Executor.ts"
import type { Outcome } from "./Operation.ts"
import type { SystemError, ThreadData } from "./ThreadMain.ts"
import { source } from "./ThreadSource.ts"

/** A thread that has started. */
export interface Thread {
  readonly executor: Executor
  /** Once the thread has exited, its pending and later lists fail. */
  readonly hasExited: () => boolean
}

const toPlatformError = (cause: unknown): PlatformError.PlatformError =>
  PlatformError.systemError({
    _tag: errnoOf(cause) === "ENOENT" ? "NotFound" : "Unknown",
    module: "FileSystem",
    method: "thread",
    cause
  })

const decode = ({ failure, results }: Outcome<SystemError>): Outcome<PlatformError.PlatformError> => ({
  results,
  failure: typeof failure === "object" ? toPlatformError(Object.assign(new Error(failure.message), failure)) : failure
})

const spawn = (workerData: ThreadData): Worker =>
  new Worker(source, {
    eval: true,
    name: "journal",
    workerData,
    transferList: [workerData.port],
    // With the application's flags or its NODE_OPTIONS, the thread would run the preloaded modules again.
    execArgv: [],
    env: {},
    // By default, V8 reserves hundreds of megabytes of address space, and aborts the process if `ulimit -v` forbids it.
    resourceLimits: { codeRangeSizeMb: 16 },
    // The thread prints nothing. By default, Node would pipe its streams into those of the application.
    stdout: true,
    stderr: true
  })

/** Starts a thread, and waits until it answers. It ends when the scope closes, and Node then closes its open files. */
export const start = Effect.fnUntraced(function* (watch: Watch) {
  const { port1: port, port2 } = new MessageChannel()
  const progress = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  const worker = yield* Effect.acquireRelease(
    Effect.try({ try: () => spawn({ port: port2, progress }), catch: toPlatformError }),
    (spawned) => Effect.promise(() => spawned.terminate())
  )
  /** The callers that wait for a reply, oldest first. */
  const pending: Array<(outcome: Outcome<PlatformError.PlatformError>) => void> = []
  let exitError: PlatformError.PlatformError | undefined

  const onExit = (reason: string): void => {
    exitError ??= toPlatformError(Object.assign(new Error(`an I/O thread has ended: ${reason}`), { code: "EIO" }))
    port.close()
    for (const reply of pending.splice(0)) reply({ results: [], failure: exitError })
  }
  worker.on("error", (error: Error) => onExit(error.message))
  worker.on("exit", (code) => onExit(`exit code ${code}`))
  // Like any file I/O, the thread keeps the process alive only while it has work. `test --virtual-time` relies on that:
  // it stops the clock while a worker is referenced or has a listener for messages. Hence also the separate port.
  port.on("message", (outcome: Outcome<SystemError>) => {
    const reply = pending.shift()
    if (pending.length === 0) worker.unref()
    reply?.(decode(outcome))
  })
  port.unref()

  const request: Executor = (operations) =>
    Effect.callback((resume) => {
      if (exitError !== undefined) return resume(Effect.succeed({ results: [], failure: exitError }))
      port.postMessage(operations)
      pending.push((outcome) => resume(Effect.succeed(outcome)))
      worker.ref()
    })
  const executor: Executor = (operations) =>
    Effect.uninterruptible(watch(request(operations), () => Atomics.load(progress, 0)))

  // Without the watchdog, because a slow start says nothing about the disk.
  yield* request([])
  if (exitError !== undefined) return yield* exitError
  const thread: Thread = { executor, hasExited: () => exitError !== undefined }
  return thread
})
