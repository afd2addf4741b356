/**
 * The probe `/readablez`, of both ports: whether this node answers reads from its cluster's data, however old that is.
 *
 * Unlike readiness, it does not depend on NATS or on peers once the node has the data. Once it passes, it passes until shutdown.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import { mapIn, setIn } from "../../node/api/Replicas.ts"
import { Self } from "../../node/runtime/parts/Self.ts"
import { NodeState, readiness, type State } from "../../node/runtime/step/State.ts"
import * as Startup from "../Startup.ts"
import { timeoutsWithJournal } from "./CatchUp.ts"

/** Says why the probe fails; undefined if it passes. */
export type WhyUnreadable = () => string | undefined

/** The traces of removed keys count too: a map that has been emptied is still the cluster's. */
const holdsData = (node: State): boolean => [setIn(node), mapIn(node)].some((part) => (part?.store.heapBytes ?? 0) > 0)

/** Begins to follow this node. */
export const make: Effect.Effect<WhyUnreadable, never, NodeState | Scope.Scope | Self> = Effect.gen(function* () {
  const [state, { awake }] = [yield* NodeState, yield* Self]
  // A node wakes with what its journal had. If that is nothing, it would deny every key, and must catch up however long that takes.
  const caughtUp = yield* Effect.forkScoped(
    Effect.flatMap(Deferred.await(awake), () =>
      Startup.awaitReadyOrStuck(holdsData(Ref.getUnsafe(state)) ? timeoutsWithJournal : {})
    )
  )
  return () => {
    const found = readiness(Ref.getUnsafe(state))
    if (found.state === "shutting-down") return found.reason
    if (caughtUp.pollUnsafe() !== undefined) return undefined
    return `this node has not caught up with its cluster yet (${found.reason ?? "waiting for its disk"})`
  }
})
