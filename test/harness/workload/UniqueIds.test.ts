/**
 * Maelstrom's unique-ids workload: handwritten histories, and nodes that keep its rule or break it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Example from "../../../docs/examples/unique-ids.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { Generate, GenerateOk, uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { answered, happened, unanswered } from "./Operations.ts"

const made = (id: Value, node = "n0") => answered({ type: "generate" }, { type: "generate_ok", id }, { node })

const silent = unanswered({ type: "generate" }, "info")

const { reply } = Output.of<typeof GenerateOk.Type>()

/** Nodes whose ids are a prefix and a counter. */
const counting = (prefix: (self: string) => string) =>
  Component.layer({
    name: "ids",
    requests: Message.union(Generate),
    sends: Message.union(GenerateOk),
    initial: 0,
    step: (count, input, { self }) =>
      input._tag === "Received"
        ? [count + 1, [reply({ type: "generate_ok", id: `${prefix(self)}${count}` })]]
        : [count, []]
  })

const scenario: Scenario.Scenario = {
  ...Scenario.defaults,
  rate: 50,
  nemesis: ["amnesia", "partition"],
  nemesis_interval: 2000
}

describe("unique-ids", () => {
  it("the workload unique-ids is valid if no two ids are equal, and reports their range", () => {
    const { figures, ids, problems, valid } = uniqueIds.check(
      happened([made(10), made("a"), made(9), silent, made([1]), made("10")])
    )
    assert.strictEqual(valid, true)
    assert.deepStrictEqual(problems, [])
    assert.deepStrictEqual(figures, { ids: 5, duplicated: 0 })
    assert.deepStrictEqual(ids.range, [9, [1]])
  })

  it("the workload unique-ids is not valid if an id was generated twice, as JSON compares them, and says by whom", () => {
    const { ids, problems, valid } = uniqueIds.check(
      happened([made({ a: 1, b: 2 }, "n1"), made({ b: 2, a: 1 }, "n2"), made(7), made("7")])
    )
    assert.strictEqual(valid, false)
    assertEachMentions(problems, ["n1", "n2", '{"a":1,"b":2}'])
    assert.deepStrictEqual(ids.duplicated, [{ id: { a: 1, b: 2 }, nodes: ["n1", "n2"] }])
  })

  it("the workload unique-ids is unknown if there is no id", () => {
    const { ids, valid } = uniqueIds.check(happened([silent]))
    assert.strictEqual(valid, "unknown")
    assert.isNull(ids.range)
  })

  it.live("the workload unique-ids holds for the built-in nodes, even when they lose their memory", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* Simulation.simulate({
        scenario,
        parts: Example.parts,
        workload: uniqueIds
      })
      assert.isTrue(history.faults.some(({ fault }) => fault._tag === "Amnesia"))
      assert.strictEqual(verdict.valid, true)
      assert.isAbove(verdict.ids.acknowledged_count, 300)
    })
  )

  it.live("the workload unique-ids is not valid if nodes count from 0 and leave their names out of the ids", () =>
    Effect.gen(function* () {
      const { verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, nemesis: [] },
        parts: counting(() => ""),
        workload: uniqueIds
      })
      assert.strictEqual(verdict.valid, false)
      assertMentions(verdict.problems[0], '"0"', "5")
    })
  )

  it.live("the workload unique-ids is not valid if nodes count from 0 again when they have lost their memory", () =>
    Effect.gen(function* () {
      const parts = counting((self) => `${self}-`)
      const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: uniqueIds })
      assert.strictEqual(verdict.valid, false)
      const crashing = { ...scenario, nemesis: ["crash" as const] }
      assert.isFalse((yield* Simulation.simulate({ scenario: crashing, parts, workload: uniqueIds })).verdict.valid)
    })
  )
})
