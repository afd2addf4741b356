/** A simulated cluster whose clients write through `Gossip.add`. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { Broadcast, BroadcastOk, Read, ReadOk } from "../../../src/node/protocol/Broadcast.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"

/** Broadcast by handlers on top of gossip, so that the simulator's clients reach `add`. */
const broadcastByAdd = Layer.mergeAll(
  Handler.layer({
    request: Broadcast,
    sends: [BroadcastOk],
    override: true,
    handle: Effect.fnUntraced(function* ({ message: value }, { reply }) {
      yield* Effect.orDie((yield* Gossip).add(value))
      return [reply({ type: "broadcast_ok" })]
    })
  }),
  Handler.layer({
    request: Read,
    sends: [ReadOk],
    override: true,
    handle: Effect.fnUntraced(function* (_, { reply }) {
      return [reply({ type: "read_ok", messages: yield* (yield* Gossip).known })]
    })
  })
).pipe(Layer.provideMerge(Gossip.layer))

/** Runs five nodes under partitions, crashes and pauses. */
export const assertLosesNothing = Effect.fnUntraced(function* (seed: number, timeLimitMs: number) {
  const scenario: Scenario.Scenario = {
    ...Scenario.defaults,
    seed,
    node_count: 5,
    rate: 20,
    time_limit: timeLimitMs,
    nemesis: ["partition", "crash", "pause"],
    nemesis_interval: 1000
  }
  const { verdict } = yield* Simulation.simulate({ scenario, parts: broadcastByAdd })
  assert.deepStrictEqual(verdict.defects, [])
  assert.deepStrictEqual([verdict.valid, verdict.complete], [true, true])
})
