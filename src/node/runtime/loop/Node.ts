/**
 * The node's loop. It reads a Stream of lines from the node's transport, and handles each chunk of lines with one
 * node step and one write.
 *
 * The internal module `Stepper` updates the `Ref` with the node's state, and `Applier` applies each step's effects.
 * Handlers run concurrently with the loop. When the input ends, the node waits for them, so that every request that was
 * read is answered.
 *
 * @module
 * @since 0.1.0
 */
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import type { Line } from "../../protocol/Lines.ts"
import { parseTimeout } from "../contract/CallTimeout.ts"
import { LatestReply } from "../contract/LatestReply.ts"
import { type Conflict, Registry } from "../contract/Registry.ts"
import * as Journal from "../persistence/Journal.ts"
import * as Placement from "../setup/Placement.ts"
import * as Setup from "../setup/Setup.ts"
import { type Identity, NodeState, type State } from "../step/State.ts"
import * as Step from "../step/Step.ts"
import { type InputFailed, type OutputClosed, Transport } from "../transport/Transport.ts"
import * as Dispatcher from "./Dispatcher.ts"
import * as EndOfInput from "./EndOfInput.ts"
import * as Rpc from "./Rpc.ts"
import { Self } from "./Self.ts"
import * as Shutdown from "./Shutdown.ts"
import * as Stepper from "./Stepper.ts"

export { LatestReply }

const loop = Effect.gen(function* () {
  const parts = yield* Effect.flatMap(Registry, ({ resolved }) => resolved)
  const state = yield* NodeState
  const { awake } = yield* Self
  const { closed, farewell, incoming, members } = yield* Transport
  const hasJournal = (yield* Journal.Journal) !== Journal.none
  const latestReply = parseTimeout(yield* LatestReply, "LatestReply")
  const stepper = yield* Stepper.make(parts, Duration.toMillis(latestReply))
  const dispatcher = yield* Dispatcher.make(parts, stepper, latestReply)

  const onLines = (lines: ReadonlyArray<Line>) => dispatcher.dispatch({ _tag: "Lines", lines })

  /** The journal is opened by node name, so it is replayed just before the step that handles `init`. */
  const recoverThenOnLines = Effect.fnUntraced(function* (lines: ReadonlyArray<Line>) {
    const name = (yield* Ref.get(state)).identity === undefined ? Step.findInit(lines, parts) : undefined
    if (name !== undefined) yield* stepper.recover(name)
    yield* onLines(lines)
  })

  const onMembers = Effect.fnUntraced(function* (identity: Identity) {
    yield* stepper.recover(identity.self)
    yield* Effect.uninterruptible(dispatcher.dispatch({ _tag: "Members", identity }))
  })

  const lines = Stream.runForEachArray(incoming, hasJournal ? recoverThenOnLines : onLines)
  const inputs =
    members === undefined
      ? lines
      : Effect.raceFirst(
          Effect.andThen(Stream.runForEach(members, onMembers), Effect.never),
          Effect.andThen(Deferred.await(awake), lines)
        )
  // One race for the whole input, because `Stream.interruptWhen` would pass every chunk between fibers.
  const reading = closed === undefined ? inputs : Effect.raceFirst(inputs, closed)
  const serving = farewell === undefined ? reading : Shutdown.gracefully(reading, stepper, dispatcher, farewell)
  yield* stepper.untilFailure(Effect.andThen(serving, EndOfInput.finish(dispatcher)))
}).pipe(Effect.scoped)

/**
 * The services that a node provides to its parts.
 *
 * @category models
 * @since 0.1.0
 */
export type Provided = Registry | NodeState | Self | Rpc.Rpc

/**
 * The type of a node's `parts`: any layer that needs only what the node provides. `E` is the error with which the layer
 * may fail, and `R` has the further services that it needs.
 *
 * @category models
 * @since 0.11.0
 */
export type Parts<E = never, R = never> = Layer.Layer<never, E, Provided | R>

/**
 * The layer of the {@link Provided} services, for a node that starts with the given state.
 *
 * @category layers
 * @since 0.1.0
 */
export const layerProvided = (state: Layer.Layer<NodeState>): Layer.Layer<Provided> =>
  Layer.mergeAll(Registry.layer, Placement.layer, state, Layer.provideMerge(Rpc.Rpc.layer, Self.layer))

/**
 * Runs a node until its input ends. `parts` is a layer of components and handlers. You provide a `Transport` and the
 * services that the parts need, except for those that the node provides itself ({@link Provided}), such as `Rpc`.
 *
 * It dies before it reads a line if the node could not do what the program says, for example because `Settings` are
 * provided where gossip cannot see them.
 *
 * @example
 * ```ts
 * import { Gossip, Node, StdioRuntime } from "maelstrom-gossip"
 *
 * StdioRuntime.runMain(Node.run(Gossip.Gossip.layer))
 * ```
 *
 * @category running
 * @since 0.1.0
 */
export const run = <A, E, R>(
  parts: Layer.Layer<A, E, R>
): Effect.Effect<void, E | Conflict | InputFailed | OutputClosed, Transport | Exclude<R, Provided>> =>
  Setup.run(Layer.provideMerge(parts, layerProvided(NodeState.layer())), loop)

/**
 * Runs a node as {@link run} does, but keeps its state in the given `Ref`. The node starts with the state that is in
 * the `Ref`, and its last state remains there after the node has ended.
 *
 * @category running
 * @since 0.1.0
 */
export const runIn = <A, E, R>(
  state: Ref.Ref<State>,
  parts: Layer.Layer<A, E, R>
): Effect.Effect<void, E | Conflict | InputFailed | OutputClosed, Transport | Exclude<R, Provided>> =>
  Setup.run(Layer.provideMerge(parts, layerProvided(Layer.succeed(NodeState, state))), loop)
