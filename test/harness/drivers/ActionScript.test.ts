/**
 * How the lines of a script change a scenario, and which lines are rejected.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { applyScript } from "../../../src/harness/drivers/ActionScript.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import { assertMentions } from "../../Mentions.ts"

const scenario = { ...Scenario.defaults, node_count: 3, time_limit: 5000, quiet: 1000 }

describe("a script", () => {
  it.effect("a script injects faults that last until the node is healed, or else until clients stop", () =>
    Effect.gen(function* () {
      const { faults, requests } = yield* applyScript(scenario, [
        "4000 heal n1",
        "1000 cut-off n1",
        "",
        "  1500   pause n2",
        "2000 heal n0",
        "3000.5 wipe n1"
      ])
      assert.deepStrictEqual(faults, [
        { fault: Fault.Partition({ groups: [["n1"], ["n0", "n2"]] }), from: 1000, to: 4000 },
        { fault: Fault.Pause({ nodes: ["n2"] }), from: 1500, to: 5000 },
        { fault: Fault.Amnesia({ nodes: ["n1"] }), from: 3000.5, to: 4000 }
      ])
      assert.deepStrictEqual(requests, [])
    })
  )

  it.effect("a script broadcasts any JSON exactly as written", () =>
    Effect.gen(function* () {
      const { requests } = yield* applyScript(scenario, ['5500 broadcast n0 {"two  spaces": ["a  b", 1.50]}'])
      const message = { "two  spaces": ["a  b", 1.5] }
      const request = { type: "broadcast", message }
      assert.deepStrictEqual(requests, [{ at: 5500, node: "n0", request }])
    })
  )

  it.effect.each<readonly [line: string, facts: ReadonlyArray<string>]>([
    ["crash n0", ["time", "ms"]],
    ["1 sing n0", ["broadcast, pause, crash, wipe, cut-off, restore, leave, join or heal"]],
    ["1 constructor n0", ["broadcast, pause, crash, wipe, cut-off, restore, leave, join or heal"]],
    ["1 crash n3", ["n0", "n2"]],
    ["1 crash n0 n1", ["1 crash n0"]],
    ["1 restore n0", ["age", "1 restore n0 1500"]],
    ["1 restore n0 0", ["age"]],
    ["0 join n0", ["0 ms"]],
    ["5000 crash n0", ["5,000 ms"]],
    ["6000 broadcast n0 1", ["6,000 ms"]],
    ["1 broadcast n0", ["JSON"]],
    ["1 broadcast n0 9007199254740993", ["value", "2^53"]]
  ])("a script is refused for the line “%s”", ([line, facts]) =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(applyScript(scenario, ["1 heal n0", line]))
      assertMentions(message, "line 2", JSON.stringify(line), ...facts)
    })
  )
})
