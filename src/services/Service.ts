/**
 * A service, such as Maelstrom's `seq-kv`: it answers requests of nodes and clients, but is no node itself.
 *
 * A service is a value with a pure step, (state, request, random) → (state, reply). {@link start} keeps its state, in the
 * simulated world as well as in the layers that stand in for a service in tests.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as CallError from "../node/CallError.ts"
import * as Rpc from "../node/Rpc.ts"
import { type Bodies, ErrorReply, type NodeId, type Tagged, type WireBody } from "../protocol/Message.ts"
import type { RawBody } from "../protocol/Wire.ts"

/** A request and who sent it. */
export interface Request<Body> {
  readonly from: NodeId
  readonly body: Body
}

/** What a service is made of. */
export interface Definition<State, Body extends Tagged, Reply extends WireBody> {
  /** The name that messages to it are addressed to. */
  readonly name: NodeId
  /** What it can be asked: `Message.union(…)`. */
  readonly requests: Bodies<Body>
  readonly initial: State
  /** Answers a request. Its randomness comes from `random`, and it changes nothing else that anybody can observe. */
  readonly step: (state: State, request: Request<Body>, random: Random.Random) => readonly [state: State, reply: Reply]
}

/** A service, whatever it can be asked. */
export interface Service<State> {
  readonly name: NodeId
  readonly initial: State
  /** Handles any body. As in Maelstrom, one that is no request of the service gets no reply: it is undefined. */
  readonly handle: (
    state: State,
    request: Request<RawBody>,
    random: Random.Random
  ) => readonly [state: State, reply: WireBody | undefined]
  /**
   * `handle`, typed for a caller who knows that the body is a request of the service. For any other body the reply is
   * undefined here too, although the type does not say so.
   */
  readonly answer: (
    state: State,
    request: Request<RawBody>,
    random: Random.Random
  ) => readonly [state: State, reply: WireBody]
}

const isError = Schema.is(ErrorReply)

/** Makes a service. */
export const make = <State, Body extends Tagged, Reply extends WireBody>(
  definition: Definition<State, Body, Reply>
): Service<State> => {
  const { initial, name, requests, step } = definition
  const decode = Schema.decodeUnknownResult(requests)
  const handle: Service<State>["handle"] = (state, { body, from }, random) =>
    Result.match(decode(body), {
      onFailure: () => [state, undefined],
      onSuccess: (request) => step(state, { from, body: request }, random)
    })
  // Released programs force this cast: some read the reply of `answer` unchecked, others compare it with undefined.
  return { name, initial, handle, answer: handle as Service<State>["answer"] }
}

/** Answers requests, one after another; undefined if there is no reply. */
export type Answer = (from: NodeId, body: RawBody) => WireBody | undefined

/** Starts a service in its first state. */
export const start = <State>({ handle, initial }: Service<State>, random: Random.Random): Answer => {
  let state = initial
  return (from, body) => {
    const [next, reply] = handle(state, { from, body }, random)
    state = next
    return reply
  }
}

/**
 * Calls that this service answers, in memory and at once, whatever name is called. Its randomness comes from `Random`.
 */
export const layerRpc = <State>(service: Service<State>): Layer.Layer<Rpc.Rpc> =>
  Layer.unwrap(
    Effect.map(Random.Random, (random) => {
      const answer = start(service, random)
      return Rpc.Rpc.layerTest((dest, body) =>
        Effect.suspend(() => {
          const reply = answer("n0", body)
          if (reply === undefined) return Effect.never
          const called = { dest, request: body.type }
          return isError(reply) ? Effect.fail(CallError.fromReply(called, reply)) : Effect.succeed(reply)
        })
      )
    })
  )
