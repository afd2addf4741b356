/**
 * A run in a sentence or two.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../../src/harness/checker/Report.ts"
import { headline } from "../../../../src/harness/report/recording/Headline.ts"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { Fault, type FaultPeriod } from "../../../../src/harness/history/History.ts"
import { assertMentions } from "../../../Mentions.ts"
import { broadcast, history, read } from "../../checker/Histories.ts"
import { happened, message } from "../page/Runs.ts"

const headlineOf = (report: Report.Report): string => headline(report, record(report))

/** A run in which n1 learns value 1 `delay` ms after n0, and every final read shows it. */
const late = (delay: number, faults: ReadonlyArray<FaultPeriod> = []): Report.Report =>
  happened({
    operations: [broadcast(1, [0, 10]), read([1], 9000, { final: true }), read([1], 9000, { node: "n1", final: true })],
    transmissions: [message(0, ["c0", "n0"], "broadcast", 1), message(delay, ["n0", "n1"], "gossip", 1)],
    faults
  })

const cutOff = { fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), from: 0, to: 4000 }

describe("the headline of a run", () => {
  it.each([
    { fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), facts: ["n1", "cut off"] },
    { fault: Fault.OneWay({ deaf: ["n1"], others: ["n0"] }), facts: ["n1", "deaf"] },
    { fault: Fault.Loss({ share: 0.3 }), facts: ["30 %", "lost"] },
    { fault: Fault.Duplicate({ share: 0.125 }), facts: ["12.5 %", "twice"] },
    { fault: Fault.Reorder({ jitter: 120 }), facts: ["120 ms"] },
    { fault: Fault.Pause({ nodes: ["n1", "n0"] }), facts: ["n0", "n1", "paused"] },
    { fault: Fault.Crash({ nodes: ["n1"] }), facts: ["n1", "down"] },
    { fault: Fault.Amnesia({ nodes: ["n1"] }), facts: ["n1", "wiped"] },
    { fault: Fault.MajoritiesRing({ heard: [] }), facts: ["Every node", "cut off"] }
  ])(
    "the headline of a run describes a $fault._tag, its duration, and how soon the cluster converged",
    ({ facts, fault }) => {
      assertMentions(headlineOf(late(4340, [{ fault, from: 0, to: 4000 }])), ...facts, "4.0 s", "0.35 s")
    }
  )

  it("the headline of a run says how long values took if there was no fault", () => {
    assertMentions(headlineOf(late(200)), "Every node", "0.20 s")
    const reads = ["n0", "n1"].map((node) => read([], 90, { node, final: true }))
    assertMentions(headlineOf(happened({ operations: reads })), "No value")
  })

  it("the headline of a run ignores a partition that did not split the cluster", () => {
    const alone = { fault: Fault.Partition({ groups: [["n0", "n1"], []] }), from: 0, to: 4000 }
    assert.strictEqual(headlineOf(late(200, [alone])), headlineOf(late(200)))
  })

  it("the headline of a run names the fault during which the slowest value was late, not the longest one", () => {
    const lossy = { fault: Fault.Loss({ share: 0.1 }), from: 0, to: 9000 }
    assertMentions(headlineOf(late(4340, [lossy, cutOff])), "n1", "cut off", "4.0 s", "2 faults", "other faults")
  })

  it("the headline of a run names the value that is missing, and where", () => {
    const operations = [
      broadcast(1, [0, 10]),
      read([1], 90, { final: true }),
      read([], 90, { node: "n1", final: true })
    ]
    const sent = [message(0, ["c0", "n0"], "broadcast", 1)]
    assertMentions(headlineOf(happened({ operations, transmissions: sent })), "1", "missing", "n1")
  })

  it("the headline of a run says that a value is forgotten if every node that had it forgot it", () => {
    const operations = [broadcast(1, [0, 10]), read([], 90, { final: true }), read([], 90, { node: "n1", final: true })]
    const wiped = { fault: Fault.Amnesia({ nodes: ["n0"] }), from: 20, to: 50 }
    assertMentions(
      headlineOf(happened({ operations, transmissions: [message(0, ["c0", "n0"], "broadcast", 1)], faults: [wiped] })),
      "n0",
      "wiped",
      "30 ms",
      "1",
      "forgotten"
    )
  })

  it("the headline of a run names the node that forgot a value, not one that was down for longer", () => {
    const operations = [broadcast(1, [0, 10]), read([], 90, { final: true }), read([], 90, { node: "n1", final: true })]
    const faults = [
      { fault: Fault.Amnesia({ nodes: ["n1"] }), from: 20, to: 80 },
      { fault: Fault.Amnesia({ nodes: ["n0"] }), from: 30, to: 50 }
    ]
    const sent = [message(0, ["c0", "n0"], "broadcast", 1)]
    assertMentions(
      headlineOf(happened({ operations, transmissions: sent, faults })),
      "n0",
      "wiped",
      "20 ms",
      "2 faults"
    )
  })

  it("the headline of another workload says what was wrong, or how many requests succeeded", () => {
    const judged = (problems: ReadonlyArray<string>) =>
      Report.assess(
        Scenario.defaults,
        { name: "echo", check: () => ({ valid: problems.length === 0, complete: true, problems, figures: {} }) },
        history([read([], 0), read([], 5, { ending: "fail" })])
      )
    assertMentions(headlineOf(judged([])), "1 of 2 requests", "1 got no reply")
    assertMentions(headlineOf(judged(["an answer was late"])), "an answer was late")
  })
})
