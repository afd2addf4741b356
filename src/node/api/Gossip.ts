/**
 * Gossip broadcast as a part of a node: the layers that add its component, and the services through which other parts use it.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import type { RefusalKind } from "../gossip/Admission.ts"
import { make } from "../gossip/Component.ts"
import { asGSet } from "../gossip/data/GSet.ts"
import * as Options from "../gossip/Options.ts"
import { Peers } from "../gossip/Peers.ts"
import * as Settings from "../gossip/Settings.ts"
import { ErrorCode } from "../protocol/Message.ts"
import { areValues, maxDepth, type Value } from "../protocol/Value.ts"
import * as Chunked from "../runtime/parts/Chunked.ts"
import * as Component from "../runtime/parts/Component.ts"
import type { Registry } from "../runtime/parts/Registry.ts"
import type { Self } from "../runtime/parts/Self.ts"
import type { NodeState } from "../runtime/step/State.ts"
import * as Handover from "./Handover.ts"
import * as LocalNode from "./LocalNode.ts"
import * as Status from "./Status.ts"

export { component, due, step } from "../gossip/Component.ts"
export { LocalNode, type Status } from "./LocalNode.ts"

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
  /**
   * The same by name, which also tells a value that is too large from an invalid one.
   *
   * @since 0.4.0
   */
  readonly kind?: RefusalKind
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
      const gossipComponent = make(yield* Settings.Settings, yield* Peers, yield* Options.read)
      const { ask, changes, state } = yield* Component.register(gossipComponent)
      const gossip = Gossip.of({
        add: Effect.fnUntraced(function* (value) {
          if (!areValues([value])) return yield* new InvalidValue({ value })
          const message = yield* Handover.take(value)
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
        known: Stream.runCollect(Chunked.flatMap(Stream.fromEffect(state), ({ store }) => asGSet(store).valuesFrom(0))),
        learned: Stream.suspend(() => {
          let seen = 0
          return Chunked.flatMap(changes, ({ store }) => {
            const values = asGSet(store).valuesFrom(seen)
            seen = store.size
            return values
          })
        })
      })
      return Layer.mergeAll(Layer.succeed(Gossip, gossip), LocalNode.layer(state), Layer.fresh(Status.layer))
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

/** `add` has validated its value, so error 12 can only be about the size. */
const kindOf = (code: number): RefusalKind =>
  code === ErrorCode.abort ? "no-room" : code === ErrorCode.temporarilyUnavailable ? "shutting-down" : "too-large"
