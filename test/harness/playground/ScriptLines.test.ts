/**
 * What the playground reads from the lines of a script, and changes in them.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { simulate } from "../../../src/harness/playground/Engine.ts"
import { canHeal, fit } from "../../../src/harness/playground/ScriptLines.ts"
import { scenes } from "../../../src/harness/playground/Scenes.ts"

it("a node can be healed only between a fault of the script and its end", () => {
  const script = ["5000 heal n1", "1000 pause n1", '2000 broadcast n1 "heal"', "500 crash n10", "6000 broadcast n1 7"]
  const healable = [900, 1000, 1001, 3000, 5001, 7000].filter((atMs) => canHeal(script, "n1", atMs))
  assert.deepStrictEqual(healable, [1001, 3000])
})

it("a script that is fitted to a smaller and shorter run keeps its values as they are", () => {
  const script = ["1000 cut-off n14", '2500 broadcast n4 "a n9"', "3000 broadcast n1 7", "5000 heal n14"]
  assert.deepStrictEqual(fit(script, 3, 2000), ["1000 cut-off n2", '2500 broadcast n2 "a n9"', "3000 broadcast n1 7"])
  assert.deepStrictEqual(fit(script, 15, 10_000), script)
})

it.effect.each([1, 2, 3])("every scene still has its values and its faults with %i nodes", (nodeCount) =>
  Effect.gen(function* () {
    for (const { flags, script } of scenes) {
      const play = { flags: { ...flags, "node-count": String(nodeCount) }, script: fit(script, nodeCount, 10_000) }
      const { columns } = yield* simulate(play, () => Effect.void)
      assert.isNotEmpty(columns.values)
      // A single node cannot be cut off from others.
      if (nodeCount > 1) assert.lengthOf(columns.faults, script.filter((line) => line.includes("heal")).length)
    }
  })
)
