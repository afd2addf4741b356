/**
 * A worker of the enumeration: it runs its starts, and reports each at once.
 */
import { parentPort, workerData } from "node:worker_threads"
import { check } from "./Check.ts"

const { seeds: indexes }: { readonly seeds: ReadonlyArray<number> } = workerData

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
for (const index of indexes) parentPort?.postMessage(check(index))
