/**
 * The program of `judge`'s worker thread. It posts a message when it has started, reads the history from the thread's
 * standard input, and posts a reply.
 */
import { parentPort, workerData } from "node:worker_threads"
import * as NodeStdio from "@effect/platform-node/NodeStdio"
import * as Effect from "effect/Effect"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import type * as Operations from "../input/Operations.ts"
import * as Report from "./Report.ts"

/** What the thread gets when it starts. */
export interface ThreadData {
  readonly input: Omit<Operations.Input, "bytes">
  readonly options: Report.Options
}

/** The thread's last message. A defect becomes the worker's `error` event instead. */
export type Reply =
  | { readonly _tag: "Judged"; readonly report: Report.Report }
  | { readonly _tag: "Refused"; readonly message: string }

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
const post = (message: "started" | Reply): void => parentPort?.postMessage(message)

const { input, options }: ThreadData = workerData

post("started")
void Stdio.Stdio.use(({ stdin }) => Report.make({ ...input, bytes: Stream.orDie(stdin) }, options)).pipe(
  Effect.match({
    onFailure: ({ message }) => post({ _tag: "Refused", message }),
    onSuccess: (report) => post({ _tag: "Judged", report })
  }),
  Effect.provide(NodeStdio.layer),
  Effect.runPromise
)
