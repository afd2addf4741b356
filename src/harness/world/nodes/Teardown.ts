/** Interrupting a fiber discards its result. So an exception in a node's finalizer would fail no test. */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import { OutputClosed } from "../../../node/runtime/transport/Transport.ts"

/** Dies if a fiber has ended with a defect. The exit is undefined if the fiber has not ended. */
export const rethrowDefect = (exit: Exit.Exit<unknown, unknown> | undefined): Effect.Effect<void> => {
  const dies = exit !== undefined && Exit.isFailure(exit) ? exit.cause.reasons.filter(Cause.isDieReason) : []
  // A killed node ends with `OutputClosed`, which Effect turns into a defect too if a finalizer then dies.
  const die = dies.find(({ defect }) => !(defect instanceof OutputClosed))
  return die === undefined ? Effect.void : Effect.die(die.defect)
}
