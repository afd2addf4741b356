/**
 * A part's handle on its own running node.
 *
 * A node is awake once it has handled its first message other than `init`; a node that restarts from saved state wakes
 * with its `init`. Before that it must send nothing. The node's loop then completes the `awake` Deferred. A layer that
 * awaits it while being built deadlocks, because the node starts only after its layers are built. Fork such work
 * instead (`Effect.forkScoped`).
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

/**
 * What a part may do with the running node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Running {
  /**
   * Takes a step on an input and starts applying its effects. Both happen even if the caller is interrupted.
   * `carriedOut` waits until all its messages are sent.
   */
  readonly step: (input: Input) => Effect.Effect<{ readonly turn: Turn; readonly carriedOut: Effect.Effect<void> }>
  /**
   * Has a local event handled, perhaps in one step with others, and waits until that step's effects are applied. Events are handled in the
   * order of the calls, even if their callers are interrupted.
   *
   * @since 0.4.0
   */
  readonly stepInBatch?: (event: LocalEvent) => Effect.Effect<void>
  /**
   * The node's monotonic time, as `Env.now` has it.
   *
   * @since 0.3.0
   */
  readonly nowMs?: () => number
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
 * Emits at once, and then after each step that has changed the state of a part. A slow reader gets one event for several steps.
 *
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

/** How long a caller waits for the node to wake before a warning is logged. */
const wakeWarningDelay = "1 second"

/**
 * Waits until the node is awake and returns it. After a second it logs a warning that names the caller, `what`: a node
 * that receives no messages never wakes.
 *
 * @category accessors
 * @since 0.2.0
 */
export const running = ({ awake }: Self["Service"], what: string): Effect.Effect<Running> => {
  const node = Deferred.await(awake)
  if (Deferred.isDoneUnsafe(awake)) return node
  const warning = Effect.logWarning(
    `${what} waits for the node to wake. A node wakes with its first message other than init, or when its transport reports the ` +
      "members. A layer that waits for this while it is being built deadlocks: use Effect.forkScoped."
  )
  return Effect.timeoutOrElse(node, { duration: wakeWarningDelay, orElse: () => Effect.andThen(warning, node) })
}

/**
 * The node's name and the cluster's members, for fibers outside the node's loop. Handlers and steps get them as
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
