/**
 * A node under test: the real event loop of `Node.run` on an in-memory transport, with seeded randomness.
 *
 * Messages are given as objects or as raw lines, and pass through `Wire` in both directions, so a test sees what a peer
 * would see. The same seed gives the same output byte for byte. Time is the test's `TestClock`.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { flow } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Result from "effect/Result"
import * as Scheduler from "effect/Scheduler"
import * as Stream from "effect/Stream"
import { print } from "../../../node/protocol/JsonText.ts"
import { type Envelope, envelope, type Outgoing, printer, type RawBody } from "../../../node/protocol/Wire.ts"
import { ReaderFactory } from "../../../node/runtime/contract/ReaderFactory.ts"
import * as Node from "../../../node/runtime/loop/Node.ts"
import { Observer } from "../../../node/runtime/step/Observer.ts"
import type { NodeError, Requirements } from "../Signatures.ts"
import { freezeList } from "../../world/nodes/NodeListCache.ts"
import { rethrowDefect } from "../../world/nodes/Teardown.ts"
import * as Defects from "./Defects.ts"
import * as Quiescence from "./Quiescence.ts"
import { Transport } from "../../../node/runtime/transport/Transport.ts"
import { acceptPrinted } from "../../../node/runtime/transport/PlainData.ts"

interface Delivery {
  readonly lines: readonly [string, ...ReadonlyArray<string>]
  readonly handled: Deferred.Deferred<void>
}

/**
 * An input message: an envelope, or a raw line.
 *
 * @category models
 * @since 0.1.0
 */
export type Message = Envelope | string

/**
 * Builds the reply to a message that a node has sent, such as a call, as its receiver would.
 *
 * @param request The message to answer.
 * @param body The body of the reply, without `in_reply_to`.
 * @category constructors
 * @since 0.1.0
 */
export const replyTo = ({ body: { msg_id }, dest, src }: Envelope, body: RawBody): Envelope => ({
  src: dest,
  dest: src,
  body: { ...body, in_reply_to: msg_id }
})

/**
 * A seeded `Random` service: the same seed gives the same numbers.
 *
 * @category layers
 * @since 0.1.0
 */
export const layerRandom = (seed: string | number) =>
  Layer.effect(Random.Random, Effect.service(Random.Random).pipe(Random.withSeed(seed)))

/**
 * A running node and the test's end of its connection.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as TestClock from "effect/testing/TestClock"
 * import { Gossip, TestNode } from "maelstrom-gossip"
 *
 * const program = Effect.gen(function* () {
 *   const node = yield* TestNode.TestNode
 *   yield* node.send({ src: "c0", dest: "n1", body: { type: "init", node_id: "n1", node_ids: ["n1", "n2"] } })
 *   const sent = yield* node.send({ src: "c1", dest: "n1", body: { type: "broadcast", message: 7, msg_id: 1 } })
 *   assert.deepEqual(
 *     sent.map(({ body, dest }) => [dest, body["type"]]),
 *     [
 *       ["n2", "gossip"],
 *       ["c1", "broadcast_ok"]
 *     ]
 *   )
 * })
 *
 * const node = TestNode.TestNode.layer(Gossip.Gossip.layer, { seed: 1 })
 * // `it.effect` of @effect/vitest provides this clock to every test.
 * await Effect.runPromise(program.pipe(Effect.provide(node), Effect.provide(TestClock.layer())))
 * ```
 *
 * @category testing
 * @since 0.1.0
 */
export class TestNode extends Context.Service<
  TestNode,
  {
    /** Like `send`, but returns the messages as raw lines. */
    readonly lines: (...messages: readonly [Message, ...ReadonlyArray<Message>]) => Effect.Effect<ReadonlyArray<string>>
    /**
     * Delivers messages in one chunk, waits until the node is quiescent (nothing more can happen until time advances),
     * and returns what it has sent by then.
     */
    readonly send: (
      ...messages: readonly [Message, ...ReadonlyArray<Message>]
    ) => Effect.Effect<ReadonlyArray<Envelope>>
    /** Takes the messages that the node has sent since the last call. Use it for late or unsolicited messages. */
    readonly sent: Effect.Effect<ReadonlyArray<Envelope>>
    /**
     * Takes the exceptions that the node has thrown since the last call. Each error names the location, and has the
     * thrown value as its `cause`. An exception that the test has not taken fails the test when the node closes.
     */
    readonly defects: Effect.Effect<ReadonlyArray<Error>>
  }
>()("maelstrom-gossip/testing/TestNode") {
  /** A node made of these parts. It has not received `init` yet. */
  static readonly layer = <A, E, R>(
    parts: Layer.Layer<A, E, R>,
    options: { readonly seed: string | number }
  ): Layer.Layer<TestNode, NodeError<E>, Requirements<R>> =>
    Layer.effect(TestNode, make(parts)).pipe(Layer.provide(layerRandom(options.seed)))
}

const make = Effect.fnUntraced(function* <A, E, R>(parts: Layer.Layer<A, E, R>) {
  const defects = yield* Defects.make
  const deliveries = yield* Queue.unbounded<Delivery>()
  const sent = yield* Ref.make<ReadonlyArray<Outgoing>>([])
  const ready = yield* Deferred.make<void>()

  // The node pulls again only after it has handled the previous chunk, so each pull acknowledges one delivery.
  let handled = ready
  const pull = Effect.gen(function* () {
    yield* Deferred.succeed(handled, undefined)
    const delivery = yield* Queue.take(deliveries)
    handled = delivery.handled
    return delivery.lines
  })
  const transport = Transport.of({
    incoming: Stream.fromPull(Effect.succeed(pull)),
    send: acceptPrinted((messages) => Ref.update(sent, (all) => [...all, ...messages]))
  })
  const quiescence = yield* Quiescence.make
  let hasReportedFailure = false
  const node = yield* Effect.acquireRelease(
    Node.run(parts).pipe(
      Effect.provideService(Transport, transport),
      Effect.provideService(Observer, defects.observe),
      Effect.updateService(ReaderFactory, (reader) => (cases) => flow(reader(cases), freezeList)),
      Effect.forkDetach,
      Effect.provideService(Scheduler.Scheduler, quiescence.scheduler)
    ),
    // The node may have died since the test's last `send`, or may die in a finalizer.
    (fiber) =>
      hasReportedFailure ? Effect.void : Effect.flatMap(Fiber.interrupt(fiber), () => rethrowDefect(fiber.pollUnsafe()))
  )
  const failure = Effect.tapCause(Fiber.join(node), () => Effect.sync(() => (hasReportedFailure = true)))
  const whileRunning = <B>(effect: Effect.Effect<B>) => Effect.raceFirst(effect, Effect.andThen(failure, Effect.never))
  yield* whileRunning(Deferred.await(ready))

  const takeSent = Effect.map(Ref.getAndSet(sent, []), (messages) => messages.map(printer()))
  const lines = Effect.fnUntraced(function* (first: Message, ...rest: ReadonlyArray<Message>) {
    const text = (message: Message) => (typeof message === "string" ? message : print(message))
    const delivery: Delivery = { lines: [text(first), ...rest.map(text)], handled: yield* Deferred.make<void>() }
    yield* Queue.offer(deliveries, delivery)
    yield* Effect.orDie(whileRunning(Effect.andThen(Deferred.await(delivery.handled), quiescence.await)))
    return yield* takeSent
  })
  const decode = Effect.map((texts: ReadonlyArray<string>) => texts.map((text) => Result.getOrThrow(envelope(text))))
  return TestNode.of({
    lines,
    send: (...messages) => decode(lines(...messages)),
    sent: decode(takeSent),
    defects: defects.take
  })
})
