/** The schemas of Maelstrom's broadcast workload: what they accept, and that a topology is not copied. */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Broadcast from "../../../src/node/protocol/Broadcast.ts"
import * as Issue from "../../../src/node/protocol/Issue.ts"

const topology = Schema.decodeUnknownResult(Broadcast.Topology)

const reasonOf = (input: unknown) => {
  const result = topology(input)
  return Result.isFailure(result) ? Issue.format(result.failure.issue) : undefined
}

describe("Broadcast", () => {
  it("a topology is checked but not copied", () => {
    const neighbours = { n1: ["n2"], n2: ["n1"] }
    assert.strictEqual(Result.getOrThrow(topology({ type: "topology", topology: neighbours })).topology, neighbours)
  })

  it("the topology of a node named __proto__ is kept", () => {
    const decoded = Result.getOrThrow(topology(JSON.parse(`{"type": "topology", "topology": {"__proto__": ["n1"]}}`)))
    assert.deepStrictEqual(Object.keys(decoded.topology), ["__proto__"])
  })

  it.each([
    [{ type: "topology" }, /^topology: /],
    [{ type: "topology", topology: [] }, /^topology: /],
    [{ type: "topology", topology: { n1: "n2" } }, /^topology\.n1: /],
    [{ type: "topology", topology: { n1: ["n2", 3] } }, /^topology\.n1\.1: /]
  ])("the topology %j is refused, and the error names the path of the wrong field", (input, reason) => {
    assert.match(String(reasonOf(input)), reason)
  })

  it("a broadcast may have any JSON as its value, null included, but must have one", () => {
    const isBroadcast = Schema.is(Broadcast.Broadcast)
    for (const message of [null, 0, "", [], { a: [1] }]) assert.isTrue(isBroadcast({ type: "broadcast", message }))
    assert.isFalse(isBroadcast({ type: "broadcast" }))
    assert.isFalse(isBroadcast({ type: "broadcast", message: Number.NaN }))
  })
})
