/**
 * How long `join` waits: until the node has caught up, or is stuck.
 */
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import { mapIn, setIn } from "../../node/api/Replicas.ts"
import { logEnd } from "../../node/runtime/diagnostics/ConditionLog.ts"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import { changesOf, Self } from "../../node/runtime/loop/Self.ts"
import * as Journal from "../../node/runtime/persistence/Journal.ts"
import { type Availability, hasCaughtUp } from "../../node/runtime/cluster/Availability.ts"
import { availability, NodeState, type State } from "../../node/runtime/step/State.ts"
import { NatsError } from "../nats/NatsError.ts"

/**
 * `join` has given up, because the node could not copy its cluster's data.
 *
 * @category errors
 * @since 0.10.0
 */
export class NotCaughtUp extends NatsError {}

/** Catching up counts as stuck after this long without a pull response from a peer. */
const stallTimeoutMs = 30_000
/** A node whose journal has a complete copy of the data waits only this long for a connection to NATS. */
const offlineTimeoutMs = 300

/** After how many ms of running time in this state, without a pull response from a peer, a node counts as stuck. */
const timeoutMsOf = ({ assessed }: Availability, hasCopy: boolean): number => {
  if (assessed.state === "disconnected") return hasCopy ? offlineTimeoutMs : stallTimeoutMs
  if (assessed.state === "catching-up") return stallTimeoutMs
  return assessed.state === "out-of-memory" ? 0 : Infinity
}

/** Only pull responses count as progress. The replica also changes when keys expire or peers publish writes. */
const progressOf = (node: State): string => {
  const pages = [setIn(node), mapIn(node)].map((state) => state?.gossip.pull?.transfer.pages ?? 0)
  const { assessed, isInitialSyncDone } = availability(node)
  return [assessed.state, isInitialSyncDone, ...pages].join()
}

/**
 * Waits until the node has caught up or is stuck. A node that is stuck fails, unless its journal has finished the
 * initial sync: its data may then be stale, but it answers "not found" for no key that it has yet to copy.
 */
export const awaitData: Effect.Effect<void, NatsError, NodeState | Scope.Scope | Self> = Effect.gen(function* () {
  const getNode = Ref.get(yield* NodeState)
  const journal = yield* Journal.Journal
  const getAvailability = Effect.map(getNode, availability)
  const hasCopy = ({ isInitialSyncDone }: Availability): boolean => journal !== Journal.none && isInitialSyncDone
  const availabilities = changesOf(yield* Self).pipe(
    Stream.mapEffect(() => getNode),
    Stream.changesWith((before, after) => progressOf(before) === progressOf(after)),
    Stream.map((node) => availability(node))
  )
  const settled = yield* availabilities.pipe(
    Stream.switchMap((found) =>
      hasCaughtUp(found)
        ? Stream.succeed(found)
        : Stream.fromEffect(Effect.andThen(RunningTime.sleep(timeoutMsOf(found, hasCopy(found))), getAvailability))
    ),
    Stream.runHead
  )
  yield* journal.synced
  const found = settled._tag === "Some" ? settled.value : yield* getAvailability
  if (hasCaughtUp(found)) return
  const message = `this node has not caught up with its cluster (${found.assessed.reason})`
  if (!hasCopy(found)) return yield* new NotCaughtUp({ message })
  yield* Effect.logWarning(message)
  yield* Stream.filter(availabilities, hasCaughtUp).pipe(
    Stream.take(1),
    Stream.runForEach(() => logEnd("this node has caught up with its cluster")),
    Effect.forkScoped
  )
})
