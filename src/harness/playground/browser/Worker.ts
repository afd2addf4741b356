/**
 * The playground's Web Worker: simulates the runs that the page requests, one at a time. To cancel a run, the page
 * terminates it.
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import type { Play } from "../Address.ts"
import { type RunData, simulate } from "../Engine.ts"

/** A progress update, the finished run, or the reason why it was rejected. */
export type Reply =
  | { readonly _tag: "Progress"; readonly share: number }
  | { readonly _tag: "Shown"; readonly run: RunData }
  | { readonly _tag: "Refused"; readonly message: string }

const reply = (message: Reply) => Effect.sync(() => postMessage(message))

addEventListener("message", ({ data: play }: MessageEvent<Play>) => {
  simulate(play, (share) => reply({ _tag: "Progress", share })).pipe(
    Effect.matchCauseEffect({
      onSuccess: (run) => reply({ _tag: "Shown", run }),
      onFailure: (cause) => {
        const error = Cause.squash(cause)
        return reply({ _tag: "Refused", message: error instanceof Error ? error.message : String(error) })
      }
    }),
    Effect.runFork
  )
})
