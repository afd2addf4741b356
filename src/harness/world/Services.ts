/**
 * Maelstrom's services in a run. They are there from the start, they never fail, and they answer at once.
 *
 * Each draws its chance from a source of its own. So a run that does not use a service is the same as if there were none.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { Transmission } from "../history/History.ts"
import { print } from "../../protocol/JsonText.ts"
import { sealNumbers, unseal } from "../../protocol/Literals.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Wire from "../../protocol/Wire.ts"
import { all, type Startable } from "../../services/Services.ts"
import type { Frame } from "./Network.ts"
import { deriveRng } from "./Rng.ts"

/** The services of a run. */
export interface Services {
  /** Their names, each with the node that it is beside; undefined if no fault of the network affects it. */
  readonly places: ReadonlyMap<NodeId, NodeId | undefined>
  /** Hands a message to a service, which replies unless the message wants no reply. */
  readonly receive: (transmission: Transmission) => void
}

/** Starts the services; `send` takes their replies. */
export const make = Effect.fnUntraced(function* (options: {
  readonly nodes: ReadonlyArray<NodeId>
  readonly settings: { readonly seed: number; readonly service_faults: boolean }
  readonly send: (frame: Frame) => void
  readonly offered?: ReadonlyArray<Startable> | undefined
}) {
  const { nodes, offered = all, send, settings } = options
  const started = yield* Effect.forEach(offered, ({ name, start }) =>
    Effect.map(deriveRng(settings.seed, `service/${name}`), (random) => {
      const place = nodes[Math.floor(random.nextDoubleUnsafe() * nodes.length)]
      return { name, place: settings.service_faults ? place : undefined, answer: start(random) }
    })
  )
  const byName = new Map(started.map((service) => [service.name, service]))
  return {
    places: new Map(started.map(({ name, place }) => [name, place])),
    receive: ({ dest: src, src: dest, text }) => {
      const service = byName.get(src)
      // Programs keep times in nanoseconds, which JavaScript's numbers do not hold.
      const request = Wire.envelope(sealNumbers(text))
      if (service === undefined || Result.isFailure(request)) return
      const { in_reply_to: replied, msg_id: id } = request.success.body
      // Nobody answers a reply.
      if (replied !== undefined) return
      const body = service.answer(dest, request.success.body)
      if (body === undefined || id === undefined) return
      send({ src, dest, type: body.type, text: unseal(print({ src, dest, body: { ...body, in_reply_to: id } })) })
    }
  } satisfies Services
})
