/**
 * A run under manual control, compared with the same run as a scripted scenario.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import * as Run from "../../../../src/harness/drivers/simulation/Run.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { InvalidOptions } from "../../../../src/harness/world/ClusterError.ts"
import { Fault, type History } from "../../../../src/harness/history/History.ts"
import { assertMentions } from "../../../Mentions.ts"
import { alone, asText, scenario, start } from "./ManualRuns.ts"

describe("a manual run", () => {
  it.effect(
    "a manual run stands still until it is advanced, and then runs exactly the events before the given time",
    () =>
      Effect.gen(function* () {
        const run = yield* start({ nemesis: [], rate: 0.001, latency: 100 })
        yield* run.advance(1000)
        yield* run.ask("n0", { type: "broadcast", message: "x" })
        const types = Effect.map(run.history, ({ transmissions }) =>
          transmissions.filter(({ sent }) => sent >= 1000).map(({ fate, type }) => [type, fate._tag])
        )
        assert.deepStrictEqual(yield* types, [["broadcast", "InFlight"]])
        yield* run.advance(1100)
        assert.deepInclude(yield* types, ["gossip", "InFlight"])
        assert.notDeepInclude(yield* types, ["gossip", "Delivered"])
        yield* run.advance(1100.001)
        assert.deepInclude(yield* types, ["gossip", "Delivered"])
        assert.deepStrictEqual([yield* run.now, yield* run.isOver], [1100.001, false])
      })
  )

  it.effect("with topology 'own', each node gets only its own neighbours, and the operations are the same", () =>
    Effect.gen(function* () {
      const of = (topology: "whole" | "own") =>
        Effect.flatMap(
          Run.start({ scenario, parts: Gossip.layer, workload: broadcast, topology }),
          ({ finish }) => finish
        )
      const full = yield* of("whole")
      const own = yield* of("own")
      const topologies = ({ transmissions }: History) =>
        transmissions.flatMap(({ dest, text, type }): ReadonlyArray<readonly [string, ReadonlyArray<string>]> =>
          type === "topology" ? [[dest, Object.keys(JSON.parse(text).body.topology)]] : []
        )
      assert.deepStrictEqual(
        topologies(full),
        full.nodes.map((node) => [node, full.nodes])
      )
      assert.deepStrictEqual(
        topologies(own),
        own.nodes.map((node) => [node, [node]])
      )
      assert.deepStrictEqual(own.operations, full.operations)
    })
  )

  it.effect("a manual run records a fault from its injection until it is ended", () =>
    Effect.gen(function* () {
      const run = yield* start({ nemesis: [] })
      yield* run.advance(500)
      const cut = yield* run.inflict(alone)
      yield* run.advance(800)
      assert.deepStrictEqual((yield* run.history).faults, [{ fault: alone, from: 500, to: 800 }])
      yield* cut.end
      yield* cut.end
      const { faults } = yield* run.finish
      assert.deepStrictEqual(faults, [{ fault: alone, from: 500, to: 800 }])
    })
  )

  it.effect("a manual run equals its script with several simultaneous actions, including crashes", () =>
    Effect.gen(function* () {
      const message = (value: string) => ({ type: "broadcast", message: value }) as const
      const down = Fault.Crash({ nodes: ["n1"] })
      const slow = Fault.Pause({ nodes: ["n0"] })
      const run = yield* Run.start({ scenario, parts: Gossip.layer, workload: broadcast, disks: true })
      yield* run.advance(1000)
      const crash = yield* run.inflict(down)
      const pause = yield* run.inflict(slow)
      yield* run.ask("n0", message("a"))
      yield* run.ask("n2", message("b"))
      yield* run.advance(2000)
      yield* crash.end
      yield* pause.end
      yield* run.ask("n0", message("c"))
      yield* run.ask("n1", message("d"))
      const manual = yield* run.finish

      const script = {
        ...scenario,
        faults: [down, slow].map((fault) => ({ fault, from: 1000, to: 2000 })),
        requests: [
          { at: 1000, node: "n0", request: message("a") },
          { at: 1000, node: "n2", request: message("b") },
          { at: 2000, node: "n0", request: message("c") },
          { at: 2000, node: "n1", request: message("d") }
        ]
      }
      const scripted = yield* Simulation.run({ scenario: script, parts: Gossip.layer })
      assert.strictEqual(asText(manual), asText(scripted))
    })
  )

  it.effect("a manual run rejects a crash unless nodes have disks, or `disks` is explicitly false", () =>
    Effect.gen(function* () {
      const crash = Fault.Crash({ nodes: ["n1"] })
      const refused = yield* Effect.flip((yield* start()).inflict(crash))
      assert.match(refused.message, /^Crash: the nodes have no disks, .*; start with disks: true$/)
      yield* (yield* start({ nemesis: ["crash"] })).inflict(crash)
      for (const disks of [true, false]) {
        const run = yield* Run.start({ scenario, parts: Gossip.layer, workload: broadcast, disks })
        yield* run.inflict(crash)
      }
    })
  )

  it.effect("a manual run rejects a fault on an unknown node, and a request that the workload does not know", () =>
    Effect.gen(function* () {
      const run = yield* start()
      const unknownNode = yield* Effect.flip(run.inflict(Fault.Pause({ nodes: ["n9"] })))
      assert.instanceOf(unknownNode, InvalidOptions)
      assertMentions(unknownNode.message, "Pause", "n9", "n0", "n4")
      const node = yield* Effect.flip(run.ask("n9", { type: "read" }))
      assertMentions(node.message, "n9", "n0", "n4")
      const script = { ...scenario, requests: [{ at: 1, node: "n0", request: { type: "sing" } }] }
      const unknown = yield* Effect.flip(Simulation.run({ scenario: script, parts: Gossip.layer }))
      assert.match(String(unknown), /makes a request sing, which is not among its calls/)
    })
  )
})
