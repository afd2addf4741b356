/**
 * Holds requests while a node that has just started catches up. Until then it would deny keys that exist.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Ref from "effect/Ref"
import * as Journal from "../../node/runtime/persistence/Journal.ts"
import { Self } from "../../node/runtime/parts/Self.ts"
import { NodeState, readiness } from "../../node/runtime/step/State.ts"
import * as Startup from "../Startup.ts"
import { limits } from "./Limits.ts"
import { Unavailable } from "./Problems.ts"

/** The first catch-up of a node. It is also over when a node with a journal is stuck. */
export interface CatchUp {
  readonly isOver: () => boolean
  /** Waits for as long as it takes. */
  readonly await: Effect.Effect<void>
  /** Waits for a limited time. If the node is still behind then, a read is refused, and a write goes ahead. */
  readonly hold: (isRead: boolean) => Effect.Effect<void, Unavailable>
}

/** A node with a journal answers from it after so many ms without a connection, or without room. */
export const timeoutsWithJournal: Startup.Timeouts = { disconnected: 1000, "out-of-memory": 1000 }

/** Begins to follow the catch-up of this node. */
export const make = Effect.gen(function* () {
  const [state, { awake }] = [yield* NodeState, yield* Self]
  const hasJournal = (yield* Journal.Journal) !== Journal.none
  const readable = yield* Effect.forkScoped(Startup.awaitReadyOrStuck(hasJournal ? timeoutsWithJournal : {}))
  const isOver = (): boolean => readable.pollUnsafe() !== undefined
  // Reading the journal does not count as waiting.
  const waited = yield* Effect.forkScoped(
    Effect.andThen(Deferred.await(awake), Effect.timeoutOption(Fiber.await(readable), limits.catchUpWaitMs))
  )
  return {
    isOver,
    await: Effect.asVoid(Fiber.await(readable)),
    hold: Effect.fnUntraced(function* (isRead) {
      yield* Fiber.await(waited)
      if (isOver() || !isRead) return
      const { reason } = readiness(yield* Ref.get(state))
      return yield* new Unavailable({ detail: `this node has not caught up with its cluster yet (${reason})` })
    })
  } satisfies CatchUp
})
