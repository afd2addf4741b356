/**
 * Builds and releases the layers of a node. A node runs only between the two. So a layer that waits for the node while
 * it is being built would deadlock, and a finalizer's request would be lost. This module makes both a defect.
 */
import * as Cause from "effect/Cause"
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Scope from "effect/Scope"
import { logEnd } from "../diagnostics/ConditionLog.ts"
import { refuse } from "../diagnostics/InvalidSetup.ts"

/** The phase of one node. Mutable. */
export class Lifecycle {
  /** Completed once the node's state has all that its journal holds. */
  readonly replayed = Deferred.makeUnsafe<void>()
  /** Completed when the node's input has ended, or its graceful shutdown has begun. */
  readonly stopping = Deferred.makeUnsafe<void>()
  /** The fibers that are building a layer. A fiber that a layer has forked is not among them, and so may wait. */
  readonly builders = new Set<Fiber.Fiber<unknown, unknown>>()
  /** Whether a layer of the parts was also provided around the node. The node builds its own copy of such a layer. */
  repeatsOuterLayer = false
  hasStopped = false
  /** The latest caller that has needed the node after it had stopped. */
  lateCaller: string | undefined
}

/** The lifecycle of the current node. Undefined outside a node. */
export const Current = Context.Reference<Lifecycle | undefined>("maelstrom-gossip/node/Lifecycle", {
  defaultValue: () => undefined
})

/** Signals the shutdown, so that handlers that wait for the initial sync give up, and do not block the shutdown. */
export const beginStop: Effect.Effect<void> = Current.use((lifecycle) =>
  lifecycle === undefined ? Effect.void : Effect.asVoid(Deferred.succeed(lifecycle.stopping, undefined))
)

/** Makes the function that says whether the current node has begun to stop. */
export const makeIsStopping: Effect.Effect<() => boolean> = Current.useSync(
  (lifecycle) => () => lifecycle !== undefined && Deferred.isDoneUnsafe(lifecycle.stopping)
)

/** How long a caller waits for the node before a warning is logged. */
const warningDelay = "1 second"

/**
 * Waits for an event of the running node. `what` names the caller, and `event` completes the sentence "… waits until".
 * The event may never come, so a long wait logs a warning.
 */
export const awaitEvent = <A>(deferred: Deferred.Deferred<A>, what: string, event: string): Effect.Effect<A> =>
  Effect.withFiber((fiber) => {
    const lifecycle = fiber.getRef(Current)
    const result = Deferred.await(deferred)
    if (lifecycle?.hasStopped === true) lifecycle.lateCaller = what
    if (Deferred.isDoneUnsafe(deferred)) return result
    if (lifecycle?.hasStopped === true) return Effect.interrupt
    const text =
      `${what} waits until ${event}. A node starts only after its layers are built, so a layer must not wait for ` +
      "that while it is being built: use Effect.forkScoped"
    if (lifecycle?.builders.has(fiber) === true) return refuse(text)
    const logged = Effect.tap(Effect.andThen(Effect.logWarning(text), result), logEnd(`${what} has stopped waiting`))
    return Effect.timeoutOrElse(result, { duration: warningDelay, orElse: () => logged })
  })

/**
 * A new memo map that records the `builders` and `repeatsOuterLayer` of a lifecycle. Effect builds each `Layer.effect`
 * through the memo map. `outer` is the memo map of the layers around the node.
 */
const trackLayers = (lifecycle: Lifecycle, outer: Layer.MemoMap | undefined): Layer.MemoMap => {
  const { builders } = lifecycle
  const memoMap = Layer.makeMemoMapUnsafe()
  const getOrElseMemoize = memoMap.getOrElseMemoize.bind(memoMap)
  const tracked: Layer.MemoMap["getOrElseMemoize"] = (layer, scope, build) =>
    Effect.withFiber((fiber) => {
      lifecycle.repeatsOuterLayer ||= outer?.get(layer, scope) !== undefined
      const built = getOrElseMemoize(layer, scope, build)
      if (builders.has(fiber)) return built
      builders.add(fiber)
      return Effect.ensuring(
        built,
        Effect.sync(() => builders.delete(fiber))
      )
    })
  return Object.assign(memoMap, { getOrElseMemoize: tracked })
}

/** A request to a stopped node interrupts its caller. That ends a background fiber, but cuts a finalizer short. */
const reportLateCaller = ({ lateCaller }: Lifecycle, cause: Cause.Cause<never>): Effect.Effect<never> =>
  lateCaller === undefined || !Cause.hasInterruptsOnly(cause)
    ? Effect.failCause(cause)
    : refuse(
        `${lateCaller} needs a running node, but a layer's finalizer runs after the node has stopped. ` +
          "Do such work in the last step of a component, at `Ended`"
      )

/** Like `Effect.provide(loop, layers, { local: true })`, but keeps the node's {@link Lifecycle}. */
export const provide = <E, R, ROut, E2, RIn>(
  loop: Effect.Effect<void, E, R>,
  layers: Layer.Layer<ROut, E2, RIn>
): Effect.Effect<void, E | E2, RIn | Exclude<R, ROut>> =>
  Effect.contextWith((aroundNode: Context.Context<never>) => {
    const lifecycle = new Lifecycle()
    const memoMap = trackLayers(lifecycle, Context.getOrUndefined(aroundNode, Layer.CurrentMemoMap))
    return Effect.acquireUseRelease(
      Scope.make(),
      (scope) =>
        Effect.flatMap(Layer.buildWithMemoMap(layers, memoMap, scope), (services) =>
          Effect.provideContext(loop, services)
        ),
      (scope, exit) => {
        lifecycle.hasStopped = true
        return Effect.catchCause(Scope.close(scope, exit), (cause) => reportLateCaller(lifecycle, cause))
      }
    ).pipe(Effect.provideService(Current, lifecycle))
  })
