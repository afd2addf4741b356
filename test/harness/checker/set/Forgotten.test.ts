/**
 * Which missing values amnesia explains, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Forgotten from "../../../../src/harness/checker/set/Forgotten.ts"
import { type Fate, Fault, type FaultPeriod, type Transmission } from "../../../../src/harness/history/History.ts"
import * as Histories from "../Histories.ts"
import { broadcast, history, message, read } from "../Histories.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"

const nodes = ["n0", "n1", "n2"]

const period = (fault: Fault, from: number, to: number): FaultPeriod => ({ fault, from, to })

const gossip = (src: string, dest: string, sent: number, fate: Fate) =>
  message(src, dest, { type: "gossip", messages: [7] }, sent, fate)
const arrives = (at: number): Fate => ({ _tag: "Delivered", at })

/** A run in which a client broadcasts 7 to n0 at 100 ms. Only the nodes in `atEnd` have it at the end. */
const assess = (
  faults: ReadonlyArray<FaultPeriod>,
  transmissions: ReadonlyArray<Transmission>,
  atEnd: ReadonlyArray<string> = []
) => {
  const sent = message("c0", "n0", { type: "broadcast", message: 7 }, 100)
  const finalReads = nodes.map((node) => read(atEnd.includes(node) ? [7] : [], 9000, { node, final: true }))
  return Histories.assess(
    history([broadcast(7, [100, 100]), ...finalReads], { nodes, faults, transmissions: [sent, ...transmissions] })
  )
}

const amnesia = period(Fault.Amnesia({ nodes: ["n2", "n0"] }), 5231.4, 6000)

describe("a missing value", () => {
  it("a missing value is excused if the only node that had it forgot it", () => {
    const { forgotten, verdict } = assess([amnesia], [gossip("n0", "n1", 5200, { _tag: "InFlight" })])
    assert.deepStrictEqual(forgotten, [{ value: 7, by: [{ node: "n0", learned: 100, forgot: 5231.4 }] }])
    assertEachMentions(forgotten.map(Forgotten.reason), ["n0", "5,231 ms"])
    assert.deepStrictEqual(Forgotten.inexcusable(verdict.set.incomplete, forgotten), [])
    assert.isFalse(verdict.complete)
  })

  it("a missing value is excused if all nodes that had it forgot it", () => {
    const { forgotten } = assess([amnesia], [gossip("n0", "n2", 5000, arrives(5100))])
    assert.deepStrictEqual(forgotten, [
      {
        value: 7,
        by: [
          { node: "n0", learned: 100, forgot: 5231.4 },
          { node: "n2", learned: 5100, forgot: 5231.4 }
        ]
      }
    ])
    assertMentions(forgotten.map(Forgotten.reason)[0], "n0 and n2", "5,231 ms")
  })

  it("a missing value is excused with the names of all nodes that had it and when they forgot it", () => {
    const by = ["n0", "n1", "n2"].map((node, index) => ({ node, learned: index, forgot: 1000 * (2 + (index % 2)) }))
    assertMentions(Forgotten.reason({ value: 7, by }), "n0, n1 and n2", "2,000 ms", "3,000 ms")
  })

  it.each([
    { why: "a node that had it did not forget", faults: [amnesia], sent: [gossip("n0", "n1", 5000, arrives(5100))] },
    {
      why: "a message with it arrived after all had forgotten it",
      faults: [amnesia],
      sent: [gossip("n0", "n2", 5200, arrives(6100))]
    },
    {
      why: "a node that had forgotten it learned it again",
      faults: [amnesia],
      sent: [gossip("n0", "n2", 200, arrives(300)), gossip("n2", "n0", 5200, arrives(6100))]
    },
    {
      why: "other nodes forgot, not those that had it",
      faults: [period(Fault.Amnesia({ nodes: ["n1", "n2"] }), 500, 600)],
      sent: []
    },
    {
      why: "those that had it crashed, but remembered it",
      faults: [period(Fault.Crash({ nodes: ["n0"] }), 500, 600)],
      sent: []
    },
    { why: "no node lost its memory", faults: [], sent: [] }
  ])("a missing value is not excused if $why", ({ faults, sent }) => {
    const { forgotten, verdict } = assess(faults, sent)
    assert.deepStrictEqual(forgotten, [])
    assert.deepStrictEqual(Forgotten.inexcusable(verdict.set.incomplete, forgotten), [7])
  })

  it("a missing value is not excused if some node shows it at the end", () => {
    assert.deepStrictEqual(assess([amnesia], [], ["n1"]).forgotten, [])
  })

  it("a missing value is not excused if no node ever learned it", () => {
    const finalReads = nodes.map((node) => read([], 9000, { node, final: true }))
    const happened = history([broadcast(7, [100, 100]), ...finalReads], { nodes, faults: [amnesia] })
    assert.deepStrictEqual(Histories.assess(happened).forgotten, [])
  })
})
