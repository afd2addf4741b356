/**
 * RPC: a request to another node or to a service, and its reply. {@link send} sends a message that needs no reply.
 *
 * A call sends an ordinary message and waits for the reply that refers to it in `in_reply_to`. Pending calls are part
 * of the node's state. A call is removed as soon as it ends, for whatever reason; a later reply is counted in
 * `Metrics.repliesLate` and dropped.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import { identity } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Compiled from "../../protocol/Compiled.ts"
import { assertJson } from "../../protocol/JsonCheck.ts"
import type { BodySchema, NodeId, Tagged, WireBody } from "../../protocol/Message.ts"
import type { Answer, RawBody } from "../../protocol/Wire.ts"
import * as CallError from "../contract/CallError.ts"
import { parseTimeout } from "../contract/CallTimeout.ts"
import { type Running, running, Self } from "./Self.ts"

/**
 * The default timeout of a call: one second. Override it for one call, for a layer of parts, or for a whole node.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Rpc, SeqKv } from "maelstrom-gossip"
 *
 * const program = Effect.gen(function* () {
 *   const kv = yield* SeqKv.SeqKv
 *   const colour = kv.readOption("colour").pipe(Effect.provideService(Rpc.CallTimeout, "200 millis"))
 *   assert.equal((yield* colour)._tag, "None")
 * })
 *
 * await Effect.runPromise(Effect.provide(program, SeqKv.SeqKv.layerMemory))
 * ```
 *
 * @category references
 * @since 0.1.0
 */
export const CallTimeout = Context.Reference<Duration.Input>("maelstrom-gossip/node/Rpc/CallTimeout", {
  defaultValue: () => "1 second"
})

/**
 * A function that a handler can wrap around an Effect that only waits, as {@link call} does while it waits for a reply.
 * A node limits how many handlers run at a time. While the wrapped Effect runs, the handler does not count towards that
 * limit. Outside a handler, the function returns the Effect unchanged.
 *
 * @category references
 * @since 0.1.0
 */
export const Waiting = Context.Reference<<A, E, R>(wait: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>>(
  "maelstrom-gossip/node/Rpc/Waiting",
  { defaultValue: () => identity }
)

const timeoutError = (called: CallError.Called, timeout: Duration.Duration) =>
  new CallError.Timeout({ ...called, text: `no reply within ${Duration.format(timeout)}` })

/** Makes the service from functions that get only valid bodies and timeouts. Any other is a defect. */
const validating = (valid: {
  readonly ask: (
    dest: NodeId,
    body: WireBody,
    timeout: Duration.Duration
  ) => Effect.Effect<RawBody, CallError.CallError>
  readonly send: (dest: NodeId, body: WireBody) => Effect.Effect<void>
}): Rpc["Service"] => ({
  ask: (dest, body, timeout) =>
    Effect.suspend(() => {
      assertJson(body, body.type)
      return valid.ask(dest, body, parseTimeout(timeout))
    }),
  send: (dest, body) =>
    Effect.suspend(() => {
      assertJson(body, body.type)
      return valid.send(dest, body)
    })
})

const post = ({ step }: Running, dest: NodeId, body: WireBody): Effect.Effect<void> =>
  Effect.flatMap(step({ _tag: "Send", to: dest, body }), ({ awaitApplied }) => awaitApplied)

const ask = Effect.fnUntraced(function* ({ step }: Running, dest: NodeId, body: WireBody, timeout: Duration.Duration) {
  const called = { dest, request: body.type }
  const waiter = yield* Deferred.make<Answer, CallError.CallError>()
  const timeOut = Effect.delay(
    Deferred.failSync(waiter, () => timeoutError(called, timeout)),
    timeout
  )
  const answer = yield* Effect.acquireUseRelease(
    step({ _tag: "Ask", to: dest, body, waiter }),
    Effect.fnUntraced(function* ({ awaitApplied }) {
      yield* awaitApplied
      const timer = yield* Effect.forkChild(timeOut)
      return yield* Effect.ensuring(Deferred.await(waiter), Fiber.interrupt(timer))
    }),
    ({ turn }, exit) =>
      Exit.isSuccess(exit)
        ? Effect.void
        : Effect.forEach(turn.messages, ({ msg_id: id }) => step({ _tag: "Forget", id }), { discard: true })
  )
  return yield* Effect.fromResult(CallError.read(called, answer))
})

/**
 * The service that makes calls with bodies that are already encoded. For typed bodies, use {@link call} and
 * {@link send}.
 *
 * @category services
 * @since 0.1.0
 */
export class Rpc extends Context.Service<
  Rpc,
  {
    /** Waits until the node is awake, sends a request, and waits for its reply for at most `timeout`. */
    readonly ask: (dest: NodeId, body: WireBody, timeout: Duration.Input) => Effect.Effect<RawBody, CallError.CallError>
    /**
     * Waits until the node is awake, and sends a message. Default: `ask` with a timeout of 0, whose result is ignored.
     *
     * @since 0.14.0
     */
    readonly send?: (dest: NodeId, body: WireBody) => Effect.Effect<void>
  }
>()("maelstrom-gossip/node/Rpc") {
  /** The real implementation, which sends calls as messages of this node. A node provides it to its parts. */
  static readonly layer = Layer.effect(
    Rpc,
    Effect.map(Self, (self) =>
      validating({
        ask: (dest, body, timeout) =>
          Effect.flatMap(running(self, `a call of ${dest}, ${body.type},`), (node) => ask(node, dest, body, timeout)),
        send: (dest, body) =>
          Effect.flatMap(running(self, `a message to ${dest}, ${body.type},`), (node) => post(node, dest, body))
      })
    )
  )

  /**
   * A stub for testing code that makes calls: a function answers them, without a node. A call that the function does
   * not answer in time fails with `Timeout`, as a real call does. The function gets and returns bodies in their JSON
   * form. If it returns a body of type `error`, the call fails with the error of that code.
   *
   * The function also gets the messages of `Rpc.send`, which does not wait for its answer.
   */
  static readonly layerTest = (
    answer: (dest: NodeId, body: WireBody) => Effect.Effect<WireBody, CallError.CallError>
  ): Layer.Layer<Rpc> =>
    Layer.effect(
      Rpc,
      Effect.map(Effect.scope, (scope) =>
        validating({
          ask: (dest, request, timeout) => {
            const called = { dest, request: request.type }
            return answer(dest, request).pipe(
              Effect.timeoutOrElse({ duration: timeout, orElse: () => Effect.fail(timeoutError(called, timeout)) }),
              Effect.flatMap((body) =>
                Effect.fromResult(
                  CallError.read(called, { _tag: "Answer", from: dest, to: "", id: 0, body, flaw: undefined })
                )
              )
            )
          },
          // If `answer` dies at once, as on a failed assertion, the sender dies too.
          send: (dest, body) =>
            Effect.flatMap(
              Effect.forkIn(Effect.ignore(answer(dest, body)), scope, { startImmediately: true }),
              (fiber) => fiber.pollUnsafe() ?? Effect.void
            )
        })
      )
    )
}

/**
 * Calls a node or a service. `sends` is the schema of the request, `reply` that of the reply; `Message.body` makes
 * both. If no reply comes within `timeout`, the call fails with `Timeout`; {@link CallTimeout} is the default. A
 * request that does not fit its schema or that JSON cannot hold is a defect, and so is a timeout that is no duration.
 *
 * The call waits until the node has handled its first message other than `init`. The node starts only after its layers
 * are built, so a layer must make its calls in a separate fiber (`Effect.forkScoped`).
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Schedule from "effect/Schedule"
 * import * as Schema from "effect/Schema"
 * import { Message, Rpc } from "maelstrom-gossip"
 *
 * const Read = Message.body("read", { key: Schema.String })
 * const ReadOk = Message.body("read_ok", { value: Schema.Json })
 *
 * // A read is idempotent, so it may be retried after any error.
 * const read = (key: string) =>
 *   Rpc.call("seq-kv", { type: "read", key }, { sends: Read, reply: ReadOk, timeout: "500 millis" }).pipe(
 *     Effect.retry(Schedule.max([Schedule.exponential("100 millis"), Schedule.recurs(3)]))
 *   )
 *
 * const program = Effect.gen(function* () {
 *   const { value } = yield* read("colour")
 *   assert.equal(value, "red")
 * })
 *
 * // In a node, calls are messages. In this test, a function answers them.
 * const rpc = Rpc.Rpc.layerTest(() => Effect.succeed({ type: "read_ok", value: "red" }))
 * await Effect.runPromise(Effect.provide(program, rpc))
 * ```
 *
 * @category calls
 * @since 0.1.0
 */
export const call = Effect.fnUntraced(function* <Request extends Tagged, Reply extends Tagged>(
  dest: NodeId,
  request: NoInfer<Request>,
  options: {
    readonly sends: BodySchema<Request>
    readonly reply: BodySchema<Reply>
    readonly timeout?: Duration.Input
  }
) {
  const { reply, sends, timeout = yield* CallTimeout } = options
  const rpc = yield* Rpc
  const waiting = yield* Waiting
  const body = yield* waiting(rpc.ask(dest, Compiled.encode(sends)(request), timeout))
  return yield* Effect.fromResult(CallError.decode({ dest, request: request.type }, reply, body))
})

/**
 * Sends a message from any Effect, and waits for no reply. `sends` is the schema of the message. A message that does
 * not fit its schema or that JSON cannot hold is a defect. As with the output `send`, the message may be lost, and a
 * reply goes to the part that handles the reply's type, if there is one.
 *
 * Like {@link call}, it waits until the node has handled its first message other than `init`, and until the journal has
 * synced all earlier changes. It completes when the transport has taken the message, so a slow transport slows the
 * sender down.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Schema from "effect/Schema"
 * import { Message, Rpc } from "maelstrom-gossip"
 *
 * const Count = Message.body("count", { count: Schema.Int })
 * const program = Rpc.send("n2", { type: "count", count: 3 }, { sends: Count })
 *
 * // In this test, a function gets the message, and never answers.
 * const sent: Array<unknown> = []
 * const rpc = Rpc.Rpc.layerTest((dest, body) => {
 *   sent.push([dest, body])
 *   return Effect.never
 * })
 * await Effect.runPromise(Effect.provide(program, rpc))
 * assert.deepEqual(sent, [["n2", { type: "count", count: 3 }]])
 * ```
 *
 * @category calls
 * @since 0.14.0
 */
export const send = Effect.fnUntraced(function* <Body extends Tagged>(
  dest: NodeId,
  message: NoInfer<Body>,
  options: { readonly sends: BodySchema<Body> }
): Effect.fn.Return<void, never, Rpc> {
  const rpc = yield* Rpc
  const body = Compiled.encode(options.sends)(message)
  yield* rpc.send?.(dest, body) ?? Effect.ignore(rpc.ask(dest, body, 0))
})
