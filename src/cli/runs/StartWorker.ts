/**
 * Starts a worker thread of the simulator. The entry point uses this too, so it loads neither Effect nor, until it is called, Node's workers.
 */
import { createRequire } from "node:module"
import type * as WorkerThreads from "node:worker_threads"

// Simulations allocate many short-lived objects. With a larger young generation, the GC copies fewer of them.
const resourceLimits = { maxYoungGenerationSizeMb: 96 }

/** Starts the bundle of `Thread.ts` in this folder. Until it gets a job, the worker neither keeps the process alive nor reports an error. */
export const startWorker = (folder: string): WorkerThreads.Worker => {
  const program = `${folder}/Thread.cjs`
  const { Worker }: typeof WorkerThreads = createRequire(program)("node:worker_threads")
  const worker = new Worker(program, { resourceLimits }).on("error", () => undefined)
  worker.unref()
  return worker
}
