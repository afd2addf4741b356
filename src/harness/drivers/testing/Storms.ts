/**
 * Fails the test of a cluster that a message storm has flooded.
 */
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Transmission } from "../../history/History.ts"
import * as StormWatch from "../StormWatch.ts"

/** Watches the network of one cluster. */
export interface Storms {
  readonly tap: Readonly<Record<"onSend" | "onDeliver", (message: Transmission) => void>>
  /**
   * Records that all nodes have handled their messages, so what they send next comes from a timer or from a later
   * message. The time cannot tell that, because the clock of a test may be real.
   */
  readonly onIdle: () => void
  readonly hasWarned: () => boolean
  readonly hasFlooded: () => boolean
  /** Dies if a storm has flooded the network. */
  readonly assertNone: Effect.Effect<void>
}

/**
 * Makes the watch. A storm may begin during the test's last `TestClock.adjust`, so a flood that `assertNone` has not
 * reported fails the test when the scope closes.
 */
export const make = Effect.fnUntraced(function* (
  nodeCount: number,
  isServer: (name: NodeId) => boolean
): Effect.fn.Return<Storms, never, Scope.Scope> {
  let flood: StormWatch.Flood | undefined
  let isReported = false
  let moment = 0
  const watch = yield* StormWatch.make({ nodeCount, isServer, onFlood: (found) => (flood = found) })
  const assertNone = Effect.suspend(() => {
    if (flood === undefined) return Effect.void
    isReported = true
    return Effect.die(new Error(`message storm: ${flood.text}`))
  })
  yield* Effect.addFinalizer(() => (isReported ? Effect.void : assertNone))
  return {
    tap: {
      onSend: (message) => watch.onSend(message, moment),
      onDeliver: (message) => watch.onDeliver(message, moment)
    },
    onIdle: () => void moment++,
    hasWarned: watch.hasWarned,
    hasFlooded: () => flood !== undefined,
    assertNone
  }
})
