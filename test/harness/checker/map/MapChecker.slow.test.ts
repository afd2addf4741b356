/**
 * The map checker on a long history.
 */
import { assert, it } from "@effect/vitest"
import { anomalies, get, gossip, nodes, put } from "./Histories.ts"

it("the map checker finds a lost put among 60,000 operations on one key", () => {
  const rounds = Array.from({ length: 30_000 }, (_, index) => {
    const [node = "", next = ""] = [nodes[index % 3], nodes[(index + 1) % 3]]
    const written = put(node, 10 * index, index)
    return { operations: [written, get(next, 10 * index + 5, [written])], message: gossip(node, next, 10 * index + 2) }
  })
  const operations = rounds.flatMap((round) => round.operations)
  const messages = rounds.map(({ message }) => message)
  assert.deepStrictEqual(anomalies([...operations, get("n2", 600_000, [])], { messages }), ["lost-put"])
})
