/**
 * How long a way in waits for a node that has just started. Before the node has caught up, it would deny keys that exist, and show
 * removed ones from a backup. But if it cannot catch up, the old data in its journal is all there is.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { mapIn, setIn } from "../node/api/Replicas.ts"
import * as Journal from "../node/runtime/persistence/Journal.ts"
import * as Readiness from "../node/runtime/transport/Readiness.ts"
import * as RunningTime from "../node/runtime/environment/RunningTime.ts"
import { changesOf, Self } from "../node/runtime/parts/Self.ts"
import { NodeState, readiness, type State } from "../node/runtime/step/State.ts"

/** After how many ms of running time in a state, without a page from a peer, a node counts as stuck. Default: never. */
export type Timeouts = Partial<Readonly<Record<Readiness.Readiness["state"], number>>>

/** Only pages count: the replica also changes by expiry, and by what peers publish. */
const progressOf = (node: State): string =>
  [readiness(node).state, ...[setIn(node), mapIn(node)].map((state) => state?.pulls.active?.transfer.pages ?? 0)].join()

/** Waits until the node is ready or stuck, and returns its readiness. */
export const awaitReadyOrStuck = Effect.fnUntraced(function* (
  timeouts: Timeouts
): Effect.fn.Return<Readiness.Readiness, never, NodeState | Self> {
  const getNode = Ref.get(yield* NodeState)
  const settled = yield* changesOf(yield* Self).pipe(
    Stream.mapEffect(() => getNode),
    Stream.changesWith((before, after) => progressOf(before) === progressOf(after)),
    Stream.map((node) => readiness(node)),
    Stream.switchMap((found) =>
      Readiness.isReady(found)
        ? Stream.succeed(found)
        : Stream.fromEffect(
            Effect.andThen(RunningTime.sleep(timeouts[found.state] ?? Infinity), Effect.map(getNode, readiness))
          )
    ),
    Stream.runHead
  )
  yield* (yield* Journal.Journal).synced
  return Option.getOrElse(settled, () => Readiness.shuttingDown)
})
