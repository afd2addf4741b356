/**
 * The worker thread of `spread`, which runs one variant. It has a bundle of its own, without Effect's runtime, because
 * loading the simulator would take as long as a small run does.
 */
import { parentPort, workerData } from "node:worker_threads"
import { Cluster } from "../../harness/epidemic/Cluster.ts"

// An exception becomes the worker's `error` event.
const cluster = new Cluster(workerData)

// The main thread asks for each slice, so that the run waits for a slow reader of its rows.
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
parentPort?.on("message", () => parentPort?.postMessage(cluster.advance()))
