/**
 * The worker thread of `spread`, which runs one variant. It has a bundle of its own, because loading the simulator
 * would take as long as a small run does.
 */
import { parentPort, workerData } from "node:worker_threads"
import * as Effect from "effect/Effect"
import { run } from "../../harness/epidemic/Run.ts"

// An exception becomes the worker's `error` event.
Effect.runSync(
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
  run(workerData, (slice) => Effect.sync(() => parentPort?.postMessage(slice)))
)
