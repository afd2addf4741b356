/**
 * A scope whose finalizers cannot hold up a shutdown.
 */
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Scope from "effect/Scope"

/**
 * A scope that closes with the enclosing one, which waits for its finalizers no longer than `timeout`. They run in
 * parallel.
 */
export const boundedScope = (timeout: Duration.Input): Effect.Effect<Scope.Scope, never, Scope.Scope> =>
  Effect.acquireRelease(Scope.make("parallel"), (scope, exit) =>
    // Detached, because finalizers cannot be interrupted.
    Effect.flatMap(Effect.forkDetach(Scope.close(scope, exit)), (closing) =>
      Fiber.await(closing).pipe(Effect.interruptible, Effect.timeoutOption(timeout))
    )
  )
