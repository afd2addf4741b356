/**
 * Three sites that are apart. A server listens for its peers at `port`, and they reach it at `publicPort`.
 */
import { Worker } from "node:worker_threads"
import * as Effect from "effect/Effect"
import { freePorts, indices, roundRobin } from "../service/Processes.ts"
import type { Cut, Setup } from "./Proxy.ts"

export const siteCount = 3

export const make = Effect.fnUntraced(function* (delayMs: number) {
  const ports = yield* freePorts(3 * siteCount)
  const sites = indices(siteCount).map((site) => ({
    name: `n${site}`,
    port: roundRobin(ports, 3 * site),
    publicPort: roundRobin(ports, 3 * site + 1),
    clientPort: roundRobin(ports, 3 * site + 2)
  }))
  // In a thread of its own, so that a busy client does not add to the delay.
  // Bundle.mjs puts both bundles into one folder.
  const workerData: Setup = { delayMs, sites }
  const proxy = yield* Effect.acquireRelease(
    Effect.sync(() => new Worker(new URL("Proxy.mjs", import.meta.url), { workerData })),
    (worker) => Effect.promise(() => worker.terminate())
  )
  const setCut = (cut: Cut) =>
    Effect.callback<void>((resume) => {
      // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker has no origin
      proxy.once("message", () => resume(Effect.void)).postMessage(cut)
    })
  // Wait until the proxy listens.
  yield* setCut(undefined)
  return { sites, setCut }
})

export type Network = Effect.Success<ReturnType<typeof make>>
