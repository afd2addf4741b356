/** The log of simulated nodes. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestConsole from "effect/testing/TestConsole"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import { layerLog } from "../../../node/runtime/Cluster.ts"
import { live, run } from "../../../process/Executable.ts"

const parts = Layer.merge(Gossip.layer, Layer.effectDiscard(Effect.logWarning("started")))

it.effect("a Logger around a simulation gets the nodes' lines, and without one the simulation is quiet", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const simulation = Simulation.run({ scenario: { ...Scenario.defaults, node_count: 2, time_limit: 200 }, parts })
    yield* Effect.andThen(simulation, Effect.provide(simulation, layerLog(log)))
    assert.deepStrictEqual(log, ["started", "started"])
    assert.isEmpty([...(yield* TestConsole.logLines), ...(yield* TestConsole.errorLines)])
  })
)

it.effect("a Logger does not change a run in which nodes log their readiness", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const scenario: Scenario.Scenario = {
      ...Scenario.defaults,
      node_count: 3,
      publish: true,
      timer_lateness: 5,
      nemesis: ["partition", "crash"],
      nemesis_interval: 10_000,
      time_limit: 40_000,
      rate: 2
    }
    const simulation = Effect.map(Simulation.run({ scenario, parts: Gossip.layer }), JSON.stringify)
    assert.isTrue((yield* Effect.provide(simulation, layerLog(log))) === (yield* simulation))
    assert.match(log.join(), /not current/)
  })
)

it.live("the command simulate does not print the nodes' log", () =>
  live(
    Effect.map(
      run("", { args: "simulate --publish --nemesis disconnect --nemesis-interval 3".split(" ") }),
      ({ stderr, stdout }) => {
        assert.include(stdout, "verdict")
        assert.notMatch(stderr, /level=/)
      }
    )
  )
)
