/**
 * The playground's Web Worker: simulates the runs that the page requests, one at a time. To cancel a run, the page
 * terminates it.
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import type { Play } from "../Address.ts"
import { type RunData, simulate } from "../Engine.ts"
import { InvalidLine } from "../../drivers/ActionScript.ts"

/** A progress update, the finished run, or why it was refused. `reason` is `message` without the line of a script. */
export type Reply =
  | { readonly _tag: "Progress"; readonly share: number }
  | { readonly _tag: "Shown"; readonly run: RunData }
  | { readonly _tag: "Refused"; readonly message: string; readonly reason: string }

const reply = (message: Reply) => Effect.sync(() => postMessage(message))

addEventListener("message", ({ data: play }: MessageEvent<Play>) => {
  simulate(play, (share) => reply({ _tag: "Progress", share })).pipe(
    Effect.matchCauseEffect({
      onSuccess: (run) => reply({ _tag: "Shown", run }),
      onFailure: (cause) => {
        const error = Cause.squash(cause)
        const message = error instanceof Error ? error.message : String(error)
        return reply({ _tag: "Refused", message, reason: error instanceof InvalidLine ? error.reason : message })
      }
    }),
    Effect.runFork
  )
})
