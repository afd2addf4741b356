/**
 * A run in a sentence or two.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../../src/harness/checker/Report.ts"
import { gist } from "../../../../src/harness/report/recording/Headline.ts"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { Fault, type FaultPeriod } from "../../../../src/harness/history/History.ts"
import { broadcast, history, read } from "../../checker/Histories.ts"
import { happened, message } from "../page/Runs.ts"

const gistOf = (report: Report.Report): string => gist(report, record(report))

/** A run in which n1 learns value 1 so many ms after n0, and every last read shows it. */
const late = (delay: number, faults: ReadonlyArray<FaultPeriod> = []): Report.Report =>
  happened({
    operations: [broadcast(1, [0, 10]), read([1], 9000, { final: true }), read([1], 9000, { node: "n1", final: true })],
    transmissions: [message(0, ["c0", "n0"], "broadcast", 1), message(delay, ["n0", "n1"], "gossip", 1)],
    faults
  })

const cutOff = { fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), from: 0, to: 4000 }

describe("the gist of a run", () => {
  it.each([
    { fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), told: "n1 was cut off" },
    { fault: Fault.OneWay({ deaf: ["n1"], others: ["n0"] }), told: "n1 was deaf to the others" },
    { fault: Fault.Loss({ share: 0.3 }), told: "30 % of the messages were lost" },
    { fault: Fault.Duplicate({ share: 0.125 }), told: "12.5 % of the messages were delivered twice" },
    { fault: Fault.Reorder({ jitter: 120 }), told: "Messages were up to 120 ms late" },
    { fault: Fault.Pause({ nodes: ["n1", "n0"] }), told: "n0 and n1 were paused" },
    { fault: Fault.Crash({ nodes: ["n1"] }), told: "n1 was down" },
    { fault: Fault.Amnesia({ nodes: ["n1"] }), told: "n1 was down and wiped" },
    { fault: Fault.MajoritiesRing({ heard: [] }), told: "Every node was cut off from some others" }
  ])("the gist of a run says that $told, and when the cluster was whole again", ({ fault, told }) => {
    assert.strictEqual(
      gistOf(late(4340, [{ fault, from: 0, to: 4000 }])),
      `${told} for 4.0 s. Every node had everything 0.35 s after that.`
    )
  })

  it("the gist of a run says how long values took if nothing was the matter", () => {
    assert.strictEqual(gistOf(late(200)), "Every node had every value within 0.20 s.")
    const reads = ["n0", "n1"].map((node) => read([], 90, { node, final: true }))
    assert.strictEqual(gistOf(happened({ operations: reads })), "No value was broadcast.")
  })

  it("the gist of a run leaves out a partition that cut off nobody", () => {
    const alone = { fault: Fault.Partition({ groups: [["n0", "n1"], []] }), from: 0, to: 4000 }
    assert.strictEqual(gistOf(late(200, [alone])), "Every node had every value within 0.20 s.")
  })

  it("the gist of a run names the fault during which the slowest value was late, not the longest one", () => {
    const lossy = { fault: Fault.Loss({ share: 0.1 }), from: 0, to: 9000 }
    assert.match(
      gistOf(late(4340, [lossy, cutOff])),
      /^n1 was cut off for 4\.0 s, the worst of 2 faults\. .*, with other faults meanwhile\.$/
    )
  })

  it("the gist of a run names the value that is missing, and where", () => {
    const operations = [
      broadcast(1, [0, 10]),
      read([1], 90, { final: true }),
      read([], 90, { node: "n1", final: true })
    ]
    const told = [message(0, ["c0", "n0"], "broadcast", 1)]
    assert.strictEqual(gistOf(happened({ operations, transmissions: told })), "Value 1 is missing at n1.")
  })

  it("the gist of a run says that a value is gone if every node that had it forgot it", () => {
    const operations = [broadcast(1, [0, 10]), read([], 90, { final: true }), read([], 90, { node: "n1", final: true })]
    const wiped = { fault: Fault.Amnesia({ nodes: ["n0"] }), from: 20, to: 50 }
    assert.strictEqual(
      gistOf(happened({ operations, transmissions: [message(0, ["c0", "n0"], "broadcast", 1)], faults: [wiped] })),
      "n0 was down and wiped for 30 ms. Value 1 is gone: every node that had it forgot it."
    )
  })

  it("the gist of a run names the node that forgot what is gone, not one that was down for longer", () => {
    const operations = [broadcast(1, [0, 10]), read([], 90, { final: true }), read([], 90, { node: "n1", final: true })]
    const faults = [
      { fault: Fault.Amnesia({ nodes: ["n1"] }), from: 20, to: 80 },
      { fault: Fault.Amnesia({ nodes: ["n0"] }), from: 30, to: 50 }
    ]
    const told = [message(0, ["c0", "n0"], "broadcast", 1)]
    assert.match(
      gistOf(happened({ operations, transmissions: told, faults })),
      /^n0 was down and wiped for 20 ms, the worst of 2 faults\. /
    )
  })

  it("the gist of another workload says what was wrong, or how many requests succeeded", () => {
    const judged = (problems: ReadonlyArray<string>) =>
      Report.assess(
        Scenario.defaults,
        { name: "echo", check: () => ({ valid: problems.length === 0, complete: true, problems, figures: {} }) },
        history([read([], 0), read([], 5, { ending: "fail" })])
      )
    assert.strictEqual(gistOf(judged([])), "50.0 % of 2 requests succeeded.")
    assert.strictEqual(gistOf(judged(["an answer was late"])), "What is wrong: an answer was late.")
  })
})
