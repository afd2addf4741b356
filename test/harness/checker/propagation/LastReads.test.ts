/** The last read of each node. */
import { assert, it } from "@effect/vitest"
import { lastReads } from "../../../../src/harness/checker/propagation/LastReads.ts"
import { nodeIds } from "../../../../src/harness/drivers/Scenario.ts"
import { history, read } from "../Histories.ts"

it("the last reads are found in one pass over the operations, however many nodes there are", () => {
  const nodes = nodeIds(100)
  let visits = 0
  const operations = nodes.map((node, index) =>
    Object.defineProperty(read([index], 0), "node", { get: () => (visits++, node) })
  )
  const found = lastReads(history(operations, { nodes }))
  assert.deepStrictEqual(
    found.map(({ shown }) => [...shown].join()),
    nodes.map((_, index) => String(index))
  )
  assert.isAtMost(visits, 2 * nodes.length)
})
