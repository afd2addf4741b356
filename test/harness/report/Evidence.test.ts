/**
 * The evidence for a run's first problems, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import { collect, type Evidence } from "../../../src/harness/report/Evidence.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { assess, broadcast, history, message, read } from "../checker/Histories.ts"
import { answered, happened } from "../workload/Operations.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"

const nodes = ["n0", "n1"]

/** Asserts that there is one piece of evidence, with these facts in its title and in each of its lines. */
const assertEvidence = (
  found: ReadonlyArray<Evidence>,
  title: ReadonlyArray<string>,
  ...lines: ReadonlyArray<ReadonlyArray<string>>
) => {
  assert.lengthOf(found, 1)
  assertMentions(found[0]?.title, ...title)
  assertEachMentions(found[0]?.lines ?? [], ...lines)
}

describe("evidence", () => {
  it("a value that was broadcast is followed through the messages that carried or dropped it", () => {
    const dropped = { _tag: "Dropped", at: 20, why: "partition" } as const
    const run = history(
      [broadcast(7, [1, 2]), read([7], 900, { final: true }), read([], 900, { final: true, node: "n1" })],
      {
        nodes,
        transmissions: [
          message("c0", "n0", { type: "broadcast", message: 7 }, 1),
          message("n0", "n1", { type: "share", messages: [7] }, 10, dropped)
        ]
      }
    )
    assertEvidence(
      collect(assess(run)),
      ["7", "n1"],
      ["c0", "n0", "broadcast", "1 ms", "broadcast_ok", "2 ms"],
      ["n0", "1 ms", "c0", "hop 0"],
      ["n1 never", "n0", "10 ms", "20 ms", "partition"]
    )
  })

  it("a value that no message shows is followed through the reads", () => {
    const reading = (value: ReadonlyArray<number>, node: string, at: number, final = false) => ({
      ...answered({ type: "read" }, { type: "read_ok", value }, { node, at, final }),
      isQuery: true
    })
    const run = happened(
      [
        answered({ type: "add", element: 3 }, { type: "add_ok" }),
        reading([3], "n0", 20),
        reading([], "n0", 50),
        reading([], "n0", 900, true),
        reading([], "n1", 901, true)
      ],
      nodes
    )
    assertEvidence(
      collect(Report.assess(Scenario.defaults, gSet, run)),
      ["3", "lost"],
      ["c0", "n0", "add", "0 ms", "add_ok", "10 ms"],
      ["n0", "20 ms", "20 ms", "missed", "900 ms"],
      ["n1 never", "901 ms"]
    )
  })

  it("a request type that never succeeded is shown with what the node sent instead", () => {
    const run = history([broadcast(1, [5, 9], { ending: "info" }), read([], 20)], {
      transmissions: [
        message("c0", "n0", { type: "broadcast", message: 1 }, 5),
        message("n0", "c0", { type: "hello" }, 6),
        message("c0", "n0", { type: "read" }, 20)
      ]
    })
    assertEvidence(
      collect(assess(run)).slice(0, 1),
      ["broadcast"],
      ["c0 → n0", "5 ms", '{"type":"broadcast","message":1}'],
      ["n0 → c0", "6 ms", '{"type":"hello"}']
    )
  })

  it("a wrong answer is shown with what is wrong, though other requests of its type got right ones", () => {
    const reason = "read_ok: messages: Missing key"
    const wrong = { ...read([], 20, { ending: "fail" }), ending: "fail" as const, reply: undefined, reason }
    const answer = message("n0", "c0", { type: "read_ok" }, 20)
    const run = history([read([], 10), wrong], { transmissions: [answer] })
    assertEvidence(collect(assess(run)), ["read", reason], ["n0 → c0", "20 ms", '{"type":"read_ok"}'])
  })

  it("a node that answers no request is shown with its first one, though other nodes answer", () => {
    const unanswered = (at: number, node: string) => read([], at, { completed: at + 5, ending: "fail", node })
    const run = history([read([], 1), unanswered(10, "n0"), unanswered(20, "n1"), unanswered(30, "n1")], {
      nodes,
      transmissions: [message("c0", "n1", { type: "read" }, 20), message("c0", "n1", { type: "read" }, 30)]
    })
    assertEvidence(collect(assess(run)), ["n1"], ["c0 → n1", "20 ms", '{"type":"read"}'])
  })

  it("the misaddressed message after which a node was no longer read is shown", () => {
    const misaddressed = message("n0", "n7", { type: "share" }, 20, { _tag: "Dropped", at: 20, why: "nobody" })
    assertEvidence(
      collect(assess(history([read([], 10)], { transmissions: [misaddressed] }))),
      ["n0"],
      ["n0 → n7", "20 ms", "dropped", '{"type":"share"}']
    )
  })

  it("a value is not missing at a node whose final read did not succeed", () => {
    const run = history([broadcast(1, [5, 9]), read([1], 20), read([], 30, { ending: "fail", final: true })])
    assert.deepStrictEqual(
      collect(assess(run)).filter(({ title }) => title.includes("n0")),
      []
    )
  })

  it("the last messages of a failed node are shown", () => {
    const run = history([], {
      failures: [{ node: "n0", at: 30, text: "ended by itself with exit code 1", hasRun: true }],
      transmissions: [
        message("c0", "n0", { type: "init" }, 1),
        message("n0", "c0", { type: "init_ok" }, 2),
        message("c0", "n0", { type: "topology" }, 20)
      ]
    })
    const [shown, ...others] = collect(assess(run))
    assert.isEmpty(others)
    assertMentions(shown?.title, "n0")
    assertMentions(shown?.lines.join("\n"), "c0 → n0", "topology")
    assertMentions(shown?.lines.join("\n"), "n0 → c0", "init_ok")
  })
})
