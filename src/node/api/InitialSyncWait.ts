/**
 * Makes a program's reads wait for the initial sync of a replica. Until that sync is done, the node cannot tell what
 * does not exist from what it has not received yet.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Option from "effect/Option"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { State } from "../replication/State.ts"
import { ErrorCode } from "../protocol/Message.ts"
import { RequestError } from "../runtime/contract/RequestError.ts"
import * as Lifecycle from "../runtime/setup/Lifecycle.ts"
import { Waiting } from "../runtime/loop/Rpc.ts"
import { changesOf, running, Self } from "../runtime/loop/Self.ts"
import { NodeState, type State as Node } from "../runtime/step/State.ts"
import { Transport } from "../runtime/transport/Transport.ts"

/** The waits for one replica. `what` names the caller in errors. */
export interface InitialSyncWait {
  readonly isDone: () => boolean
  /** Runs an effect once the sync is done. */
  readonly after: <A, E>(what: string, effect: Effect.Effect<A, E>) => Effect.Effect<A, E>
  /** Runs a lookup. If it finds nothing during the sync, it runs again once the sync is done. */
  readonly unlessFound: <A>(what: string, lookup: Effect.Effect<A>, isFound: (result: A) => boolean) => Effect.Effect<A>
}

/**
 * Makes the waits for the replica whose state `replicaIn` finds.
 *
 * A handler that waits does not count as running. If the node stops first, the wait dies with a `RequestError`, so
 * that a handler answers with error 11.
 */
export const make = Effect.fnUntraced(function* (
  replicaIn: (node: Node) => State | undefined
): Effect.fn.Return<InitialSyncWait, never, NodeState | Scope.Scope | Self> {
  const self = yield* Self
  const ref = yield* NodeState
  const lifecycle = yield* Lifecycle.Current
  // Only a transport that reports members can start an initial sync, and it does so with its first report.
  const reportsMembers = Option.exists(yield* Effect.serviceOption(Transport), ({ members }) => members !== undefined)
  const isDone = (): boolean => {
    const node = Ref.getUnsafe(ref)
    if (node.identity === undefined) return !reportsMembers
    return node.initialSync?.isDone === true || replicaIn(node)?.initialSync.isDone !== false
  }
  // All waits share one fiber, so that a step does not wake each of them.
  const follower = yield* Stream.runDrain(Stream.takeUntil(changesOf(self), isDone)).pipe(
    Effect.raceFirst(lifecycle === undefined ? Effect.never : Deferred.await(lifecycle.stopping)),
    Effect.forkIn(yield* Effect.scope),
    Effect.cached
  )

  const wait = Effect.fnUntraced(function* (what: string) {
    yield* running(self, what)
    const fiber = yield* follower
    // Once the node is stopping, there is no wait, and so no permit to give up and to wait for.
    if (fiber.pollUnsafe() === undefined) yield* (yield* Waiting)(Fiber.await(fiber))
    if (isDone()) return
    const text = `${what} has no answer: this node is stopping before it has caught up with its cluster`
    return yield* Effect.die(new RequestError({ code: ErrorCode.temporarilyUnavailable, text }))
  })

  return {
    isDone,
    after: (what, effect) => Effect.suspend(() => (isDone() ? effect : Effect.andThen(wait(what), effect))),
    // The sync must have been done before the lookup, which may return an earlier state after waiting for the disk.
    unlessFound: (what, lookup, isFound) =>
      Effect.suspend(() =>
        isDone() ? lookup : Effect.filterOrElse(lookup, isFound, () => Effect.andThen(wait(what), lookup))
      )
  }
})
