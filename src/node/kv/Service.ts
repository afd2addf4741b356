/**
 * The server side of a service such as Maelstrom's `seq-kv`. It answers nodes and clients, but is not a node itself.
 *
 * A service is a pure state machine: (state, request, random) → (state, reply). {@link start} runs that machine and
 * holds its state, both in the simulated world and in the in-memory layers for tests.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Rpc from "../runtime/loop/Rpc.ts"
import type { Bodies, NodeId, Tagged, WireBody } from "../protocol/Message.ts"
import type { RawBody } from "../protocol/Wire.ts"

/** A request and its sender. */
export interface Request<Body> {
  readonly from: NodeId
  readonly body: Body
}

/** The definition of a service. */
export interface Definition<State, Body extends Tagged, Reply extends WireBody> {
  /** The service's address: the `dest` of messages to it. */
  readonly name: NodeId
  /** The requests that it accepts: `Message.union(…)`. */
  readonly requests: Bodies<Body>
  readonly initial: State
  /** Answers a request. It must be pure, except that it may take numbers from `random`. */
  readonly step: (state: State, request: Request<Body>, random: Random.Random) => readonly [state: State, reply: Reply]
}

/** A service, with its request type erased. */
export interface Service<State> {
  readonly name: NodeId
  readonly initial: State
  /** Handles any body. As in Maelstrom, an invalid request gets no reply, so the reply is undefined. */
  readonly handle: (
    state: State,
    request: Request<RawBody>,
    random: Random.Random
  ) => readonly [state: State, reply: WireBody | undefined]
}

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
  return { name, initial, handle }
}

/** A running service. It returns the reply, or undefined if there is none. */
export type Answer = (from: NodeId, body: RawBody) => WireBody | undefined

/** Starts a service in its initial state. */
export const start = <State>({ handle, initial }: Service<State>, random: Random.Random): Answer => {
  let state = initial
  return (from, body) => {
    const [next, reply] = handle(state, { from, body }, random)
    state = next
    return reply
  }
}

/**
 * An `Rpc` layer that routes every call to this service, in memory and without delay. The service takes its randomness
 * from `Random`.
 */
export const layerRpc = <State>(service: Service<State>): Layer.Layer<Rpc.Rpc> =>
  Layer.unwrap(
    Effect.map(Random.Random, (random) => {
      const answer = start(service, random)
      return Rpc.Rpc.layerTest((_dest, body) =>
        Effect.suspend(() => {
          // The copies keep the caller from changing the service's state, as a network would.
          const reply = answer("n0", structuredClone(body))
          return reply === undefined ? Effect.never : Effect.succeed(structuredClone(reply))
        })
      )
    })
  )
