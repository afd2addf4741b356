/**
 * A fault that was asked for has an effect, with every seed.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import * as Stubs from "../drivers/Stubs.ts"
import { warningsOf } from "./Talkers.ts"

const seeds = Array.from({ length: 20 }, (_, seed) => seed + 1)

describe("faults that have an effect", () => {
  it.effect.each([2, 3, 5])(
    "a counter without retries fails under partitions of %i nodes, with every seed",
    (node_count) =>
      Effect.gen(function* () {
        const counter: Stubs.Stub = ({ peers, reply, send }) => {
          let value = 0
          return (message) => {
            const { delta = 0, type } = message.body
            value += Number(delta)
            if (type === "add") for (const peer of peers) send(peer, { type: "tell", delta })
            if (type !== "tell") reply(message, type === "read" ? { value } : {})
          }
        }
        for (const seed of seeds) {
          const { verdict } = yield* Stubs.run(gCounter, counter, {
            node_count,
            nemesis: ["partition"],
            rate: 20,
            seed
          })
          assert.isFalse(verdict.valid, `seed ${seed}`)
          assert.isUndefined(verdict.ineffective_faults)
        }
      })
  )

  it.effect("ids from a counter in memory repeat under kill, with every seed", () =>
    Effect.gen(function* () {
      const ids: Stubs.Stub = ({ node, reply }) => {
        let count = 0
        return (message) => reply(message, { id: `${node}-${count++}` })
      }
      for (const seed of seeds) {
        const { verdict } = yield* Stubs.run(uniqueIds, ids, { nemesis: ["kill"], time_limit: 20_000, seed })
        assert.isFalse(verdict.valid, `seed ${seed}`)
      }
    })
  )

  it.effect.each(["pause", "kill"] as const)("a single correct node is valid under %s, with every seed", (kind) =>
    Effect.gen(function* () {
      for (const seed of seeds) assert.isEmpty(yield* warningsOf("nobody", { node_count: 1, nemesis: [kind], seed }))
    })
  )
})
