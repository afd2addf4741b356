/**
 * The node's loop. It reads a Stream of lines from the node's transport, and handles each chunk of lines with one
 * node step and one write.
 *
 * The internal module `Stepper` updates the `Ref` with the node's state, and `Dispatcher` applies each step's effects.
 * Handlers run concurrently with the loop. When the input ends, the node waits for them, so that every request that was
 * read is answered.
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import type { Line } from "../../protocol/Lines.ts"
import { parseTimeout } from "../contract/CallTimeout.ts"
import * as Dispatcher from "./Dispatcher.ts"
import * as EffectCopies from "../diagnostics/EffectCopies.ts"
import { refuse } from "../diagnostics/InvalidSetup.ts"
import * as LogToStderr from "../diagnostics/LogToStderr.ts"
import * as Lifecycle from "./Lifecycle.ts"
import * as Journal from "../persistence/Journal.ts"
import { type Conflict, Registry } from "../contract/Registry.ts"
import * as Rpc from "./Rpc.ts"
import { Self } from "./Self.ts"
import * as Shutdown from "./Shutdown.ts"
import { type Identity, NodeState, type State } from "../step/State.ts"
import * as Step from "../step/Step.ts"
import * as Stepper from "./Stepper.ts"
import { type InputFailed, type OutputClosed, Transport } from "../transport/Transport.ts"
import * as Placement from "../contract/Placement.ts"

/**
 * The reply deadline: how long after reading a request a node may still answer it. Default: no deadline.
 *
 * Maelstrom's clients time out after 5 seconds. A later reply is addressed to a client that no longer exists, and
 * Maelstrom then stops reading that node's output. So the executable sets 4 seconds, which leaves time for the
 * request's transit. A node of your own has no deadline unless you set one, as in the example.
 *
 * At the deadline the sender gets error 0, which leaves open whether the request took effect, and the handler is
 * interrupted. With `Effect.uninterruptible`, a handler can finish work that must not stay half done, but its outputs
 * are still dropped. If a component answers a request in a later step, that reply too is dropped if it misses the
 * deadline.
 *
 * @example
 * ```ts
 * import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
 * import * as NodeStdio from "@effect/platform-node/NodeStdio"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import { Gossip, Node, StdioTransport } from "maelstrom-gossip"
 *
 * const inTime = Layer.succeed(Node.LatestReply, "4 seconds")
 *
 * Node.run(Layer.merge(Gossip.Gossip.layer, inTime)).pipe(
 *   Effect.tapCause(Effect.logFatal),
 *   Effect.provide(Layer.provide(StdioTransport.layer, NodeStdio.layer)),
 *   NodeRuntime.runMain({ disableErrorReporting: true })
 * )
 * ```
 *
 * @category references
 * @since 0.2.0
 */
export const LatestReply = Context.Reference<Duration.Input>("maelstrom-gossip/node/Node/LatestReply", {
  defaultValue: () => Duration.infinity
})

/** The only journal of the node, whether it was provided around the node or to its parts. */
const adoptJournal = Effect.fnUntraced(function* ({ aroundNode, ofLayers, ofNode }: Placement.Places) {
  const [outer, own] = [Context.get(aroundNode, Journal.Journal), Context.get(ofNode, Journal.Journal)]
  // A merged journal may wrap the journal that the parts see. And one layer in both places builds two journals.
  const mayBeSame = own !== outer || (yield* Lifecycle.Current)?.repeatsOuterLayer === true
  if (own !== Journal.none && mayBeSame) return own
  const seen = new Set([own, ...ofLayers.map(({ services }) => Context.get(services, Journal.Journal))])
  const [journal = own, ...others] = [...seen].filter((one) => one !== Journal.none)
  if (others.length === 0) return journal
  return yield* refuse(
    "this node has different Journals, but can use only one: provide one Journal around the node, and none to its " +
      "parts. To wrap that Journal, merge the wrapper beside the parts. A simulation with disks provides its own"
  )
})

/** The reply deadline that was provided to all parts, or else the node's. */
const adoptLatestReply = ({ aroundNode, ofLayers, ofNode }: Placement.Places): Effect.Effect<Duration.Input> => {
  const [inherited, own] = [Context.get(aroundNode, LatestReply), Context.get(ofNode, LatestReply)]
  const seen = ofLayers.map(({ services }) => Context.get(services, LatestReply))
  const deadlines = seen.map((one) => parseTimeout(one === inherited ? own : one, "LatestReply"))
  const [deadline = own, ...others] = Arr.dedupe(deadlines)
  return others.length === 0
    ? Effect.succeed(deadline)
    : refuse("the parts differ in LatestReply, but a node has only one deadline: provide it to all parts together")
}

/** Only the loop uses these services, so it must take them over if they were provided to the parts. */
const adopt = (places: Placement.Places): Effect.Effect<Placement.Services> =>
  Effect.zipWith(adoptJournal(places), adoptLatestReply(places), (journal, deadline) =>
    Context.make(Journal.Journal, journal).pipe(Context.add(LatestReply, deadline))
  )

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

  const onMembers = (identity: Identity) =>
    Effect.andThen(
      stepper.recover(identity.self),
      Effect.uninterruptible(dispatcher.dispatch({ _tag: "Members", identity }))
    )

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
  yield* stepper.untilFailure(Effect.andThen(serving, dispatcher.endOfInput))
}).pipe(Effect.scoped)

/**
 * The services that a node provides to its parts.
 *
 * @category models
 * @since 0.1.0
 */
export type Provided = Registry | NodeState | Self | Rpc.Rpc

/**
 * The layer of the {@link Provided} services, for a node that starts with the given state.
 *
 * @category layers
 * @since 0.1.0
 */
export const layerProvided = (state: Layer.Layer<NodeState>): Layer.Layer<Provided> =>
  Layer.mergeAll(Registry.layer, Placement.layer, state, Layer.provideMerge(Rpc.Rpc.layer, Self.layer))

/** A transport that wraps `StdioTransport` hides the services with which that layer redirects the log. */
const keepLogOffProtocol = <A, E, R>(node: Effect.Effect<A, E, R>): Effect.Effect<A, E, R | Transport> =>
  Transport.use(({ usesStdout }) => (usesStdout === true ? Effect.provide(node, LogToStderr.layer) : node))

const start = <A, E, R>(state: Layer.Layer<NodeState>, parts: Layer.Layer<A, E, R>) =>
  Effect.andThen(
    EffectCopies.checkRuntime,
    Lifecycle.provide(
      Effect.flatMap(Placement.settle(adopt), (services) => Effect.provideContext(loop, services)),
      Layer.provideMerge(parts, layerProvided(state))
    )
  ).pipe(keepLogOffProtocol)

/**
 * Runs a node until its input ends. `parts` is a layer of components and handlers. You provide a `Transport` and the
 * services that the parts need, except for those that the node provides itself ({@link Provided}), such as `Rpc`.
 *
 * It dies before it reads a line if the node could not do what the program says, for example because `Settings` are
 * provided where gossip cannot see them.
 *
 * @example
 * ```ts
 * import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
 * import * as NodeStdio from "@effect/platform-node/NodeStdio"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import { Gossip, Node, StdioTransport } from "maelstrom-gossip"
 *
 * // `runMain` would report a fatal error on standard output, which is for messages.
 * Node.run(Gossip.Gossip.layer).pipe(
 *   Effect.tapCause(Effect.logFatal),
 *   Effect.provide(Layer.provide(StdioTransport.layer, NodeStdio.layer)),
 *   NodeRuntime.runMain({ disableErrorReporting: true })
 * )
 * ```
 *
 * @category running
 * @since 0.1.0
 */
export const run = <A, E, R>(
  parts: Layer.Layer<A, E, R>
): Effect.Effect<void, E | Conflict | InputFailed | OutputClosed, Transport | Exclude<R, Provided>> =>
  start(NodeState.layer(), parts)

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
  start(Layer.succeed(NodeState, state), parts)
