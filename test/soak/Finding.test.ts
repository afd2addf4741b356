/**
 * The soak test detects every kind of failure in a run.
 */
import { assert, describe, it } from "@effect/vitest"
import { Fault, type History } from "../../src/harness/history/History.ts"
import type { BroadcastOperation } from "../../src/harness/checker/Report.ts"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import { assess, broadcast, history, message, read } from "../harness/checker/Histories.ts"
import * as Finding from "../tools/soak/Finding.ts"
import * as Row from "../tools/soak/Row.ts"
import * as Configs from "../tools/soak/Configs.ts"

describe("the problems of a run", () => {
  const nodes = ["n0", "n1"]
  const delivery = (node: string, at: number) => message("c0", node, { type: "broadcast", message: 7 }, at)
  const lastReads = (...shown: ReadonlyArray<ReadonlyArray<number>>) =>
    shown.map((values, index) => read(values, 20_000, { node: `n${index}`, final: true }))

  /** The table row and the failures for a run in which a client broadcast 7 to n0 at 100 ms. */
  const judge = (
    selection: Configs.FaultSelection,
    shown: ReadonlyArray<ReadonlyArray<number>>,
    rest: Partial<History<BroadcastOperation>> = {},
    profile: Configs.Config["profile"] = "fast"
  ) => {
    const operations = [broadcast(7, [100, 100]), ...lastReads(...shown)]
    const happened = history(operations, {
      nodes,
      transmissions: [delivery("n0", 100)],
      lastRequestsAt: 20_000,
      ...rest
    })
    const config: Configs.Config = { profile, faults: selection, cluster: Scenario.defaults }
    const finding = Finding.judge(assess(happened), config, "the command")
    return { row: Row.line(Row.cells(config, [finding])), failures: Row.failures([finding]) }
  }

  it("the soak finds no problem if every node has every value once", () => {
    const { failures, row } = judge("none", [[7], [7]])
    assert.deepStrictEqual(failures, [])
    assert.match(row, /^fast +none +1 +1 +0 +0 +0 +0 +0$/)
  })

  it("the soak reports a value that a node lacks, with the seed and the command", () => {
    const { failures, row } = judge("loss", [[7], []])
    assert.deepStrictEqual(failures, ["  seed 1: 1 not everywhere: 7\n    the command"])
    assert.match(row, /^fast +loss +1 +0 .* 1$/)
  })

  it("the soak reports a value that a read returns twice", () => {
    assert.include(judge("none", [[7], [7, 7]]).failures[0], "1 shown twice")
  })

  it("the soak reports a defect of the program", () => {
    const defect = { node: "n0", at: 1, where: "gossip, Tick", from: undefined, text: "Error: boom", stack: [] }
    const faults = [{ fault: Fault.Amnesia({ nodes: ["n0"] }), from: 200, to: 300 }]
    const { failures } = judge("amnesia", [[], []], { faults, defects: [defect, defect] })
    assert.deepStrictEqual(failures, ["  seed 1: 2 defects, the first: Error: boom\n    the command"])
  })

  it("the soak excuses a value that amnesia erased from every node that had it", () => {
    const faults = [{ fault: Fault.Amnesia({ nodes: ["n0"] }), from: 200, to: 300 }]
    assert.deepStrictEqual(judge("amnesia", [[], []], { faults }).failures, [])
    assert.include(judge("all", [[], []], { faults }).failures[0], "1 forgotten without amnesia")
  })

  it("the soak reports a node whose final read failed", () => {
    assert.include(judge("crash", [[7]]).failures[0], "not everywhere: 7")
  })

  it.each([
    { profile: "fast", after: 6001, failures: 1 },
    { profile: "default", after: 6000, failures: 0 },
    { profile: "frugal", after: 12_000, failures: 0 },
    { profile: "frugal", after: 12_001, failures: 1 }
  ] as const)("the soak reports $failures failures if $profile heals in $after ms", ({ after, failures, profile }) => {
    const faults = [{ fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), from: 0, to: 1000 }]
    const transmissions = [delivery("n0", 100), delivery("n1", 1000 + after)]
    assert.lengthOf(judge("partition", [[7], [7]], { faults, transmissions }, profile).failures, failures)
  })

  it("the soak reports more than a hundred messages in the quiet period of a run without faults", () => {
    const chatter = (count: number) =>
      Array.from({ length: count }, () => message("n0", "n1", { type: "gossip", messages: [] }, 9000))
    const after = (selection: Configs.FaultSelection, count: number) =>
      judge(selection, [[7], [7]], { transmissions: chatter(count) }).failures
    assert.deepStrictEqual(after("none", 100), [])
    assert.deepStrictEqual(after("none", 101), [
      "  seed 1: 101 messages between nodes when it was quiet\n    the command"
    ])
    assert.deepStrictEqual(after("loss", 101), [])
  })
})
