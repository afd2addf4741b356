/** The defect with which a node refuses to start, because it could not do what its program says. */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"

/** A mistake in how a node was put together. The message names the mistake and how to correct it. */
export class InvalidSetup extends Data.TaggedError("InvalidSetup")<{ readonly message: string }> {}

/** Dies with {@link InvalidSetup}. The mistake is a bug in the program, so no caller could handle it as an error. */
export const refuse = (message: string): Effect.Effect<never> => Effect.die(new InvalidSetup({ message }))
