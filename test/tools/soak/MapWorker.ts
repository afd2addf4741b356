/**
 * A worker of the map's soak test: it runs its seeds, and reports each at once.
 */
import { parentPort, workerData } from "node:worker_threads"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import * as MapSweep from "./MapSweep.ts"

const { seeds }: { readonly seeds: ReadonlyArray<number> } = workerData

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
const post = (failures: ReadonlyArray<string>) => Effect.sync(() => parentPort?.postMessage(failures))

NodeRuntime.runMain(Effect.forEach(seeds, (seed) => Effect.flatMap(MapSweep.failuresOf(seed), post), { discard: true }))
