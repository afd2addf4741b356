/**
 * Gives a part (a component or a handler) access to the running node that it belongs to.
 *
 * A node must send nothing but replies until it is **awake**. It wakes when it handles its first message other than
 * `init`, or when its transport first reports the members. A node that restarts from saved state, such as a journal
 * with at least one record, already wakes with its `init`, and so does a node that handles no type of message.
 *
 * When the node wakes, its loop completes the Deferred `awake`. The node starts only after its layers are built, so a
 * layer must wait for that in a forked fiber (`Effect.forkScoped`).
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as PubSub from "effect/PubSub"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { type Identity, NodeState } from "../step/State.ts"
import type { Input, LocalEvent } from "../step/Step.ts"
import type { Turn } from "../step/Turn.ts"
import { awaitEvent } from "../setup/Lifecycle.ts"

/**
 * What a part may do with the running node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Running {
  /**
   * Takes a node step on an input and starts applying its effects. Both happen even if the caller is interrupted.
   * `awaitApplied` waits until all messages of the step are sent.
   */
  readonly step: (input: Input) => Effect.Effect<{ readonly turn: Turn; readonly awaitApplied: Effect.Effect<void> }>
  /**
   * Hands a local event to the node, which may handle it in one node step together with other events. Waits until the
   * effects of that step are applied. Events are handled in the order of the calls, even if their callers are
   * interrupted.
   *
   * @since 0.4.0
   */
  readonly stepInBatch: (event: LocalEvent) => Effect.Effect<void>
  /**
   * The node's monotonic time in ms, on the same clock as `Env.now`.
   *
   * @since 0.3.0
   */
  readonly nowMs: () => number
}

/**
 * The running node.
 *
 * @category services
 * @since 0.1.0
 */
export class Self extends Context.Service<
  Self,
  {
    /** Completed once the node is awake. */
    readonly awake: Deferred.Deferred<Running>
    /** Signals that the state of some part has changed. Several changes may be coalesced into one signal. */
    readonly changed: PubSub.PubSub<void>
  }
>()("maelstrom-gossip/node/Self") {
  /** A node that is not awake yet. */
  static readonly layer = Layer.effect(
    Self,
    Effect.all({ awake: Deferred.make<Running>(), changed: PubSub.sliding<void>(1) })
  )
}

/**
 * Emits at once, after the journal has restored the parts' states, and after each node step that has changed the state
 * of a part. A slow reader gets one event for several node steps.
 *
 * @param self The service `Self` of the node.
 * @category accessors
 * @since 0.3.0
 */
export const changesOf = ({ changed }: Self["Service"]): Stream.Stream<void> =>
  Stream.unwrap(
    Effect.map(PubSub.subscribe(changed), (notices) => {
      let isFirst = true
      const pull = Effect.suspend(() => {
        if (!isFirst) return PubSub.takeAll(notices)
        isFirst = false
        return Effect.succeed(Arr.of<void>(undefined))
      })
      return Stream.fromPull(Effect.succeed(pull))
    })
  )

/**
 * Waits until the node is awake, and returns the running node. A node that receives no messages may never wake. So if
 * the wait takes more than a second, a warning is logged. In a layer that is being built, the wait is a defect.
 *
 * @param self The service `Self` of the node.
 * @param what Describes the caller in that warning.
 * @category accessors
 * @since 0.2.0
 */
export const running = ({ awake }: Self["Service"], what: string): Effect.Effect<Running> =>
  awaitEvent(awake, what, "the node wakes, with its first message other than init or its first list of members")

/**
 * The node's name and the cluster's members, for fibers outside the node's loop. Handlers and components get them as
 * arguments. Waits until the node is awake.
 *
 * @category accessors
 * @since 0.1.0
 */
export const identity: Effect.Effect<Identity, never, Self | NodeState> = Effect.gen(function* () {
  yield* running(yield* Self, "Self.identity")
  const state = yield* Effect.flatMap(NodeState, Ref.get)
  return yield* Effect.orDie(Effect.fromNullishOr(state.identity))
})
