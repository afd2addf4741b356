/**
 * How the first things that went wrong came about, on histories written by hand.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import { evidence } from "../../../src/harness/report/Evidence.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { assess, broadcast, history, message, read } from "../checker/Histories.ts"
import { answered, happened } from "../workload/Operations.ts"
import { assertMentions } from "../../Mentions.ts"

const nodes = ["n0", "n1"]

describe("evidence", () => {
  it("a value that was broadcast is followed through the messages that carried or dropped it", () => {
    const dropped = { _tag: "Dropped", at: 20, why: "partition" } as const
    const run = history(
      [broadcast(7, [1, 2]), read([7], 900, { final: true }), read([], 900, { final: true, node: "n1" })],
      {
        nodes,
        transmissions: [
          message("c0", "n0", { type: "broadcast", message: 7 }, 1),
          message("n0", "n1", { type: "tell", messages: [7] }, 10, dropped)
        ]
      }
    )
    assert.deepStrictEqual(evidence(assess(run)), [
      {
        title: "7 is not exactly once in the last read of n1:",
        lines: [
          "c0 asked n0 to broadcast it at 1 ms; broadcast_ok at 2 ms",
          "n0 learned it at 1 ms from c0 by broadcast, hop 0",
          "n1 never learned it: what n0 sent at 10 ms was dropped at 20 ms (partition)"
        ]
      }
    ])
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
    assert.deepStrictEqual(evidence(Report.assess(Scenario.defaults, gSet, run)), [
      {
        title: "3 is lost:",
        lines: [
          "c0 asked n0 to add it at 0 ms; add_ok at 10 ms",
          "n0 showed it from 20 ms to 20 ms, and missed it at 900 ms",
          "n1 never showed it, at last at 901 ms"
        ]
      }
    ])
  })

  it("a request that nobody could answer is shown with what the node said", () => {
    const run = history([broadcast(1, [5, 9], { ending: "info" }), read([], 20)], {
      transmissions: [
        message("c0", "n0", { type: "broadcast", message: 1 }, 5),
        message("n0", "c0", { type: "hello" }, 6),
        message("c0", "n0", { type: "read" }, 20)
      ]
    })
    const [first] = evidence(assess(run))
    assert.deepStrictEqual(first, {
      title: "the first broadcast:",
      lines: [
        'c0 → n0 at 5 ms: {"src":"c0","dest":"n0","body":{"type":"broadcast","message":1}}',
        'n0 → c0 at 6 ms: {"src":"n0","dest":"c0","body":{"type":"hello"}}'
      ]
    })
  })

  it("a wrong answer is shown with what is wrong, though other requests of its type got right ones", () => {
    const reason = "read_ok: messages: Missing key"
    const wrong = { ...read([], 20, { ending: "fail" }), ending: "fail" as const, reply: undefined, reason }
    const answer = message("n0", "c0", { type: "read_ok" }, 20)
    const run = history([read([], 10), wrong], { transmissions: [answer] })
    assert.deepInclude(evidence(assess(run)), {
      title: `the first read with a wrong answer, ${reason}:`,
      lines: ['n0 → c0 at 20 ms: {"src":"n0","dest":"c0","body":{"type":"read_ok"}}']
    })
  })

  it("a node that answers no request is shown with its first one, though other nodes answer", () => {
    const unanswered = (at: number, node: string) => read([], at, { completed: at + 5, ending: "fail", node })
    const run = history([read([], 1), unanswered(10, "n0"), unanswered(20, "n1"), unanswered(30, "n1")], {
      nodes,
      transmissions: [message("c0", "n1", { type: "read" }, 20), message("c0", "n1", { type: "read" }, 30)]
    })
    assert.deepStrictEqual(evidence(assess(run)), [
      {
        title: "n1 answered no request in time; the first:",
        lines: ['c0 → n1 at 20 ms: {"src":"c0","dest":"n1","body":{"type":"read"}}']
      }
    ])
  })

  it("the line after which a node was read no more is shown", () => {
    const astray = message("n0", "n7", { type: "tell" }, 20, { _tag: "Dropped", at: 20, why: "nobody" })
    assert.deepStrictEqual(evidence(assess(history([read([], 10)], { transmissions: [astray] }))), [
      {
        title: "the line after which n0 was read no more:",
        lines: ['n0 → n7 at 20 ms, dropped (nobody): {"src":"n0","dest":"n7","body":{"type":"tell"}}']
      }
    ])
  })

  it("a value is not missing at a node whose last read did not succeed", () => {
    const run = history([broadcast(1, [5, 9]), read([1], 20), read([], 30, { ending: "fail", final: true })])
    assert.deepStrictEqual(
      evidence(assess(run)).filter(({ title }) => title.includes("n0")),
      []
    )
  })

  it("of a node that could not go on, the last messages are shown", () => {
    const run = history([], {
      failures: [{ node: "n0", at: 30, text: "ended by itself with exit code 1", hasRun: true }],
      transmissions: [
        message("c0", "n0", { type: "init" }, 1),
        message("n0", "c0", { type: "init_ok" }, 2),
        message("c0", "n0", { type: "topology" }, 20)
      ]
    })
    const [shown, ...others] = evidence(assess(run))
    assert.isEmpty(others)
    assertMentions(shown?.title, "n0")
    assertMentions(shown?.lines.join("\n"), "c0 → n0", "topology")
    assertMentions(shown?.lines.join("\n"), "n0 → c0", "init_ok")
  })
})
