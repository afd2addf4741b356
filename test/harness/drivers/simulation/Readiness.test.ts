/**
 * The history has every change of a node's readiness.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Readiness from "../../../../src/node/runtime/cluster/Readiness.ts"

/** It leaves service with the topology, and enters it again with the first read. */
const behind = Component.layer({
  name: "behind",
  requests: Message.union(Message.body("topology", {}), Message.body("read", {})),
  sends: Message.union(Message.body("topology_ok", {})),
  initial: Readiness.stale("behind"),
  step: (state, input) => {
    if (input._tag !== "Received") return [state, []]
    return input.message.type === "topology"
      ? [Readiness.catchingUp("behind"), [{ _tag: "Reply", body: { type: "topology_ok" } as const }]]
      : [Readiness.stale("behind"), []]
  },
  health: (readiness) => ({ notCurrent: readiness.reason, readiness, undelivered: 0, isDraining: false })
})

it.live("the history records each change of a node's readiness, even if the reason stays the same", () =>
  Effect.gen(function* () {
    const scenario: Scenario.Scenario = { ...Scenario.defaults, node_count: 1, time_limit: 1000, publish: true }
    const { history } = yield* Simulation.simulate({ scenario, parts: behind })
    assert.deepStrictEqual(
      history.readiness?.filter(({ reason }) => reason === "behind").map(({ isReady }) => isReady),
      [true, false, true]
    )
  })
)
