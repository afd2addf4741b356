/**
 * The program of the playground's Worker: simulates the runs that the page asks for, one at a time.
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import type { Play } from "../Address.ts"
import { type Shown, simulate } from "../Engine.ts"

/** What the page asks for. Replies have the same number. */
export interface Question extends Play {
  readonly id: number
}

/** How far a run is; or the run; or why there is none. */
export type Reply = { readonly id: number } & (
  | { readonly _tag: "Progress"; readonly share: number }
  | { readonly _tag: "Shown"; readonly run: Shown }
  | { readonly _tag: "Refused"; readonly message: string }
)

const reply = (message: Reply) => Effect.sync(() => postMessage(message))

/** Ends the run that is being simulated. */
let end = (): void => undefined

addEventListener("message", ({ data: { id, ...play } }: MessageEvent<Question>) => {
  end()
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
  end = () => fiber.interruptUnsafe()
})
