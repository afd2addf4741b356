/**
 * Nodes that talk to their peers, to a service or to nobody, so that faults have or lack messages to affect.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import * as Stubs from "../drivers/Stubs.ts"

/** An echo node that also writes to its peers, to `seq-kv` or to nobody for each request. */
export const talkingTo =
  (whom: "peers" | "seq-kv" | "nobody"): Stubs.Stub =>
  ({ peers, reply, send }) =>
  (message) => {
    const { echo: payload, type } = message.body
    if (type === "init" || type === "echo") reply(message, type === "echo" ? { echo: payload } : {})
    if (type !== "echo") return
    for (const dest of whom === "peers" ? peers : whom === "nobody" ? [] : [whom]) {
      send(dest, { type: "read", key: payload, msg_id: 1 })
    }
  }

/** The warnings about faults without effect, in a run that must not be invalid. */
export const warningsOf = (whom: Parameters<typeof talkingTo>[0], scenario: Partial<Driver.Scenario>) =>
  Effect.map(Stubs.run(echo, talkingTo(whom), { rate: 50, ...scenario }), ({ verdict }) => {
    assert.notStrictEqual(verdict.valid, false)
    return (verdict.ineffective_faults ?? []).map(({ text }) => text)
  })
