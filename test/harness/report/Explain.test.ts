/**
 * The trace of one value, node by node, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Explain from "../../../src/harness/report/Explain.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import { assess, broadcast, history, message, read } from "../checker/Histories.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"

const explain = (run: ReturnType<typeof history>, value: Value) => Explain.explain(assess(run), value)

const nodes = ["n0", "n1", "n2", "n3"]

const transmissions = [
  message("c0", "n0", { type: "broadcast", message: 7 }, 100),
  message("n0", "n1", { type: "gossip", messages: [6, 7] }, 100, { _tag: "Delivered", at: 150 }),
  message("n0", "n2", { type: "gossip", messages: [7] }, 100, { _tag: "Dropped", at: 120, why: "partition" }),
  message("n1", "n2", { type: "gossip", messages: [7] }, 150, { _tag: "InFlight" }),
  message("n1", "n3", { type: "gossip", messages: [8] }, 150),
  message("n0", "c1", { type: "read_ok", messages: [7] }, 200)
]

describe("explain", () => {
  it("the trace of a value lists who learned it, with sender, time and hop, and then those who did not", () => {
    assertEachMentions(
      explain(history([], { nodes, transmissions }), 7),
      ["n0", "100 ms", "c0", "broadcast", "hop 0"],
      ["n1", "150 ms", "n0", "gossip", "hop 1"],
      ["n2 never", "n0", "100 ms", "120 ms", "partition", "n1", "150 ms"],
      ["n3 never", "nobody"]
    )
  })

  it("the trace of a value says so if no client broadcast it", () => {
    assertEachMentions(explain(history([], { nodes, transmissions }), "7"), ['"7"', "never broadcast"])
  })

  it.each(["loss", "crash"] as const)(
    "the trace of a value says that no node learned it if its broadcast was dropped (%s)",
    (why) => {
      const dropped = [message("c0", "n0", { type: "broadcast", message: 1 }, 5, { _tag: "Dropped", at: 6, why })]
      assertEachMentions(explain(history([], { transmissions: dropped }), 1), [
        "n0 never",
        "c0",
        "5 ms",
        "dropped",
        "6 ms",
        why
      ])
    }
  )

  it("the trace of a value puts nodes with the same trace on one line", () => {
    const many = ["n0", "n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8", "n9"]
    const deliveries = many
      .slice(2, 9)
      .map((node, index) => message("n1", node, { type: "gossip", messages: [7] }, 1200 + index))
    const lines = explain(
      history([], {
        nodes: [...many, "n10", "n11"],
        transmissions: [
          message("c0", "n0", { type: "broadcast", message: 7 }, 100),
          message("n0", "n1", { type: "gossip", messages: [7] }, 100),
          ...deliveries,
          ...[1, 2, 3].map((sent) =>
            message("n1", "n9", { type: "gossip", messages: [7] }, 1000 * sent, {
              _tag: "Dropped",
              at: 1000 * sent,
              why: "loss"
            })
          )
        ]
      }),
      7
    )
    assertEachMentions(
      lines,
      ["n0", "100 ms", "c0", "hop 0"],
      ["n1", "100 ms", "n0", "hop 1"],
      ["n2,n3,n4", "4 more", "1,200 ms", "1,206 ms", "n1", "hop 2"],
      ["n9 never", "n1", "1,000 ms", "loss", "2 more", "3,000 ms"],
      ["n10,n11 never", "nobody"]
    )
  })

  it("the trace of a value says that a node only received it if its last read misses it", () => {
    const operations = [
      read([7], 900, { node: "n0", final: true }),
      read([], 900, { node: "n1", final: true }),
      read([], 120, { node: "n0" })
    ]
    const [first, second] = explain(history(operations, { nodes, transmissions }), 7)
    assertMentions(first, "n0 learned", "100 ms", "c0", "hop 0")
    assert.notInclude(first, "misses")
    assertMentions(second, "n1 received", "150 ms", "n0", "hop 1", "misses")
  })

  it("the trace of a value says why nobody has it if every node that had it forgot it", () => {
    const operations = [broadcast(7, [100, 100]), read([], 900, { final: true })]
    const faults = [{ fault: Fault.Amnesia({ nodes: ["n0"] }), from: 1231, to: 2000 }]
    const deliveries = [message("c0", "n0", { type: "broadcast", message: 7 }, 100)]
    assertEachMentions(
      explain(history(operations, { faults, transmissions: deliveries }), 7),
      ["n0", "100 ms", "c0", "last read misses"],
      ["nobody", "n0", "forgot", "1,231 ms"]
    )
  })

  it("the trace of a value says that a node did not learn it from a message that it answered with an error", () => {
    const gossip = (msg_id: number, from: number) => ({
      ...message("n0", "n1", { type: "gossip", messages: [7] }, from, { _tag: "Delivered", at: from + 50 }),
      text: JSON.stringify({ src: "n0", dest: "n1", body: { type: "gossip", messages: [msg_id < 3 ? 7 : 8], msg_id } })
    })
    const error = {
      ...message("n1", "n0", { type: "error" }, 150),
      text: JSON.stringify({ src: "n1", dest: "n0", body: { type: "error", code: 11, text: "", in_reply_to: 2 } })
    }
    const sent = [message("c0", "n0", { type: "broadcast", message: 7 }, 100), gossip(2, 100), gossip(3, 100), error]
    const run = history([], { nodes: ["n0", "n1"], transmissions: sent })
    assertEachMentions(
      explain(run, 7),
      ["n0", "100 ms", "c0", "hop 0"],
      ["n1 never", "n0", "100 ms", "refused", "150 ms"]
    )
    assertMentions(explain(run, 8)[0], "n1 learned", "150 ms")
    // A node with amnesia counts from 0 again: this is another message with the same id.
    const again = history([], { nodes: ["n0", "n1"], transmissions: [...sent, gossip(2, 900)] })
    assertMentions(explain(again, 7)[1], "n1 learned", "950 ms", "n0", "gossip", "hop 1")
  })
})
