/**
 * The playground's Web Worker: simulates the runs that the page requests, one at a time.
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import type { Play } from "../Address.ts"
import { type RunData, simulate } from "../Engine.ts"

/** A request to simulate a run. Replies carry the same id. */
export interface SimulateRequest extends Play {
  readonly id: number
}

/** A progress update, the finished run, or the reason why it was rejected. */
export type Reply = { readonly id: number } & (
  | { readonly _tag: "Progress"; readonly share: number }
  | { readonly _tag: "Shown"; readonly run: RunData }
  | { readonly _tag: "Refused"; readonly message: string }
)

const reply = (message: Reply) => Effect.sync(() => postMessage(message))

/** Interrupts the simulation in progress. */
let cancel = (): void => undefined

addEventListener("message", ({ data: { id, ...play } }: MessageEvent<SimulateRequest>) => {
  cancel()
  const fiber = simulate(play, (share) => reply({ id, _tag: "Progress", share })).pipe(
    Effect.matchCauseEffect({
      onSuccess: (run) => reply({ id, _tag: "Shown", run }),
      onFailure: (cause) => {
        const error = Cause.squash(cause)
        return reply({ id, _tag: "Refused", message: error instanceof Error ? error.message : String(error) })
      }
    }),
    Effect.runFork
  )
  cancel = () => fiber.interruptUnsafe()
})
