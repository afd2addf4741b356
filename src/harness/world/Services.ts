/**
 * Maelstrom's services within a run. They are up from the start, never fail, and reply at once.
 *
 * A service's random choices for a request, such as how stale a read is, are seeded by the request's `MessageName`. So
 * removing other requests from the run does not change these random numbers.
 */
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Result from "effect/Result"
import type { Transmission } from "../history/History.ts"
import { print } from "../../node/protocol/JsonText.ts"
import { sealNumbers, unseal } from "../../node/protocol/Literals.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Wire from "../../node/protocol/Wire.ts"
import { all, type Startable } from "../../node/kv/Services.ts"
import type { Frame } from "./network/Network.ts"
import { deriveRng } from "./Rng.ts"

/** The services of a run. */
export interface Services {
  /** Maps each service to its colocated node, whose network faults it shares; undefined if it is exempt from faults. */
  readonly colocations: ReadonlyMap<NodeId, NodeId | undefined>
  /** Hands a message to a service, which replies to every request that it knows. */
  readonly receive: (transmission: Transmission) => void
}

/** Starts the services. `send` is called with their replies. */
export const make = Effect.fnUntraced(function* (options: {
  readonly nodes: ReadonlyArray<NodeId>
  readonly settings: { readonly seed: number; readonly service_faults: boolean }
  readonly send: (frame: Frame) => void
  readonly rngOf: (message: Frame) => Random.Random
  readonly offered?: ReadonlyArray<Startable> | undefined
}) {
  const { nodes, offered = all, rngOf, send, settings } = options
  let current: Random.Random | undefined
  const ofCurrentRequest = (fallback: Random.Random): Random.Random => ({
    nextDoubleUnsafe: () => (current ?? fallback).nextDoubleUnsafe(),
    nextIntUnsafe: () => (current ?? fallback).nextIntUnsafe()
  })
  const started = yield* Effect.forEach(offered, ({ name, start }) =>
    Effect.map(deriveRng(settings.seed, `service/${name}`), (random) => {
      const colocatedWith = nodes[Math.floor(random.nextDoubleUnsafe() * nodes.length)]
      return {
        name,
        colocatedWith: settings.service_faults ? colocatedWith : undefined,
        answer: start(ofCurrentRequest(random))
      }
    })
  )
  const byName = new Map(started.map((service) => [service.name, service]))
  return {
    colocations: new Map(started.map(({ colocatedWith, name }) => [name, colocatedWith])),
    receive: (transmission) => {
      const { dest: src, src: dest, text } = transmission
      const service = byName.get(src)
      // Protect numbers from the JSON parser, which would round a nanosecond timestamp, and would turn 1.0 into 1.
      const request = Wire.envelope(sealNumbers(text))
      if (service === undefined || Result.isFailure(request)) return
      current = rngOf(transmission)
      const body = service.answer(dest, request.success.body)
      if (body === undefined) return
      // As in Maelstrom, a request's `msg_id` and `in_reply_to` are not validated. Many libraries put `in_reply_to`
      // into requests too, as null or 0.
      const id = request.success.body["msg_id"] ?? null
      send({ src, dest, type: body.type, text: unseal(print({ src, dest, body: { ...body, in_reply_to: id } })) })
    }
  } satisfies Services
})
