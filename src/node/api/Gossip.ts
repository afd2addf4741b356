/**
 * Gossip broadcast as a part of a node. This module has the layers that add the gossip component to a node, and the
 * services through which the node's other parts use gossip.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type { RefusalKind } from "../gossip/Admission.ts"
import { make } from "../replication/Component.ts"
import { asGSet } from "../gossip/data/GSet.ts"
import { Forwarding } from "../gossip/Forwarding.ts"
import * as Options from "../replication/Options.ts"
import { Peers } from "../gossip/Peers.ts"
import * as Settings from "./Settings.ts"
import { ErrorCode } from "../protocol/Message.ts"
import { areValues, maxDepth, type Value } from "../protocol/Value.ts"
import * as Chunked from "../runtime/parts/Chunked.ts"
import * as Component from "../runtime/parts/Component.ts"
import type { Registry } from "../runtime/contract/Registry.ts"
import type { Self } from "../runtime/loop/Self.ts"
import type { NodeState } from "../runtime/step/State.ts"
import * as DefensiveCopy from "./DefensiveCopy.ts"
import * as InitialSyncWait from "./InitialSyncWait.ts"
import * as LocalNode from "./LocalNode.ts"
import { setIn } from "./Replicas.ts"
import * as Status from "./Status.ts"
import * as Configuration from "./Configuration.ts"

export { component, due, step } from "../replication/Component.ts"
export { LocalNode, type Status } from "./LocalNode.ts"

/**
 * The error with which `add` refuses a value. The value is not stored. A value is refused in these cases:
 * - No message can carry it unaltered, as with NaN.
 * - It is too large for the transport.
 * - Storing it would take the node beyond its memory limit.
 * - The node is shutting down.
 *
 * @category errors
 * @since 0.1.0
 */
export class InvalidValue extends Data.TaggedError("InvalidValue")<{
  readonly value: unknown
  /** Why the value was refused, if it is valid JSON. */
  readonly reason?: string
  /**
   * The error code that a client would get for a `broadcast` of this value: 11 if the node is shutting down, 12 if the
   * value is too large, or 14 if the node is at its memory limit. Undefined if the value is not valid JSON, or is
   * nested too deeply.
   *
   * @since 0.3.0
   */
  readonly refusalCode?: number
  /**
   * The cause as a name: `shutting-down`, `too-large` or `no-room` (the node is at its memory limit). Undefined
   * whenever `refusalCode` is.
   *
   * @since 0.4.0
   */
  readonly kind?: RefusalKind
}> {
  /**
   * The error code that a client gets if a handler fails with this error. It is always 12, whatever the cause. To pass
   * on `refusalCode`, fail with `new RequestError({ code: error.refusalCode ?? error.code, text: error.message })`.
   */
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
     * Stores a value and spreads it, exactly like a client's `broadcast`. Completes when the value is stored.
     *
     * `add` first waits until the node is awake, that is, has handled its first message other than `init`. A node
     * starts only after its layers are built, so a layer must call `add` in a forked fiber.
     */
    readonly add: (value: Value) => Effect.Effect<void, InvalidValue>
    /**
     * Copies of all values that the node knows, oldest first. It waits for the replay of the node's journal, and on
     * NATS for the initial sync. A layer must then read it in a forked fiber, because both begin only after the layers
     * are built.
     */
    readonly known: Effect.Effect<ReadonlyArray<Value>>
    /**
     * Emits copies of all values that the node knows, oldest first, and then each new value as the node learns it. Each
     * value is emitted once. The stream never ends.
     *
     * A cache that is built from this stream lags behind the node, above all after a restart. `known` does not lag.
     */
    readonly learned: Stream.Stream<Value>
  }
>()("maelstrom-gossip/gossip/Gossip") {
  /**
   * Like {@link Gossip.layer}, but without defaults: the compiler demands the services `Settings` and `Peers`.
   */
  static readonly layerNoDeps: Layer.Layer<
    Gossip | LocalNode.LocalNode,
    never,
    NodeState | Registry | Self | Peers | Settings.Settings
  > = Layer.unwrap(
    Effect.gen(function* () {
      const policy = Option.getOrUndefined(yield* Effect.serviceOption(Forwarding))
      // A spread would call the getter `isDurable` before its answer is known.
      const options = Object.assign(yield* Options.read, { policy })
      const gossipComponent = make(yield* Settings.Settings, yield* Peers, options)
      const { ask, changes, state } = yield* Component.register(gossipComponent)
      const initialSync = yield* InitialSyncWait.make(setIn)
      const whole = Stream.fromEffect(initialSync.after("Gossip.known", state))
      const gossip = Gossip.of({
        add: Effect.fnUntraced(function* (value) {
          if (!areValues([value])) return yield* new InvalidValue({ value })
          const message = yield* DefensiveCopy.make(value)
          const answer = yield* ask({ type: "broadcast", message })
          if (answer?.type !== "error") return
          const refusalCode = Number(answer["code"])
          return yield* new InvalidValue({
            value,
            reason: String(answer["text"]),
            refusalCode,
            kind: kindOf(refusalCode)
          })
        }),
        known: Stream.runCollect(Chunked.flatMap(whole, ({ gossip: { store } }) => asGSet(store).valuesFrom(0))),
        learned: Stream.suspend(() => {
          let seen = 0
          return Chunked.flatMap(changes, ({ gossip: { store } }) => {
            const values = asGSet(store).valuesFrom(seen)
            seen = store.size
            return values
          })
        })
      })
      return Layer.mergeAll(
        Layer.succeed(Gossip, gossip),
        LocalNode.layer(state, initialSync),
        Layer.fresh(Status.layer)
      )
    })
  ).pipe(Configuration.refuseIgnored("Gossip"))

  /**
   * Adds gossip broadcast to a node. It uses the `Settings`, `Peers` and `Forwarding` that you provide. Default: the
   * default settings, all nodes as peers, and no policy. If you provide none of them, and the transport can reach all
   * nodes with one message, as NATS can, the node publishes new values that way instead of forwarding them.
   */
  static readonly layer = this.layerNoDeps.pipe(Configuration.provideDefaults("Gossip"))
}

/** The kind of a refusal, from its error code. `add` has already validated the value, so error 12 means "too large". */
const kindOf = (code: number): RefusalKind =>
  code === ErrorCode.abort ? "no-room" : code === ErrorCode.temporarilyUnavailable ? "shutting-down" : "too-large"
