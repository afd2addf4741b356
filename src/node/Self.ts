/**
 * The running node as its own parts reach it, other than by messages from outside.
 *
 * A node is awake once it has handled its first message other than `init`. One that starts again from what it has kept wakes with its
 * `init`. Before that it must send nothing. `awake` is a
 * `Deferred` that the node's loop completes then. A layer that awaits it while it is built waits for ever, because the node
 * starts only when its layers are built. Such work belongs in a fiber of its own (`Effect.forkScoped`).
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as PubSub from "effect/PubSub"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { type Identity, NodeState } from "./State.ts"
import type { Input } from "./Step.ts"
import type { Turn } from "./Turn.ts"

/**
 * What a part may do with the running node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Running {
  /**
   * Steps on an input and begins to carry out what the step leaves. Both happen even if the caller is interrupted
   * meanwhile. `carriedOut` waits until everything is sent.
   */
  readonly step: (input: Input) => Effect.Effect<{ readonly turn: Turn; readonly carriedOut: Effect.Effect<void> }>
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
    /**
     * Says that the state of a part has changed, but not how. Several changes may come as one message.
     */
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
    Effect.map(PubSub.subscribe(changed), (notices) =>
      Stream.concat(Stream.succeed(undefined), Stream.fromSubscription(notices))
    )
  )

/** How long somebody waits for the node to wake before the log says so. */
const wakeWarningDelay = "1 second"

/**
 * The running node, once it is awake. If `what` has to wait for longer than a second, the log says so: a node that nobody writes to
 * never wakes.
 *
 * @category accessors
 * @since 0.2.0
 */
export const running = ({ awake }: Self["Service"], what: string): Effect.Effect<Running> => {
  const node = Deferred.await(awake)
  if (Deferred.isDoneUnsafe(awake)) return node
  const warning = Effect.logWarning(
    `${what} waits for the node to wake. A node wakes with its first message other than init, or when its transport says who the ` +
      "nodes are. A layer that waits for that while it is built waits for ever."
  )
  return Effect.timeoutOrElse(node, { duration: wakeWarningDelay, orElse: () => Effect.andThen(warning, node) })
}

/**
 * Who the node is and who all nodes are, for work beside the node's loop. Handlers and steps get the same as arguments.
 * This waits until the node is awake.
 *
 * @category accessors
 * @since 0.1.0
 */
export const identity: Effect.Effect<Identity, never, Self | NodeState> = Effect.gen(function* () {
  yield* running(yield* Self, "Self.identity")
  const state = yield* Effect.flatMap(NodeState, Ref.get)
  return yield* Effect.orDie(Effect.fromNullishOr(state.identity))
})
