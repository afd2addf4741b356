import { assert, it } from "@effect/vitest"
import { proven } from "../../../../src/harness/checker/set/SetFindings.ts"
import { read } from "../Histories.ts"

it("a value is proven missing only at the nodes that answered their final read", () => {
  const nodes = ["n0", "n1", "n2"]
  const operations = ["n1", "n2"].map((node) => read([], 100, { node, final: true }))
  const incomplete = [1, 2, 3].map((value) => ({ value, nodes: nodes.slice(0, value) }))
  assert.deepStrictEqual(proven({ nodes, operations }, { lost: [], incomplete }).incomplete, [
    { value: 2, nodes: ["n1"] },
    { value: 3, nodes: ["n1", "n2"] }
  ])
})
