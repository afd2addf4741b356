/**
 * A handler: an Effect that a node runs for each message of one type.
 *
 * A handler may need services; its layer then needs them too. It runs in its own fiber while the node keeps reading. If
 * a handler fails, the sender of the message gets an error with the failure's code. If it dies, the sender gets error
 * 13 and the stack is logged. The same holds if a handler fails, and one of its finalizers then throws anything but
 * a `RequestError`.
 *
 * @module
 * @since 0.1.0
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import type { Scope } from "effect/Scope"
import { type BodySchema, type MessageSchema, type Tagged, typeOf } from "../../protocol/Message.ts"
import { encoder, type Received } from "../../protocol/Wire.ts"
import * as DuplicateSends from "../setup/DuplicateSends.ts"
import * as Placement from "../setup/Placement.ts"
import * as Output from "../contract/Output.ts"
import * as OutputCheck from "./OutputCheck.ts"
import { type Env, type Part, Registry } from "../contract/Registry.ts"
import { type Refusal, RequestError } from "../contract/RequestError.ts"
import * as EffectCopies from "../setup/EffectCopies.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"

/**
 * The context of a handler: the node's environment, the message's header, and the constructors of its outputs.
 *
 * @category models
 * @since 0.1.0
 */
export interface Context<Request, Body> extends Env, Pick<Output.Outputs<Body>, "reply" | "send"> {
  /** The wall clock, in ms since the epoch. Handlers schedule no ticks, so they need no monotonic time. */
  readonly now: number
  /** Who sent the message, and the id that a reply refers to. */
  readonly received: Received<Request>
}

const byType = (schemas: ReadonlyArray<MessageSchema>): { readonly [type: string]: BodySchema } =>
  Object.fromEntries(schemas.map((schema) => [typeOf(schema), schema]))

/**
 * `reply(body)` as a statement compiles, and reads as if it sent the reply, as it does in other Maelstrom libraries.
 * The advice shows `send` too: a handler that returns only its reply gets no warning, and loses its other messages.
 */
const warnOfUnreturnedOutput = (requestType: string): Effect.Effect<void> =>
  SetupLog.warn(
    `the handler of ${requestType} has called \`reply\` or \`send\`, but has returned nothing. ` +
      "These functions only make outputs, and an output is sent only if a handler returns it. Return all outputs in " +
      "one list, as in `return [reply(body), send(peer, message)]`. If the handler keeps an output for later, or " +
      "means to send nothing, write `return []`"
  )

/**
 * Adds a handler to a node.
 *
 * - `request` is the schema of the messages that it handles.
 * - `sends` has the schemas of all bodies that it sends. Default: it sends nothing.
 * - `handle` returns a list of outputs: the replies and messages to send, in order. To send nothing, it may return any
 *   `Effect<void>`. An output outside a list is a defect, and so are a bare body and a list that has other values too.
 *   `reply` and `send` only make outputs, and send nothing themselves.
 * - With `override`, the handler replaces the component or handler that otherwise handles this type. Default: false.
 *
 * A handler's `Scope` is that of its layer, which closes when the node ends. So `Effect.forkScoped` starts work that
 * outlives the request. A fiber of `Effect.forkChild` ends with the handler.
 *
 * If you provide a `Random` to this layer, the handler takes its random numbers from that `Random`. Otherwise the
 * handler uses the node's `Random`.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Schema from "effect/Schema"
 * import { Handler, Message, TestNode } from "maelstrom-gossip"
 *
 * const Echo = Handler.layer({
 *   request: Message.body("echo", { echo: Schema.Json }),
 *   sends: [Message.body("echo_ok", { echo: Schema.Json })],
 *   handle: ({ echo }, { reply }) => Effect.succeed([reply({ type: "echo_ok", echo })])
 * })
 *
 * const program = Effect.gen(function* () {
 *   const node = yield* TestNode.TestNode
 *   yield* node.send({ src: "c0", dest: "n1", body: { type: "init", node_id: "n1", node_ids: ["n1"] } })
 *   const [answer] = yield* node.send({ src: "c1", dest: "n1", body: { type: "echo", echo: "hello", msg_id: 1 } })
 *   assert.equal(answer?.body["echo"], "hello")
 * })
 *
 * await Effect.runPromise(Effect.provide(program, TestNode.TestNode.layer(Echo, { seed: 1 })))
 * ```
 *
 * @category layers
 * @since 0.1.0
 */
export const layer = <
  Request extends Tagged,
  const Sends extends ReadonlyArray<MessageSchema> = readonly [],
  R = never
>(options: {
  readonly request: MessageSchema<Request>
  /** A list of schemas, one for each type. A component takes a `Message.union(…)` instead. */
  readonly sends?: Sends
  readonly override?: boolean
  readonly handle: (
    request: Request,
    context: Context<Request, Sends[number]["Type"]>
  ) => Effect.Effect<ReadonlyArray<Output.Output<Sends[number]["Type"]>> | void, Refusal, R>
}): Layer.Layer<never, never, Registry | Exclude<R, Scope>> =>
  Layer.effectDiscard(
    Effect.gen(function* () {
      const { handle, override = false, request, sends = [] } = options
      const services = yield* Effect.context<R>()
      const providedRandom = yield* Placement.findProvided(Random.Random)
      const type = typeOf(request)
      const name = `handler of ${type}`
      yield* EffectCopies.check([request, ...sends])
      yield* DuplicateSends.check(name, sends)
      yield* Placement.declare(name)
      const cases = byType(sends)
      const encode = Output.encoder(encoder<Sends[number]["Type"]>(cases))
      const constructors = Output.of<Sends[number]["Type"]>()
      const part: Part = {
        name,
        requests: byType([request]),
        override,
        receive: (_, received: Received<Request>, env) => {
          const { entropy = env.random, link, nodes, self, wall = env.now } = env
          const random = providedRandom ?? env.random
          let hasMadeOutput = false
          const reply: typeof constructors.reply = (body, header) => {
            // A reply with a header may be stored for later, and a message without an id gets no reply anyway.
            hasMadeOutput ||= header === undefined && received.id !== undefined
            return constructors.reply(body, header)
          }
          const send: typeof constructors.send = (to, body) => {
            hasMadeOutput = true
            return constructors.send(to, body)
          }
          const context = { self, nodes, now: wall, wall, random, entropy, link, reply, send, received }
          const work = handle(received.message, context)
          return {
            _tag: "Work",
            effect: work.pipe(
              Effect.flatMap((result) => {
                const outputs = OutputCheck.fromHandler(result, cases)
                if (outputs !== undefined) return Effect.succeed(outputs.map(encode))
                return Effect.as(hasMadeOutput ? warnOfUnreturnedOutput(type) : Effect.void, [])
              }),
              Effect.mapError(({ code, message }) => new RequestError({ code, text: message })),
              // So `Random.next` in the handler draws from the same generator as `context.random`.
              Effect.provideService(Random.Random, random),
              Effect.provideContext(services)
            )
          }
        },
        hooks: undefined,
        violations: () => []
      }
      yield* Registry.use(({ register }) => register(part))
    })
  )
