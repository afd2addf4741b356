/**
 * A run in a sentence or two.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { applyScript } from "../../../../src/harness/drivers/ActionScript.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import * as Report from "../../../../src/harness/checker/Report.ts"
import { headline } from "../../../../src/harness/report/recording/Headline.ts"
import { spread } from "../../../../src/harness/report/recording/Knowledge.ts"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { Fault, type FaultPeriod } from "../../../../src/harness/history/History.ts"
import { assertMentions } from "../../../Mentions.ts"
import { broadcast, history, read } from "../../checker/Histories.ts"
import { happened, message, simulated } from "../page/Runs.ts"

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
    { fault: Fault.Partition({ groups: [["n1"], ["n0"]] }), facts: ["n1", "cut off"] },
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
    assertMentions(headlineOf(late(200)), "Every node", "0.21 s")
    const reads = ["n0", "n1"].map((node) => read([], 90, { node, final: true }))
    assertMentions(headlineOf(happened({ operations: reads })), "No value")
  })

  it("the headline of a run ignores a partition that did not split the cluster", () => {
    const alone = { fault: Fault.Partition({ groups: [["n0", "n1"], []] }), from: 0, to: 4000 }
    assert.strictEqual(headlineOf(late(200, [alone])), headlineOf(late(200)))
  })

  it("the headline of a run with several faults counts them, and blames none", () => {
    const lossy = { fault: Fault.Loss({ share: 0.1 }), from: 0, to: 3000 }
    const text = headlineOf(late(4340, [lossy, cutOff]))
    assertMentions(text, "2 faults", "4.4 s", "0.35 s", "last fault")
    assert.notMatch(text, /cut off|%/)
  })

  it("the headline of a run counts from the client's broadcast, even if a paused node read it much later", () => {
    const run = happened({
      operations: [broadcast(1, [0, 10]), ...["n0", "n1"].map((node) => read([1], 9000, { node, final: true }))],
      transmissions: [
        message(500, ["c0", "n0"], "broadcast", 1, { _tag: "Delivered", at: 500, read: 8000 }),
        message(8490, ["n0", "n1"], "gossip", 1)
      ],
      faults: [{ fault: Fault.Pause({ nodes: ["n0"] }), from: 0, to: 7900 }]
    })
    assertMentions(headlineOf(run), "8.0 s", "0.60 s")
  })

  it("the headline of a failed run does not name a fault, even if it was the only one", () => {
    const run = (faults: ReadonlyArray<FaultPeriod>) =>
      happened({
        operations: [broadcast(1, [0, 10]), read([1], 90, { final: true }), read([], 90, { node: "n1", final: true })],
        transmissions: [message(0, ["c0", "n0"], "broadcast", 1)],
        faults
      })
    const paused = { fault: Fault.Pause({ nodes: ["n0"] }), from: 50, to: 60 }
    assert.strictEqual(headlineOf(run([paused])), headlineOf(run([])))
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

  it("the headline of a failed run names the value that the viewer traces, and the coverage", () => {
    // Value 0 is only missing. Value 1 is lost, because the last read misses it, and that is the first failure.
    const reads = [read([1], 90, { final: true }), read([0], 91, { node: "n1", final: true })]
    const run = happened({
      operations: [broadcast(0, [0, 10]), broadcast(1, [1, 11]), ...reads],
      transmissions: [message(0, ["c0", "n1"], "broadcast", 0), message(1, ["c0", "n0"], "broadcast", 1)]
    })
    const { focus = -1, values } = record(run)
    assert.strictEqual(values[focus]?.text, "1")
    assertMentions(headlineOf(run), "2 values", "value 1", "n1", "50.0 %")
  })

  it.effect.each([
    { how: "sent to a node that is down", script: ["2000 crash n1", '3000 broadcast n1 "news"'] },
    {
      how: "waiting at a paused node that is wiped",
      script: ["2000 pause n1", '3000 broadcast n1 "news"', "4000 wipe n1"]
    },
    {
      how: "not yet synced at a crash",
      script: ['3000 broadcast n1 "news"', "3001 crash n1"]
    }
  ])("the headline of a run says what the text report says of a value that was $how", ({ script }) =>
    Effect.gen(function* () {
      const idle = { ...Scenario.defaults, rate: 0.001, sync_time: 500 }
      for (const others of [["1000 broadcast n0 1"], []]) {
        const run = yield* simulated(yield* applyScript(idle, [...others, ...script]))
        const [, sentence = "?"] = /unanswered (.*"news")/.exec(account(run).join(" ").replaceAll(/ +/g, " ")) ?? []
        const text = headlineOf(run)
        assert.include(text, sentence)
        assert.notMatch(text, /everything|every value/)
        assertMentions(text, "no node")
      }
    })
  )

  it.effect.each([
    { how: "sent to a node that was down", script: ["1000 crash n1", '1500 broadcast n1 "news"', "3000 heal n1"] },
    { how: "not yet synced at a crash", script: ['1500 broadcast n1 "news"', "1501 crash n1", "3000 heal n1"] }
  ])("a value that was $how, and was sent again after the fault, is timed from its second broadcast", ({ script }) =>
    Effect.gen(function* () {
      const idle = { ...Scenario.defaults, rate: 0.001, sync_time: 500 }
      const run = yield* simulated(yield* applyScript(idle, [...script, '8000 broadcast n1 "news"']))
      const { everywhere = Infinity, start = 0 } = spread(record(run), 0) ?? {}
      const second = run.history.operations.findLast(({ f }) => f === "broadcast")
      assert.closeTo(start / 1000, second?.invoked ?? NaN, 1)
      assert.isAbove(everywhere, start)
      assert.notInclude(headlineOf(run), "caught up")
    })
  )

  it("a value that is broadcast again while a node has it is timed from its first broadcast", () => {
    const run = happened({
      operations: [broadcast(1, [0, 10]), ...["n0", "n1"].map((node) => read([1], 9000, { node, final: true }))],
      transmissions: [message(0, ["c0", "n0"], "broadcast", 1), message(4990, ["c0", "n1"], "broadcast", 1)]
    })
    assertMentions(headlineOf(run), "5.0 s")
  })

  it("the headline of a run says until when a wiped node lacked a value, not how soon it first had it", () => {
    const run = happened({
      operations: [broadcast(1, [0, 10]), ...["n0", "n1"].map((node) => read([1], 9000, { node, final: true }))],
      transmissions: [
        message(0, ["c0", "n0"], "broadcast", 1),
        message(200, ["n0", "n1"], "gossip", 1),
        message(6340, ["n0", "n1"], "gossip", 1)
      ],
      faults: [{ fault: Fault.Amnesia({ nodes: ["n1"] }), from: 1000, to: 5000 }]
    })
    assertMentions(headlineOf(run), "n1", "wiped", "n1 lost 1 value", "6.4 s")
    assert.notInclude(headlineOf(run), "0.21 s")
  })

  it("the headline of a run claims nothing for a node that is gone for good", () => {
    const run = happened({
      operations: [broadcast(1, [0, 10]), read([1], 9000, { final: true })],
      transmissions: [message(0, ["c0", "n0"], "broadcast", 1)],
      faults: [{ fault: Fault.Die({ nodes: ["n1"] }), from: 0, to: 4000 }]
    })
    assertMentions(headlineOf(run), "n1", "remaining node")
    assert.notMatch(headlineOf(run), /Every node|∞|4\.0 s/)
  })

  it("the headline of a run measures no recovery if no value was waiting when the fault ended", () => {
    const reads = ["n0", "n1"].map((node) => read([], 9000, { node, final: true }))
    assertMentions(headlineOf(happened({ operations: reads, faults: [cutOff] })), "cut off", "No value")
    assertMentions(headlineOf(late(200, [cutOff])), "cut off", "0.21 s")
  })

  it("the headline of a run says that a value is forgotten if every node that had it forgot it", () => {
    const operations = [broadcast(1, [0, 10]), read([], 90, { final: true }), read([], 90, { node: "n1", final: true })]
    const wiped = { fault: Fault.Amnesia({ nodes: ["n0"] }), from: 20, to: 50 }
    assertMentions(
      headlineOf(happened({ operations, transmissions: [message(0, ["c0", "n0"], "broadcast", 1)], faults: [wiped] })),
      "1",
      "forgotten",
      "n0",
      "state"
    )
  })

  it("the headline of a run names the node that forgot a value, not one that was down for longer", () => {
    const operations = [broadcast(1, [0, 10]), read([], 90, { final: true }), read([], 90, { node: "n1", final: true })]
    const faults = [
      { fault: Fault.Amnesia({ nodes: ["n1"] }), from: 20, to: 80 },
      { fault: Fault.Amnesia({ nodes: ["n0"] }), from: 30, to: 50 }
    ]
    const sent = [message(0, ["c0", "n0"], "broadcast", 1)]
    const text = headlineOf(happened({ operations, transmissions: sent, faults }))
    assertMentions(text, "forgotten", "n0")
    assert.notInclude(text, "n1")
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
