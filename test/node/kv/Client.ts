/**
 * Helpers that call a service directly, with seeded randomness.
 */
import * as Effect from "effect/Effect"
import type { WireBody } from "../../../src/node/protocol/Message.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as Service from "../../../src/node/kv/Service.ts"
import { seeded } from "../gossip/Seeded.ts"

/** Starts a service, and returns a function that calls it as a given node. It throws if there is no reply. */
export const start = <State>(service: Service.Service<State>, seed: string | number) =>
  Effect.map(seeded(seed), (random) => {
    const answer = Service.start(service, random)
    return (from: string, body: WireBody): WireBody => {
      const reply = answer(from, body)
      if (reply === undefined) throw new Error(`${service.name} does not answer ${JSON.stringify(body)}`)
      return reply
    }
  })

export const read = (key: Value) => ({ type: "read", key })
export const write = (key: Value, value: Value) => ({ type: "write", key, value })
export const cas = (key: Value, from: Value, to: Value) => ({ type: "cas", key, from, to })
