/**
 * Recovers the exception that a user's schema has thrown, such as the `TypeError` of a filter that calls `new URL`.
 * Effect's synchronous decoders and encoders wrap it in an error that says only "Sync adapter can only throw…".
 */
import * as Cause from "effect/Cause"
import * as Predicate from "effect/Predicate"

/** Returns the exception inside such a wrapper. Any other thrown value is returned as it is. */
export const unwrap = (thrown: unknown): unknown => {
  if (!Predicate.isError(thrown) || !Cause.isCause(thrown.cause)) return thrown
  const died = thrown.cause.reasons.find(Cause.isDieReason)
  if (died === undefined) return thrown
  return Cause.isAsyncFiberError(died.defect)
    ? new Error("the schema of a message must not be asynchronous; move the asynchronous work into a handler")
    : died.defect
}

/** Makes a synchronous decoder or encoder throw the schema's own exception. */
export const unwrapping =
  <A>(run: (input: unknown) => A) =>
  (input: unknown): A => {
    try {
      return run(input)
    } catch (thrown) {
      throw unwrap(thrown)
    }
  }
