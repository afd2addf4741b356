/**
 * How long `join` waits: until the node has caught up, or is stuck.
 */
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { mapIn, setIn } from "../../node/api/Replicas.ts"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import { changesOf, Self } from "../../node/runtime/loop/Self.ts"
import { Journal } from "../../node/runtime/persistence/Journal.ts"
import { type Availability, hasCaughtUp } from "../../node/runtime/step/Availability.ts"
import { availability, NodeState, type State } from "../../node/runtime/step/State.ts"
import type { Readiness } from "../../node/runtime/transport/Readiness.ts"

/**
 * For each state of readiness: after how many ms of running time in that state, without a pull response from a peer, a
 * node counts as stuck. Default: never.
 */
export type Timeouts = Partial<Readonly<Record<Readiness["state"], number>>>

/** Only pull responses count as progress. The replica also changes when keys expire or peers publish writes. */
const progressOf = (node: State): string => {
  const pages = [setIn(node), mapIn(node)].map((state) => state?.pulls.active?.transfer.pages ?? 0)
  return [availability(node).assessed.state, ...pages].join()
}

/** Waits until the node has caught up or is stuck, and returns the node's availability at that moment. */
export const awaitCaughtUpOrStuck = Effect.fnUntraced(function* (
  timeouts: Timeouts
): Effect.fn.Return<Availability, never, NodeState | Self> {
  const getNode = Ref.get(yield* NodeState)
  const getAvailability = Effect.map(getNode, availability)
  const settled = yield* changesOf(yield* Self).pipe(
    Stream.mapEffect(() => getNode),
    Stream.changesWith((before, after) => progressOf(before) === progressOf(after)),
    Stream.map((node) => availability(node)),
    Stream.switchMap((found) =>
      hasCaughtUp(found)
        ? Stream.succeed(found)
        : Stream.fromEffect(
            Effect.andThen(RunningTime.sleep(timeouts[found.assessed.state] ?? Infinity), getAvailability)
          )
    ),
    Stream.runHead
  )
  yield* (yield* Journal).synced
  return settled._tag === "Some" ? settled.value : yield* getAvailability
})
