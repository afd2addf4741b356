/**
 * A component: a part of a node with its own messages, its own state, and one pure step.
 *
 * The step is its whole behaviour: (state, input, env) → (state, outputs). Its inputs are messages, ticks and the end
 * of the node's input. It does no I/O, reads no clock, takes its randomness from `env.random`, and has no observable
 * side effects: the same state, input, time and seed give the same result. A step that throws is a defect: the sender
 * of the message gets error 13, the state is unchanged, and the stack is logged.
 *
 * @module
 * @since 0.1.0
 */
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import { memoize } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Compiled from "../../protocol/Compiled.ts"
import type { Bodies, NodeId, Tagged, WireBody } from "../../protocol/Message.ts"
import { encoder, type RawBody, type Received } from "../../protocol/Wire.ts"
import { SharesSteps } from "../loop/Batcher.ts"
import { OnRegister } from "../step/Observer.ts"
import * as CallError from "../contract/CallError.ts"
import * as EffectCopies from "../setup/EffectCopies.ts"
import { Journal, none } from "../persistence/Journal.ts"
import { parseTimeout } from "../contract/CallTimeout.ts"
import * as Lifecycle from "../setup/Lifecycle.ts"
import * as PersistenceCheck from "../setup/PersistenceCheck.ts"
import type { Health } from "../cluster/Link.ts"
import * as Output from "../contract/Output.ts"
import * as OutputCheck from "./OutputCheck.ts"
import {
  type Calling,
  type Ended,
  type Env,
  type Part,
  type Persistence,
  Registry,
  type Stepped,
  type Tick
} from "../contract/Registry.ts"
import * as Rpc from "../loop/Rpc.ts"
import { changesOf, running, Self } from "../loop/Self.ts"
import * as Placement from "../setup/Placement.ts"
import * as Slices from "../contract/Slices.ts"
import type { LocalEvent } from "../step/Step.ts"
import { NodeState, update } from "../step/State.ts"

export type { Received } from "../../protocol/Wire.ts"
export type { JournalRecord } from "../persistence/Journal.ts"
export type { Ended, Env, Persistence, Tick } from "../contract/Registry.ts"

/**
 * The result of a call that the component made: a reply or a failure. Calls that are pending when the node crashes are
 * lost and never return.
 *
 * A reply does not keep its order among the callee's messages. If the reply and a later message arrive together, the
 * component gets that message first.
 *
 * When its input ends, a node waits for all pending calls before `Ended`. Meanwhile its timer runs and pauses in turn,
 * so a `Tick` may come late, or not at all if the last call returns first. A component that retries forever keeps the
 * node from ending.
 *
 * In a graceful shutdown, no `Tick` comes during that wait. If the calls outlast the grace period, no component gets
 * `Ended`. So limit retries at `Returned`: count the attempts, or compare `env.now` with a deadline.
 *
 * @category models
 * @since 0.1.0
 */
export interface Returned<Body, Reply> {
  readonly _tag: "Returned"
  /** The node or service that was called. */
  readonly to: NodeId
  /** The request that was sent. */
  readonly request: Body
  readonly result: Result.Result<Reply, CallError.CallError>
}

/** `T` for a component that makes calls; `never` for others. */
type IfMakesCalls<Reply, T> = [Reply] extends [never] ? never : T

/**
 * The input of a component's step. `Request` is the union of the messages that the component handles. Only a component
 * that makes calls needs the other two type arguments: `Body`, the union of the bodies that it sends, and `Reply`, the
 * union of the replies to its calls.
 *
 * @category models
 * @since 0.1.0
 */
export type Input<Request, Body = never, Reply = never> =
  | Received<Request>
  | Tick
  | Ended
  | IfMakesCalls<Reply, Returned<Body, Reply>>

/**
 * The result of a step: the next state, and what is to be sent. Only a component that makes calls needs the type
 * argument `Reply`, the union of the replies to its calls.
 *
 * @category models
 * @since 0.1.0
 */
export type Step<State, Body, Reply = never> = readonly [
  state: State,
  outputs: ReadonlyArray<Output.Output<Body> | IfMakesCalls<Reply, Output.Call<Body>>>
]

/**
 * The type of a callback from which the compiler does not infer `State`. It infers `State` only from `initial` and
 * `step`, in whatever order the fields are written.
 *
 * The callback is typed as a method, whose parameters are compared bivariantly. That is needed because the compiler may
 * have seen only `initial` when it checks the callback. For example, `initial` may be a `Map<any, any>`, while `step`
 * has a `ReadonlyMap<string, number>`.
 */
type Callback<Args extends ReadonlyArray<unknown>, Result> = NoInfer<{ of(...args: Args): Result }["of"]>

/**
 * A component. `Request`, `Body` and `Reply` are unions of messages tagged by `type`: what it handles, what it sends,
 * and what others reply to its calls. `Local` is the union of further requests that only `tell` and `ask` of
 * {@link register} can make. They have no schema in `requests`, so no client or peer can send them.
 *
 * @category models
 * @since 0.1.0
 */
export interface Component<
  State,
  Request extends Tagged,
  Body extends Tagged,
  Reply extends Tagged = never,
  Local extends Tagged = never
> {
  /** Names the component's slice of the node's state; unique among the components of a node. */
  readonly name: string
  /** The messages that it handles: `Message.union(…)`. */
  readonly requests: Bodies<Request>
  /**
   * The types among `requests` that another component may handle too. Both components then get each such message, but
   * only the other component's reply is sent. Default: none.
   *
   * The node refuses to start unless the other part is a component, and uses the same schema object for the type.
   *
   * @since 0.4.0
   */
  readonly shares?: ReadonlyArray<string>
  /**
   * Whether a part with `override` takes the types in `shares` away from this component, as it takes `configure` from
   * the map. Default: false, so this component shares them with that part.
   *
   * @since 0.9.0
   */
  readonly isOverridable?: boolean
  /**
   * Like `shares`, but the other part may be a handler, and may have a schema of its own. This component then gets each
   * message that fits both schemas. A part with `override` takes the type away. For example, the map
   * observes `topology`. Default: none.
   *
   * @since 0.10.0
   */
  readonly observes?: ReadonlyArray<string>
  /** The bodies of all its replies, messages and calls: `Message.union(…)`. */
  readonly sends: Bodies<Body>
  /** The replies to its calls, without error replies: `Message.union(…)`. Default: it makes no calls. */
  readonly returns?: Bodies<Reply>
  /**
   * The state that it starts with. All nodes of a test or a simulation share this value, so to mutate it is a defect.
   */
  readonly initial: State
  readonly step: (
    state: State,
    // `Body` and `Reply` are inferred from the schemas. An `Input` annotation that omits them must not narrow them to
    // `never`.
    input: Input<Request | NoInfer<Local>, NoInfer<Body>, NoInfer<Reply>>,
    env: Env
  ) => Step<State, Body, NoInfer<Reply>>
  /**
   * Returns the time of the component's next `Tick`, in ms of `env.now`, or undefined if it needs no tick until its
   * state changes. After a tick it must return a time that is later than that tick. Default: no ticks.
   *
   * `awake` is the time at which the node woke; there are no ticks before that. A node wakes when it handles its first
   * message other than `init`, or its first membership update. A restarted process wakes with the `init` itself only if
   * its journal has a record. In a `TestCluster` or a simulation, it also does if a component has `persistence` or
   * `recover`.
   */
  readonly due?: Callback<[state: State, awake: number], number | undefined>
  /**
   * Returns the state that survives a simulated crash. A real process never calls it: a real crash loses all state
   * that is not in the journal. Default: the component restarts from `initial`. In a simulation with disks, the journal
   * then restores what `persistence` stores.
   *
   * Where nodes have no disks, as in a `TestCluster`, `recover` decides about the whole state, its persistent part
   * included. There, a component with `persistence` keeps its whole state by default.
   */
  readonly recover?: Callback<[state: State], State>
  /**
   * Handles a membership update from the transport; the members are in `env.nodes`. Never called on a node that learns
   * its members from `init`. Default: nothing.
   */
  readonly members?: Callback<[state: State, env: Env], Step<State, NoInfer<Body>, NoInfer<Reply>>>
  /**
   * Handles the start of a graceful shutdown. `isDurable` says whether the node has a journal. Default: nothing.
   *
   * If the transport reports a `link`, as the NATS transport does, the node keeps reading while `health` reports that
   * the component is draining. Without a `link`, the node does not wait.
   *
   * The transport's `farewell` limits that wait only on a node with a journal. So the component needs a time limit of
   * its own. Otherwise a peer that is down keeps a node without a journal from ending.
   *
   * @since 0.3.0
   */
  readonly drain?: Callback<[state: State, env: Env, isDurable: boolean], Step<State, NoInfer<Body>, NoInfer<Reply>>>
  /**
   * Reports whether the component is up to date, and what a shutdown would lose. If the transport reports a `link`, as
   * the NATS transport does, the node calls this function after each node step, which may cover many messages.
   * Default: up to date, with nothing to lose.
   *
   * @since 0.3.0
   */
  readonly health?: Callback<[state: State], Health>
  /**
   * Persistence: which part of its state is journaled, if the node has a disk, and how it is restored. Default: nothing
   * is persisted.
   *
   * @since 0.4.0
   */
  readonly persistence?: NoInfer<Persistence<State>>
  /**
   * Returns the invariants that were violated between two states, one sentence each. The simulator calls it once for
   * all messages that arrive together, so `before` and `after` may be many component steps apart, or none. Check
   * rules such as "the count never falls", and not "a step adds at most 1". Neither a node in production nor a
   * `TestCluster` calls it.
   */
  readonly violations?: Callback<[before: State, after: State], ReadonlyArray<string>>
  /**
   * Returns the invariants of the whole cluster that are violated, one sentence each, such as "n1 and n2 both lead term
   * 3". `states` has this component's state at each running node: a paused node is present, and a crashed node is
   * absent until its first step after the restart. A state may not be on disk yet, so a crash can still undo it.
   *
   * The simulator calls it when one of the states has changed, and at a node's first step. A sentence is a defect when
   * it appears, and not again while it holds. Neither a node in production nor a `TestCluster` calls it.
   *
   * @since 0.11.0
   */
  readonly clusterViolations?: Callback<[states: ReadonlyMap<NodeId, State>], ReadonlyArray<string>>
  /**
   * Describes a state in one line, such as "leader of term 3". A line is cut to 200 characters. A defect shows the
   * lines of up to 12 nodes, and the HTML report shows each node's line at any time. The simulator calls it when the
   * state has changed. Neither a node in production nor a `TestCluster` calls it.
   *
   * @since 0.11.0
   */
  readonly describe?: Callback<[state: State], string>
}

/** A part that also handles requests from its own process. */
interface StepPart extends Part {
  /** Like `receive`, but the reply is not sent, so a field such as a Set is not converted to JSON. */
  receiveLocal(slices: Slices.Slices, received: Received<Tagged>, env: Env): Stepped
}

/** Lifts a component's persistence functions from its own state to the slices of the whole node. */
const liftPersistence = <State>(
  persistence: Persistence<State>,
  slot: Slices.Slot<State>
): Persistence<Slices.Slices> => {
  // The functions may be methods that use `this`.
  const beginReplay = persistence.beginReplay?.bind(persistence)
  const snapshot = persistence.snapshot?.bind(persistence)
  const liveBytes = persistence.liveBytes?.bind(persistence)
  return {
    perStep: persistence.perStep,
    added: (slicesBefore, slicesAfter) => {
      const before = Slices.get(slicesBefore, slot)
      const after = Slices.get(slicesAfter, slot)
      return Object.is(before, after) ? [] : persistence.added(before, after)
    },
    restore: (slices, record) => Slices.set(slices, slot, persistence.restore(Slices.get(slices, slot), record)),
    without: (slices) => Slices.set(slices, slot, persistence.without(Slices.get(slices, slot))),
    ...(beginReplay && {
      beginReplay: (first) => {
        const builder = beginReplay(Slices.get(first, slot))
        return {
          add: (record) => builder.add(record),
          prepare: () => builder.prepare?.() ?? [],
          finish: (slices) => Slices.set(slices, slot, builder.finish(Slices.get(slices, slot)))
        }
      }
    }),
    ...(snapshot === undefined ? {} : { snapshot: (slices) => snapshot(Slices.get(slices, slot)) }),
    ...(liveBytes === undefined ? {} : { liveBytes: (slices) => liveBytes(Slices.get(slices, slot)) })
  }
}

const toPart = <State, Request extends Tagged, Body extends Tagged, Reply extends Tagged>(
  component: Component<State, Request, Body, Reply>,
  slot: Slices.Slot<State>,
  override: boolean,
  callTimeout: () => Duration.Input,
  providedRandom: Random.Random | undefined
): StepPart => {
  const { drain, due, health, members, name, requests, returns, sends, step, violations } = component
  const { clusterViolations, describe, persistence } = component
  const encodeBody = encoder<Body>(sends.cases)
  const encodeOutput = Output.encoder(encodeBody)
  const encodeLocalReply = Output.encoder<Body>((body) =>
    Compiled.encodeLocal(Compiled.schemaOf(sends.cases, body))(body)
  )
  const encodeAll = (outputs: Step<State, Body, Reply>[1], encodeReply: typeof encodeOutput) => {
    // An encoder caches its last body, which keeps that body in memory, and a message to a peer may take many
    // megabytes. So each step gets a new encoder for its `Send` outputs, which is garbage once the step is over.
    let encodeSend: typeof encodeOutput | undefined
    return outputs.map((output: Output.Output<Body> | Output.Call<Body>) => {
      if (output._tag === "Call") return toCalling(output)
      if (output._tag === "Reply" && output.received === undefined) return encodeReply(output)
      if (output._tag !== "Send") return encodeOutput(output)
      return (encodeSend ??= Output.encoder(encoder<Body>(sends.cases)))(output)
    })
  }
  /**
   * Runs a transition on this component's slice, with this component's `Random`. `event` names the transition's input,
   * and `encodeReply` encodes the reply to that input.
   */
  const lift = (
    slices: Slices.Slices,
    env: Env,
    event: string,
    transition: (state: State, env: Env) => Step<State, Body, Reply>,
    encodeReply = encodeOutput
  ): Stepped => {
    const before = Slices.get(slices, component)
    const [after, outputs] = transition(before, providedRandom === undefined ? env : { ...env, random: providedRandom })
    OutputCheck.assertList(outputs)
    // At `Ended` only the reply is dropped. A defect would also drop the last messages, and no later step can send
    // them.
    if (event !== "Received" && event !== "Ended") OutputCheck.assertAddressed(outputs, event)
    const next = after === before ? slices : Slices.set(slices, slot, after)
    return { _tag: "Stepped", slices: next, outputs: encodeAll(outputs, encodeReply) }
  }
  const run = (slices: Slices.Slices, input: Input<Request, Body, Reply>, env: Env): Stepped =>
    lift(slices, env, input._tag, (state, ownEnv) => step(state, input, ownEnv))
  const receive: (slices: Slices.Slices, received: Received<Request>, env: Env) => Stepped = run
  // If `returns` is declared, the component makes calls, and `Returned` is one of its inputs.
  const isInput = (input: Returned<Body, Reply> | Input<Request, Body, Reply>): input is Input<Request, Body, Reply> =>
    input._tag !== "Returned" || returns !== undefined
  const toCalling = ({ body, timeout = callTimeout(), to }: Output.Call<Body>): Calling => {
    if (returns === undefined)
      throw new Error(`${name} calls ${to}, but does not declare its replies: add \`returns\` to the component`)
    // Memoized, because the node decodes a reply before it hands that reply to `step`.
    const decode = memoize((raw: RawBody) => CallError.decode({ dest: to, request: body.type }, returns, raw))
    return {
      _tag: "Call",
      name,
      to,
      body: encodeBody(body),
      timeout: parseTimeout(timeout),
      decode,
      step: (slices, raw, env) => {
        const result = Result.flatMap(raw, decode)
        const input: Returned<Body, Reply> = { _tag: "Returned", to, request: body, result }
        return isInput(input) ? run(slices, input, env) : { _tag: "Stepped", slices, outputs: [] }
      }
    }
  }
  return {
    name,
    requests: requests.cases,
    override,
    shares: component.shares ?? [],
    isOverridable: component.isOverridable ?? false,
    observes: component.observes ?? [],
    receive,
    receiveLocal: (slices, received: Received<Request>, env) =>
      lift(slices, env, received._tag, (state, ownEnv) => step(state, received, ownEnv), encodeLocalReply),
    hooks: {
      due: (slices, awake) => due?.(Slices.get(slices, component), awake),
      step: run,
      ...(members && { members: (slices, env) => lift(slices, env, "members", members) }),
      ...(drain && {
        drain: (slices, env, isDurable) =>
          lift(slices, env, "drain", (state, ownEnv) => drain(state, ownEnv, isDurable))
      }),
      ...(health && { health: (slices) => health(Slices.get(slices, component)) })
    },
    ...(persistence === undefined ? {} : { persistence: liftPersistence(persistence, slot) }),
    violations: (before, after) =>
      violations === undefined ? [] : violations(Slices.get(before, component), Slices.get(after, component)),
    ...((describe ?? clusterViolations) && {
      inspection: {
        stateIn: (slices) => Slices.get(slices, component),
        ...(describe && { describe }),
        ...(clusterViolations && { clusterViolations })
      }
    })
  }
}

/** The body of a step's reply to its own input. */
const replyIn = ({ outputs }: Stepped): WireBody | undefined => {
  for (const output of outputs) {
    if (output._tag === "Reply" && output.received === undefined) return output.body
  }
  return undefined
}

/**
 * Adds a component to a node. With `override`, it replaces the components and handlers that otherwise handle its
 * messages.
 *
 * If you provide a `Random` to this layer, it becomes the component's `env.random`. Otherwise the component uses the
 * node's `Random`.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Component, Message, Output, TestCluster } from "maelstrom-gossip"
 * import * as Schema from "effect/Schema"
 *
 * const Requests = Message.union(Message.body("generate", {}))
 * const Sent = Message.union(Message.body("generate_ok", { id: Schema.String }))
 * const { reply } = Output.of<typeof Sent.Type>()
 *
 * // The state is the number of ids that this node has made.
 * const UniqueIds = Component.layer({
 *   name: "unique-ids",
 *   requests: Requests,
 *   sends: Sent,
 *   initial: 0,
 *   step: (count, input, { self }) =>
 *     input._tag === "Received"
 *       ? [count + 1, [reply({ type: "generate_ok", id: `${self}-${count}` })]]
 *       : [count, []]
 * })
 *
 * const program = Effect.gen(function* () {
 *   const { ask } = yield* TestCluster.TestCluster
 *   const first = yield* ask("n0", { type: "generate" })
 *   const second = yield* ask("n0", { type: "generate" })
 *   assert.deepEqual([first["id"], second["id"]], ["n0-0", "n0-1"])
 * })
 *
 * await Effect.runPromise(Effect.provide(program, TestCluster.TestCluster.layer(UniqueIds, { nodes: 1, seed: 1 })))
 * ```
 *
 * @category layers
 * @since 0.1.0
 */
export const layer = <State, Request extends Tagged, Body extends Tagged, Reply extends Tagged = never>(
  component: Component<State, Request, Body, Reply>,
  options: { readonly override?: boolean } = {}
): Layer.Layer<never, never, NodeState | Registry | Self> => Layer.effectDiscard(register(component, options))

/**
 * Adds a component to a node as {@link layer} does, and returns a handle through which other code in the same layer can
 * use the component:
 *
 * - `state`: the component's current state, once its persistent part is replayed from the journal and synced to disk.
 * - `changes`: a stream of its state: the current state, and then the new state after each change, including the
 *   replay of the journal. It skips the states between messages that arrive together, and a slow reader gets only the
 *   latest state.
 * - `tell`: dispatches a local request to the component. The request is not validated against its schema and gets no
 *   reply. `tell` waits until the node is awake, and completes when the step's messages are sent. If the step throws,
 *   `tell` dies and the state is unchanged.
 * - `ask`: like `tell`, but returns the encoded body of the step's reply, if there is one. The body is not converted
 *   to its JSON form, so a Set stays a Set. Only a plain `reply(body)` counts: `ask` does not return a
 *   `reply(body, received)`, even if `received` is this request.
 *
 * @category layers
 * @since 0.1.0
 */
export const register = Effect.fnUntraced(function* <
  State,
  Request extends Tagged,
  Body extends Tagged,
  Reply extends Tagged = never,
  Local extends Tagged = never
>(
  component: Component<State, Request, Body, Reply, Local>,
  { override = false }: { readonly override?: boolean } = {}
) {
  const ref = yield* NodeState
  const self = yield* Self
  const journal = yield* Placement.bindLate(Journal)
  const { initial, name, persistence, recover, requests, returns, sends } = component
  yield* EffectCopies.check([requests, sends, returns])
  const isJournaled = (): boolean => persistence !== undefined && journal() !== none
  let wasReadWithoutJournal = false
  // Whether the node has a journal is certain only when all its layers are built.
  yield* Placement.declare(
    `component ${name}`,
    persistence && (() => PersistenceCheck.check(component, persistence, isJournaled(), wasReadWithoutJournal))
  )
  const slot = { name, initial, survivesCrash: persistence !== undefined || recover !== undefined }
  const onRegister = yield* OnRegister
  onRegister(slot)
  // A slot that is already filled dates from an earlier process.
  const recovered = (slices: Slices.Slices): State => {
    if (!Slices.has(slices, slot)) return initial
    const last = Slices.get(slices, slot)
    if (persistence === undefined || !isJournaled()) return recover === undefined ? last : recover(last)
    // The journal will replay the persistent part. A replay may fill it in place, and all nodes share `initial`.
    return persistence.without(recover === undefined ? initial : recover(last))
  }
  yield* Ref.update(ref, (node) => update(node, { slices: Slices.set(node.slices, slot, recovered(node.slices)) }))
  const providedTimeout = yield* Placement.findProvided(Rpc.CallTimeout)
  const timeoutOfNode = yield* Placement.bindLate(Rpc.CallTimeout)
  const callTimeout = () => providedTimeout ?? timeoutOfNode()
  const part = toPart(component, slot, override, callTimeout, yield* Placement.findProvided(Random.Random))
  yield* Registry.use(({ register: add }) => add(part))

  const synced = Effect.flatMap(Ref.get(ref), ({ slices }) => Effect.as(journal().synced, Slices.get(slices, slot)))
  const lifecycle = yield* Lifecycle.Current
  const state = Effect.suspend(() => {
    wasReadWithoutJournal ||= !isJournaled()
    if (lifecycle === undefined || !isJournaled()) return synced
    const replayed = Lifecycle.awaitEvent(lifecycle.replayed, `a read of ${name}`, "the node has replayed its journal")
    return Effect.andThen(replayed, synced)
  })
  // A change is announced before the loop applies the effects of its step, so yield to the loop first.
  const latest = Effect.andThen(Effect.yieldNow, synced)
  const changes = Stream.transformPull(changesOf(self), (notice) =>
    Effect.sync(() => {
      let last: readonly [State] | undefined
      const next: Effect.Effect<readonly [State], Effect.Error<typeof notice>> = Effect.flatMap(
        Effect.andThen(notice, latest),
        (found) => {
          if (last !== undefined && last[0] === found) return next
          last = [found]
          return Effect.succeed(last)
        }
      )
      return next
    })
  )
  const ask = (request: Request | Local): Effect.Effect<WireBody | undefined> =>
    Effect.withFiber((fiber) => {
      const what = `${name}, ${request.type}`
      let answer: Effect.Effect<WireBody | undefined> = Effect.undefined
      const event: LocalEvent = {
        _tag: "LocalEvent",
        what,
        step: (slices, env) => {
          const { self: from, self: to } = env
          try {
            const stepped = part.receiveLocal(
              slices,
              { _tag: "Received", from, to, id: undefined, isReply: false, message: request },
              env
            )
            answer = Effect.succeed(replyIn(stepped))
            return stepped
          } catch (thrown) {
            answer = Effect.die(thrown)
            throw thrown
          }
        }
      }
      const handled = Effect.flatMap(running(self, what), ({ step, stepInBatch }) =>
        fiber.getRef(SharesSteps) ? stepInBatch(event) : Effect.flatMap(step(event), ({ awaitApplied }) => awaitApplied)
      )
      return Effect.flatMap(handled, () => answer)
    })
  const tell = (request: Request | Local): Effect.Effect<void> => Effect.asVoid(ask(request))
  return { state, changes, tell, ask }
})
