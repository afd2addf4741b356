/**
 * The mission: gossip broadcast as a component, with one pure step on one state.
 *
 * This file has what a node does with its clients' requests. How values then spread is in `transitions/`: begin with `gossip` in Fanout. The
 * layers at the end make the component part of a node.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { among } from "../runtime/Among.ts"
import * as Component from "../runtime/Component.ts"
import * as Output from "../runtime/Output.ts"
import type { Registry } from "../runtime/Registry.ts"
import type { Self } from "../runtime/Self.ts"
import { NodeState } from "../runtime/State.ts"
import { requireKind } from "../runtime/UnknownKind.ts"
import { ErrorCode, type NodeId } from "../protocol/Message.ts"
import { areValues, maxDepth, type Value, Values } from "../protocol/Value.ts"
import * as Admission from "./Admission.ts"
import * as Batches from "./data/Batches.ts"
import { asGSet, GSet, heapBytesOf } from "./data/GSet.ts"
import * as Packed from "./data/Packed.ts"
import * as Unconfirmed from "./data/Unconfirmed.ts"
import * as LocalNode from "./LocalNode.ts"
import { type Configure, reply, Request, Sent } from "./Messages.ts"
import * as Options from "./Options.ts"
import { Peers, type Selection } from "./Peers.ts"
import * as Reads from "./Reads.ts"
import * as Settings from "./Settings.ts"
import * as State from "./State.ts"
import * as Status from "./Status.ts"
import * as Fanout from "./transitions/Fanout.ts"
import * as Protocol from "./transitions/Protocol.ts"

export { LocalNode, type Status } from "./LocalNode.ts"

type State = State.State
type Step = State.Step

// The same body every time, so that it is encoded and printed once.
const broadcastOk = [reply({ type: "broadcast_ok" })]

/** `broadcast`: a new value is stored and spread; a known one is only acknowledged. */
const onBroadcast = (state: State, value: Value, from: NodeId, env: Component.Env): Step => {
  // Local writes (`Gossip.add`) get no reply, so `add` checks admission itself.
  const refusal = from === env.self ? undefined : refusalOf(state, value)
  if (refusal !== undefined) return [state, [reply({ type: "error", ...refusal })]]
  // A peer may forward values by `broadcast`. That does not count as a client operation.
  const isPeer = from !== env.self && env.nodes.includes(from)
  const [next, outputs] = isPeer
    ? Fanout.originate(state, [value], from, env)
    : Protocol.write(State.countWrite(state), [value], env)
  return [next, outputs.length === 0 ? broadcastOk : [...outputs, ...broadcastOk]]
}

/** A known value takes no more room, so it is acknowledged even at the limit. */
const refusalOf = (state: State, value: Value): Admission.Refusal | undefined => {
  const packed = Packed.pack(value)
  const refusal = Admission.refusalOf(state, value, packed, heapBytesOf(packed))
  return refusal?.code === ErrorCode.abort && asGSet(state.store).has(value) ? undefined : refusal
}

const onStats = (state: State): Step => {
  const { broadcasts, gossipSent } = state.statistics
  const stats = reply({
    type: "gossip_stats_ok",
    broadcasts_received: broadcasts,
    gossip_messages_sent: gossipSent,
    messages_per_op: broadcasts === 0 ? 0 : gossipSent / broadcasts,
    unique_messages: state.store.size
  })
  return [state, [stats]]
}

/** `configure`: the given settings override those of the given profile, or else the current ones. */
const onConfigure = (
  state: State,
  { profile, ...changes }: typeof Configure.Type,
  from: NodeId,
  env: Component.Env
): Step => {
  if (!state.options.isConfigurable) {
    const text = "configure: this node was started with --refuse-configure; restart it with other settings instead"
    return [state, [reply({ type: "error", code: ErrorCode.notSupported, text })]]
  }
  const settings = Settings.change(profile === undefined ? state.settings : Settings.profiles[profile], changes)
  // As at startup, naming a profile or a fanout switches from publishing to gossip among random peers.
  const publishes = state.options.publishes && profile === undefined && changes.fanout === undefined
  const next = Protocol.reconfigure(state, settings, publishes, env)
  const changed = [
    ...Settings.names.flatMap((name) => (settings[name] === state.settings[name] ? [] : [`${name} ${settings[name]}`])),
    ...(State.publishAddress(next) === State.publishAddress(state) ? [] : ["spreading fanout"])
  ]
  const note = Output.note(`settings changed by ${from}: ${changed.join(", ")}`, "Info")
  return [next, [reply({ type: "configure_ok" }), ...(changed.length === 0 ? [] : [note])]]
}

type Transition = State.Transition

const fromPeer =
  (message: Protocol.PeerMessage): Transition =>
  (state, { from }, env) =>
    Protocol.onMessage(state, message, from, env)

/** What a node does with each message. */
const transition = Request.match({
  broadcast:
    ({ message }): Transition =>
    (state, { from }, env) =>
      onBroadcast(state, message, from, env),
  read:
    (message): Transition =>
    (state, received, env) =>
      Reads.onRead(state, message, received, env),
  topology:
    ({ topology }): Transition =>
    (state, _, env) => [
      State.update(state, { selection: state.selection.withTopology(topology, env) }),
      [reply({ type: "topology_ok" })]
    ],
  gossip_stats: (): Transition => onStats,
  configure:
    (message): Transition =>
    (state, { from }, env) =>
      onConfigure(state, message, from, env),
  gossip: fromPeer,
  gossip_ack: fromPeer,
  gossip_offer: fromPeer,
  gossip_pull: fromPeer,
  gossip_page: fromPeer,
  gossip_sketch: fromPeer,
  gossip_repair: fromPeer
})

const handle = (state: State, input: Component.Input<Request>, env: Component.Env): Step => {
  switch (input._tag) {
    case "Received":
      return transition(input.message)(state, input, env)
    case "Tick":
      return Protocol.onTick(state, env)
    case "Ended":
      return State.andThen(Protocol.onEnd(state, env), (next) => Reads.answerDue(next, Infinity))
  }
}

/**
 * The step of a gossiping node: (state, input, env) → (next state, outputs).
 *
 * @category transitions
 * @since 0.1.0
 */
export const step = (before: State, input: Component.Input<Request>, env: Component.Env): Step => {
  const stepped = among(Status.componentName, env, (own) =>
    Protocol.step(before, own, (state) => handle(state, input, own))
  )
  if (stepped[0].readers.length === 0 || env.more === true) return stepped
  return State.andThen(stepped, (state) => Reads.answerDue(state, env.now))
}

/**
 * When a node wants its next tick, in ms of `env.now`: for a meeting, a comparison, a batch or a timeout. `awake` is when it handled its first
 * message.
 *
 * @category transitions
 * @since 0.1.0
 */
export const due = (state: State, awake: number): number | undefined => {
  const dueMs = Math.min(Protocol.dueMs(state, awake), Reads.dueMs(state))
  return dueMs === Infinity ? undefined : dueMs
}

/** The journal record: values that the node has learned. */
const decodeAdd = Schema.decodeUnknownSync(Schema.Struct({ kind: Schema.tag("add"), values: Values }))

const recordBounds = { message_values: 4096, message_bytes: 64 * 1024 }

const kept: Component.Kept<State> = {
  added: ({ store: before }, { clock, store }) =>
    store === before ? [] : [{ kind: "add", at: clock.timeMs, values: asGSet(store).slice(before.size) }],
  // Everything that was stored is restored, even if the memory limit is lower now.
  restore: (state, record) =>
    State.update(state, { store: state.store.merge(decodeAdd(requireKind(record, "add")).values, Infinity).replica }),
  without: ({ options, selection, settings }) => State.initial(GSet.empty, settings, selection, options),
  // Nothing in a set becomes obsolete, but compaction still pays: one record per value takes more room than a small
  // value itself.
  snapshot: function* ({ clock, store }) {
    for (const values of Batches.chunkLazily(asGSet(store).valuesFrom(0), recordBounds)) {
      yield { kind: "add", at: Math.max(0, clock.timeMs), values }
    }
  },
  liveBytes: ({ store }) => asGSet(store).textBytes
}

const violations = (before: State, after: State): ReadonlyArray<string> => {
  const set = asGSet(after.store)
  const broken = set === before.store ? [] : set.violations(asGSet(before.store))
  if (broken.length > 0) return broken
  const unconfirmed = after.unconfirmed === before.unconfirmed ? [] : Unconfirmed.items(after.unconfirmed)
  const unknown = unconfirmed.filter(({ hash }) => !set.hasHash(hash)).length
  return unknown > 0 ? [`${unknown} unconfirmed values are not known`] : State.violations(before, after)
}

const componentWith = (
  settings: Settings.SettingsShape,
  selection: Selection,
  options: State.Options
): Component.Component<State, Request, Sent> => ({
  name: Status.componentName,
  requests: Request,
  sends: Sent,
  initial: State.initial(GSet.empty, settings, selection, options),
  step,
  due,
  recover: (state) => State.recover(state, selection),
  members: (state, env) => among(Status.componentName, env, (own) => Protocol.onMembers(state, own)),
  drain: (state, env, isDurable) => among(Status.componentName, env, (own) => Protocol.onDrain(state, own, isDurable)),
  health: Protocol.health,
  kept,
  violations
})

/**
 * Gossip broadcast with these initial settings, among the peers that this selection chooses. No message has more than `maxBytes`.
 *
 * @category constructors
 * @since 0.1.0
 */
export const component = (
  settings: Settings.SettingsShape,
  selection: Selection,
  maxBytes: number = Infinity
): Component.Component<State, Request, Sent> =>
  componentWith(settings, selection, { ...State.defaultOptions, maxMessageBytes: maxBytes })

/**
 * A value that no message can carry unaltered, such as NaN, that is too large for the transport, or that the node has no room for. It is not stored.
 *
 * @category errors
 * @since 0.1.0
 */
export class InvalidValue extends Data.TaggedError("InvalidValue")<{
  readonly value: unknown
  /** Why the value was refused, if it is valid JSON. */
  readonly reason?: string
  /**
   * The code with which the node refuses a client's `broadcast` of it, if the value is JSON: 11, 12 or 14.
   *
   * @since 0.3.0
   */
  readonly refusalCode?: number
}> {
  /** The error code that a client gets if a handler fails with this. */
  readonly code = ErrorCode.malformedRequest
  override get message(): string {
    if (this.reason !== undefined) return this.reason
    return `a value to be spread must be JSON nested at most ${maxDepth} levels deep, with finite numbers and nothing undefined`
  }
}

/**
 * Gossip as a service for other parts of a node: a grow-only set that eventually converges at all nodes.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import * as Schema from "effect/Schema"
 * import * as TestClock from "effect/testing/TestClock"
 * import { Gossip, Handler, Message, TestCluster } from "maelstrom-gossip"
 *
 * // A registry of names that is the same at all nodes.
 * const Register = Handler.layer({
 *   request: Message.body("register", { name: Schema.String }),
 *   sends: [Message.body("register_ok", {})],
 *   handle: Effect.fnUntraced(function* ({ name }, { reply }) {
 *     const gossip = yield* Gossip.Gossip
 *     yield* gossip.add(name)
 *     return [reply({ type: "register_ok" })]
 *   })
 * })
 *
 * const parts = Layer.provideMerge(Register, Gossip.Gossip.layer)
 * const cluster = TestCluster.TestCluster.layer(parts, { nodes: 3, seed: 1 })
 *
 * const program = Effect.gen(function* () {
 *   const { ask } = yield* TestCluster.TestCluster
 *   yield* ask("n0", { type: "register", name: "Ada" })
 *   yield* TestClock.adjust("1 second")
 *   assert.deepEqual((yield* ask("n2", { type: "read" }))["messages"], ["Ada"])
 * })
 *
 * await Effect.runPromise(Effect.provide(program, Layer.provideMerge(cluster, TestClock.layer())))
 * ```
 *
 * @category services
 * @since 0.1.0
 */
export class Gossip extends Context.Service<
  Gossip,
  {
    /**
     * Stores a value and spreads it, exactly like a client's `broadcast`. Completes when the value is stored. It waits
     * until the node is awake, so a layer must not await it while being built.
     */
    readonly add: (value: Value) => Effect.Effect<void, InvalidValue>
    /** Copies of all values known, oldest first. */
    readonly known: Effect.Effect<ReadonlyArray<Value>>
    /** Copies of all values known, oldest first, then each value as the node learns it; each value once. It never ends. */
    readonly learned: Stream.Stream<Value>
  }
>()("maelstrom-gossip/gossip/Gossip") {
  /** Adds gossip broadcast to a node, with the settings and the peers of these services. */
  static readonly layerNoDeps: Layer.Layer<
    Gossip | LocalNode.LocalNode,
    never,
    NodeState | Registry | Self | Peers | Settings.Settings
  > = Layer.unwrap(
    Effect.gen(function* () {
      const gossipComponent = componentWith(yield* Settings.Settings, yield* Peers, yield* Options.read)
      const { changes, state, tell } = yield* Component.register(gossipComponent)
      const node = yield* NodeState
      const gossip = Gossip.of({
        add: Effect.fnUntraced(function* (value) {
          if (!areValues([value])) return yield* new InvalidValue({ value })
          // Copied, because the caller may mutate the value later. `structuredClone` would throw on a proxy.
          const message = Packed.unpack(Packed.pack(value))
          const refusal = refusalOf(Status.stateIn(yield* Ref.get(node)) ?? gossipComponent.initial, message)
          if (refusal !== undefined)
            return yield* new InvalidValue({ value, reason: refusal.text, refusalCode: refusal.code })
          yield* tell({ type: "broadcast", message })
        }),
        known: Effect.flatMap(state, ({ store }) => Stream.runCollect(copies(asGSet(store), 0))),
        learned: changes.pipe(
          Stream.mapAccum(
            () => 0,
            (from, { store }) => [store.size, from < store.size ? [copies(asGSet(store), from)] : []]
          ),
          Stream.flatten()
        )
      })
      return Layer.mergeAll(Layer.succeed(Gossip, gossip), LocalNode.layer(state), Status.layer(state))
    })
  )

  /**
   * Adds gossip broadcast to a node, with all nodes as peers and the default settings. If the transport can reach all
   * nodes with one message, it publishes instead of forwarding.
   */
  static readonly layer = this.layerNoDeps.pipe(
    Layer.provide([Peers.layer, Settings.Settings.layer(), Layer.succeed(Settings.Publish, true)])
  )
}

/** How many values are copied before other fibers get their turn. */
const copiesPerChunk = 8192

/** Copies of the values of a set from an index on. */
const copies = (set: GSet, from: number): Stream.Stream<Value> => {
  const chunk = Stream.suspend(() => Stream.fromArray(set.slice(from, from + copiesPerChunk)))
  const next = from + copiesPerChunk
  if (next >= set.size) return chunk
  return Stream.concat(chunk, Stream.unwrap(Effect.map(Effect.yieldNow, () => copies(set, next))))
}
