/**
 * The text report of a run, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as TextReport from "../../../src/harness/report/TextReport.ts"
import { type Defect, Fault } from "../../../src/harness/history/History.ts"
import type { Checker, Judgement } from "../../../src/harness/checker/Verdict.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { assess, broadcast, history, message, read } from "../checker/Histories.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"

const render = (happened: ReturnType<typeof history>) => TextReport.account(assess(happened), { flags: true })

/** Joins lines, so that assertions do not depend on where they wrap. */
const textOf = (lines: ReadonlyArray<string>): string => lines.join(" ").replaceAll(/ +/g, " ")

const broadcastTo = (value: number, node: string, at: number) =>
  message("c0", node, { type: "broadcast", message: value }, at)

describe("the text report", () => {
  const nodes = ["n0", "n1"]
  const faults = [
    { fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), from: 0, to: 1000 },
    { fault: Fault.OneWay({ deaf: ["n0"], others: ["n1"] }), from: 2000, to: 3000 }
  ]

  it("the text report names the partition from which the cluster took longest to recover", () => {
    const transmissions = [
      broadcastTo(1, "n0", 500),
      broadcastTo(1, "n1", 1200),
      broadcastTo(2, "n0", 2500),
      broadcastTo(2, "n1", 4234)
    ]
    assertMentions(
      textOf(render(history([], { nodes, faults, transmissions }))),
      "healing 2",
      "1,234 ms",
      "one-way",
      "3.0 s"
    )
  })

  it("the text report says so if the cluster never recovered from a partition", () => {
    const never = render(history([], { nodes, faults: faults.slice(0, 1), transmissions: [broadcastTo(1, "n0", 500)] }))
    assertMentions(textOf(never), "healing 1", "never", "partition", "1.0 s")
  })

  it("the text report says how many values the spread time excludes", () => {
    const both = [broadcastTo(1, "n0", 0), broadcastTo(1, "n1", 70), broadcastTo(2, "n0", 0)]
    assertMentions(textOf(render(history([], { nodes, transmissions: both }))), "spread time 70 ms", "70 ms", "1 other")
    assertMentions(textOf(render(history([], { nodes, transmissions: both.slice(2) }))), "spread time none")
  })

  it("the text report does not mention healing if there was no partition", () => {
    assert.isFalse(render(history([])).some((line) => line.startsWith("healing")))
  })

  it("the text report shows the first defects with location, time and stack, and how many others there are", () => {
    const defect: Defect = {
      node: "n1",
      at: 1234.5,
      where: "set, share",
      from: "n0",
      text: "Error: one\nand two",
      stack: ["at step (Set.ts:1:2)", "at receive (Node.ts:3:4)"]
    }
    const others = ["c", "d", "e"].map((where) => ({ ...defect, where, from: undefined, text: "it shrank", stack: [] }))
    const lines = render(history([], { nodes, defects: [defect, ...others, { ...defect, node: "n0", from: "n1" }] }))
    assertMentions(
      textOf(lines),
      "5 defects",
      "n1",
      "1,235 ms",
      "2",
      "set, share",
      "n0",
      "Error: one",
      "and two",
      ...defect.stack,
      "c",
      "it shrank",
      "d",
      "it shrank",
      "1 other",
      "--json"
    )
    assert.lengthOf(
      lines.filter((line) => line.includes("it shrank")),
      2
    )
    assert.match(lines.at(-1) ?? "", /NOT VALID/)
  })

  it("the text report does not mention defects if there were none", () => {
    assert.isFalse(render(history([])).some((line) => line.includes("defect")))
  })

  it("the text report shows the first values, and how many others there are", () => {
    const transmissions = Array.from({ length: 12 }, (_, value) => [
      broadcastTo(value, "n0", 100 * value),
      message("n0", "n1", { type: "gossip", message: value }, 100 * value + 1234)
    ]).flat()
    const lines = render(history([], { nodes, transmissions }))
    const first = lines.findIndex((line) => line.startsWith("who had it when"))
    assert.deepStrictEqual(lines.slice(first + 1, first + 3), [
      "   value      at      n0      n1",
      "       0       0      +0  +1,234"
    ])
    assertMentions(lines[first + 12], "2 more values", "--explain")
  })

  it("the text report shows the first nodes of many, and how many others there are", () => {
    const many = Scenario.nodeIds(25)
    const transmissions = [broadcastTo(0, "n0", 0), message("n0", "n1", { type: "gossip", message: 0 }, 5)]
    const lines = render(history([], { nodes: many, transmissions }))
    assertMentions(textOf(lines), "17 more nodes", "--explain")
  })

  it("the text report counts the values that every node had at once, and shows those that took time", () => {
    const atOnce = [1, 2].flatMap((value) => nodes.map((node) => broadcastTo(value, node, 7)))
    const lines = render(
      history([], { nodes, transmissions: [...atOnce, broadcastTo(3, "n0", 10), broadcastTo(3, "n1", 1244)] })
    )
    const first = lines.findIndex((line) => line.startsWith("who had it when"))
    assertEachMentions(lines.slice(first + 2, first + 4), ["3", "10", "+0", "+1,234"], ["2 other", "--latency 50"])
  })

  it("the text report has no table if every node had every value at once, but suggests a latency", () => {
    const transmissions = nodes.map((node) => broadcastTo(1, node, 7))
    const lines = render(history([], { nodes, transmissions }))
    assert.notInclude(textOf(lines), "who had it when")
    assertMentions(textOf(lines), "1 value at once", "--latency 50")
    const slow = { ...Scenario.defaults, latency: 1 }
    const late = TextReport.account(assess(history([], { nodes, transmissions }), slow), { flags: true })
    assertMentions(textOf(late), "1 value at once")
    assert.notInclude(textOf(late), "--latency")
  })

  it("the text report says why validity is unknown", () => {
    const last = (time_limit: number) =>
      TextReport.account(assess(history([], { nodes }), { ...Scenario.defaults, time_limit })).join("\n")
    assertMentions(last(0), "verdict", "unknown", "NOT COMPLETE", "no time")
    assertMentions(last(1), "verdict", "unknown", "NOT COMPLETE", "no value was added")
  })

  it("the text report shows the stable latency and defines it", () => {
    const operations = [broadcast(1, [0, 10]), ...nodes.map((node) => read([1], 900, { node, final: true }))]
    assertMentions(textOf(render(history(operations, { nodes }))), "stable 1", "0 ms", "0 ms", "acknowledgement")
  })

  it("the text report names the first of the values that some node misses", () => {
    const operations = [
      broadcast(7, [0, 10]),
      read([7], 900, { final: true }),
      read([], 900, { node: "n1", final: true })
    ]
    assertMentions(textOf(render(history(operations, { nodes }))), "missing 1", "7", "n1", "--explain 7")
  })

  it("the text report distinguishes values that a read shows twice from those that a node misses", () => {
    const operations = [broadcast(7, [0, 10]), ...nodes.map((node) => read([7, 7], 900, { node, final: true }))]
    assertMentions(textOf(render(history(operations, { nodes }))), "duplicated", "more than once", "7")
  })

  it("the text report lists faults in the order in which they began, in lines that fit into a terminal", () => {
    const groups = [Scenario.nodeIds(150), Scenario.nodeIds(149).map((node) => `${node}00`)]
    const lines = render(
      history([], {
        faults: [
          { fault: Fault.Pause({ nodes: ["n1"] }), from: 500, to: 600 },
          { fault: Fault.Partition({ groups }), from: 100, to: 86_400_000 }
        ]
      })
    )
    const first = lines.indexOf("faults:")
    assert.deepStrictEqual(lines.slice(first + 1, first + 4), [
      "  0.1–86,400.0 s partition: n0,n1,n2 and 147 more | n000,n100,n200 and 146 more",
      "  0.5–0.6 s pause: n1",
      ""
    ])
  })

  it("the text report has no line of more than 80 columns, whatever happened", () => {
    const values = Array.from({ length: 40 }, (_, value) => 1_000_000 + value)
    const operations = [
      ...values.map((value) => broadcast(value, [0, 10])),
      ...values.map((value) => broadcast(2 * value, [0, 10], { ending: "info" })),
      ...nodes.map((node) => read([], 9000, { node, final: true }))
    ]
    const transmissions = values.flatMap((value) => [broadcastTo(value, "n0", 0), broadcastTo(value, "n1", 1e9)])
    const lines = render(history(operations, { nodes, faults, transmissions }))
    assert.deepStrictEqual(
      lines.filter((line) => line.length > 80),
      []
    )
  })

  it("the text report suggests command-line flags only if the option `flags` is set", () => {
    const defects = ["a", "b", "c", "d"].map((where) => ({
      node: "n0",
      at: 1,
      where,
      from: undefined,
      text: "",
      stack: []
    }))
    const operations = [
      broadcast(7, [0, 10]),
      read([7], 900, { final: true }),
      read([], 900, { node: "n1", final: true })
    ]
    const transmissions = Array.from({ length: 12 }, (_, value) => broadcastTo(value, "n0", 0))
    const atOnce = nodes.map((node) => broadcastTo(99, node, 0))
    const run = assess(history(operations, { nodes, defects, transmissions: [...transmissions, ...atOnce] }))
    const flagsIn = (lines: ReadonlyArray<string>) => textOf(lines).match(/--\w+/g) ?? []
    assert.sameMembers(flagsIn(TextReport.account(run, { flags: true })), [
      "--explain",
      "--latency",
      "--explain",
      "--json"
    ])
    assert.isEmpty(flagsIn(TextReport.account(run)))
  })

  it("the text report lists separately the values that were neither acknowledged nor read", () => {
    const operations = [
      broadcast(1, [0, 10]),
      broadcast(2, [0, 10], { ending: "info" }),
      broadcast(3, [0, 10], { ending: "info" }),
      ...nodes.map((node) => read([1], 900, { node, final: true }))
    ]
    const lines = render(history(operations, { nodes }))
    assertMentions(
      lines.find((line) => line.startsWith("unanswered")),
      "2",
      "2 and 3"
    )
    assert.match(lines.at(-1) ?? "", / valid, complete$/)
    assert.notInclude(textOf(render(history([]))), "unanswered")
  })

  it("the text report says which missing values were forgotten, and which were not", () => {
    const operations = [
      broadcast(7, [100, 100]),
      broadcast(8, [200, 200], { node: "n1" }),
      ...nodes.map((node) => read([], 9000, { node, final: true }))
    ]
    const lines = render(
      history(operations, {
        nodes,
        transmissions: [broadcastTo(7, "n0", 100), broadcastTo(8, "n1", 200)],
        faults: [{ fault: Fault.Amnesia({ nodes: ["n0"] }), from: 300, to: 400 }]
      })
    )
    assertMentions(textOf(lines), "1", "forgotten", "7", "n0", "300 ms", "1", "not forgotten", "8")
  })
})

/** A checker of reads, whatever they show. */
const checker: Checker<Operation, Judgement> = {
  name: "reading",
  check: ({ operations }) => ({
    valid: false,
    complete: true,
    problems: ["n1 read twice", "n2 read too late"],
    figures: { reads: operations.length, in_doubt: 1, mean_time: 2.5 }
  })
}

describe("the text report of a workload other than broadcast", () => {
  const happened = history([read([], 0), read([], 10), broadcast(1, [20, 30])])

  it("the text report of a workload other than broadcast shows the checker's figures and what was wrong", () => {
    const lines = TextReport.account(Report.assess(Scenario.defaults, checker, happened))
    assertMentions(lines[0], "reading", "5 nodes", "0 ms constant", "5 requests/s", "10 s", "seed 1")
    assertMentions(
      textOf(lines),
      "requests 2 read, 1 broadcast",
      "100.0 %",
      "between nodes 0.00",
      "reads 3",
      "in doubt 1",
      "mean time 2.50",
      "n1 read twice",
      "n2 read too late",
      "verdict NOT VALID, complete"
    )
  })
})

describe("the text report of a broadcast run with too low an availability", () => {
  it("the text report of a broadcast run with too low an availability says how many requests must succeed", () => {
    const failed = history([broadcast(1, [0, 10]), read([1], 20, { ending: "fail" })])
    const lines = TextReport.account(assess(failed, { ...Scenario.defaults, availability: 1 }))
    assertMentions(textOf(lines), "1 of 2", "50.0 %", "100.0 %")
    assertMentions(textOf(lines), "last read", "n0", "never made")
    assert.match(lines.at(-1) ?? "", /NOT VALID/)
  })
})
