/**
 * The data of the page, compared with what happened in the run.
 */
import { assert, describe, it } from "@effect/vitest"
import { Fault } from "../../../../src/harness/history/History.ts"
import { pageData } from "../../../../src/harness/report/page/PageData.ts"
import { broadcast, read } from "../../checker/Histories.ts"
import { happened, losing, message } from "./Runs.ts"

const chartsOf = (history: Parameters<typeof happened>[0]) => pageData(happened(history), "").charts

describe("the page data", () => {
  it("the page data has a coverage curve that rises when a node learns a value", () => {
    const { curves } = chartsOf({
      transmissions: [
        message(0, ["c0", "n0"], "broadcast", 1),
        message(20, ["n0", "n1"], "gossip", 1),
        message(500, ["c0", "n0"], "broadcast", 2)
      ]
    })
    assert.deepStrictEqual(curves, {
      after: [0, 20],
      mean: [0.5, 0.75],
      low: [0.5, 0.5],
      high: [0.5, 0.5],
      everywhere: [0, 0.5]
    })
  })

  it("the page data has a coverage curve that can be seen if every node learned every value at once", () => {
    const { curves } = chartsOf({
      transmissions: [message(7, ["c0", "n0"], "broadcast", 1), message(7, ["n0", "n1"], "gossip", 1)]
    })
    assert.deepStrictEqual(curves, { after: [0, 1], mean: [1, 1], low: [1, 1], high: [1, 1], everywhere: [1, 1] })
  })

  it("the page data has no coverage curve if there was no value", () => {
    assert.isUndefined(chartsOf({ transmissions: [] }).curves)
  })

  it("the page data counts messages between nodes by type and time, and the dropped ones apart", () => {
    const { traffic } = chartsOf({
      transmissions: [
        message(0, ["c0", "n0"], "broadcast", 1),
        message(50, ["n1", "n0"], "hello", 1),
        message(60, ["n0", "n1"], "gossip", 1),
        message(99, ["n0", "n1"], "gossip", 2, { _tag: "Dropped", at: 99, why: "loss" }),
        message(250, ["n1", "n0"], "gossip", 2)
      ]
    })
    assert.deepStrictEqual(traffic, {
      bucket: 100,
      from: [0, 100, 200],
      types: [
        { type: "gossip", counts: [2, 0, 1] },
        { type: "hello", counts: [1, 0, 0] }
      ],
      dropped: [1, 0, 0]
    })
  })

  it("the page data has longer buckets for a longer run, up to the end of the last fault", () => {
    const { traffic } = chartsOf({
      transmissions: [message(0, ["n0", "n1"], "gossip", 1)],
      faults: [{ fault: Fault.Loss({ share: 0.3 }), from: 0, to: 3_600_000 }]
    })
    assert.strictEqual(traffic.bucket, 20_000)
    assert.strictEqual(traffic.from.at(-1), 3_600_000)
  })

  it("the page data has a row for each type of message, from nodes and from clients", () => {
    const { types } = pageData(
      happened({
        transmissions: [
          message(0, ["c0", "n0"], "broadcast", 1),
          message(10, ["n0", "n1"], "gossip", 1),
          message(20, ["n0", "n1"], "gossip", 1, { _tag: "Dropped", at: 20, why: "crash" })
        ]
      }),
      ""
    )
    assert.deepStrictEqual(types, [
      { type: "gossip", betweenNodes: 2, withClients: 0, dropped: 1 },
      { type: "broadcast", betweenNodes: 0, withClients: 1, dropped: 0 }
    ])
  })

  it("the page data has a row for each value with problems, with the nodes that miss it", () => {
    assert.deepStrictEqual(pageData(losing({ b: 1, a: 2 }), "").values?.problems, [
      { value: '{"a":2,"b":1}', what: "lost, missing at the end", nodes: ["n0", "n1"] }
    ])
  })

  it("the page and the verdict call a value missing only if a final read lacks it", () => {
    const reads = [read([1, 1], 100, { final: true }), read([1, 2], 101, { node: "n1", final: true })]
    const run = happened({ operations: [broadcast(1, [0, 10]), broadcast(2, [0, 10]), ...reads] })
    assert.sameDeepMembers(
      [...(pageData(run, "").values?.problems ?? [])],
      [
        { value: "1", what: "shown more than once by a read", nodes: [] },
        { value: "2", what: "missing at the end", nodes: ["n0"] }
      ]
    )
    assert.match(run.verdict.problems.join("\n"), /^value 2 is missing at n0 in the end/m)
  })

  it("the page data lists no problem for a value that was never acknowledged and that no read shows", () => {
    const operations = [
      broadcast(1, [0, 10]),
      broadcast(2, [0, 10], { ending: "info" }),
      ...["n0", "n1"].map((node) => read([1], 100, { node, final: true }))
    ]
    const { values } = pageData(happened({ operations }), "")
    assert.deepStrictEqual(values?.problems, [])
    assert.deepStrictEqual(values?.set.unacknowledged, [2])
  })

  it("the page data has the faults in the order in which they began", () => {
    const { faults } = chartsOf({
      faults: [
        { fault: Fault.Loss({ share: 0.3 }), from: 500, to: 600 },
        { fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), from: 100, to: 700 }
      ]
    })
    assert.deepStrictEqual(faults, [
      { fault: "partition", from: 100, to: 700 },
      { fault: "loss", from: 500, to: 600 }
    ])
  })
})
