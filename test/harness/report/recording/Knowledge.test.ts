/**
 * Which nodes know which values when, on handwritten histories. Recordings have their times in µs.
 */
import { assert, describe, it } from "@effect/vitest"
import { holdings, lags, spread, convergedAt } from "../../../../src/harness/report/recording/Knowledge.ts"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import { Fault } from "../../../../src/harness/history/History.ts"
import { read } from "../../checker/Histories.ts"
import { happened, message } from "../page/Runs.ts"

/** n0 learns value 1 at 10 ms, n1 at 3 s. From 5 to 6 s n1 is down, and forgets. It learns the value again at 8 s. */
const forgetful = record(
  happened({
    transmissions: [
      message(0, ["c0", "n0"], "broadcast", 1),
      message(2990, ["n0", "n1"], "gossip", 1),
      message(4000, ["n0", "n1"], "gossip", 1),
      message(7990, ["n0", "n1"], "gossip", 1)
    ],
    faults: [{ fault: Fault.Amnesia({ nodes: ["n1"] }), from: 5000, to: 6000 }]
  })
)

describe("what nodes know", () => {
  it("a node knows a value from its first arrival on, until it loses its memory", () => {
    assert.deepStrictEqual(holdings(forgetful, 0), [
      { node: 0, from: 10_000, to: Infinity },
      { node: 1, from: 3_000_000, to: 5_000_000 },
      { node: 1, from: 8_000_000, to: Infinity }
    ])
  })

  it.each([
    {
      when: "both kills lack it",
      reads: [read([], 8000, { node: "n1" })],
      end: { unknownFrom: 4_000_000, to: 6_000_000 }
    },
    { when: "the first kill lack it", reads: [read([], 5500, { node: "n1" })], end: { to: 4_000_000 } },
    { when: "both kills show it", reads: [read([1], 8000, { node: "n1" })], end: { to: Infinity } },
    {
      when: "the first kill show it, and later ones do not",
      reads: [read([1], 5500, { node: "n1" }), read([], 8000, { node: "n1" })],
      end: { to: 6_000_000 }
    }
  ])("how long a node that is killed twice holds a value, if reads after $when", ({ end, reads }) => {
    const kill = Fault.Amnesia({ nodes: ["n1"], disks: true })
    const run = happened({
      transmissions: [message(0, ["c0", "n0"], "broadcast", 1), message(2990, ["n0", "n1"], "gossip", 1)],
      operations: reads,
      faults: [4000, 6000].map((from) => ({ fault: kill, from, to: from + 1000 }))
    })
    assert.deepStrictEqual(holdings(record(run), 0)[1], { node: 1, from: 3_000_000, ...end })
  })

  it("a paused node knows a value from when it resumes, in diagrams and in figures", () => {
    const run = happened({
      transmissions: [
        message(0, ["c0", "n0"], "broadcast", 1),
        message(20, ["n0", "n1"], "gossip", 1, { _tag: "Delivered", at: 30, read: 5000 })
      ]
    })
    assert.deepStrictEqual(spread(record(run), 0), { start: 0, everywhere: 5_000_000 })
    assert.strictEqual(run.courses.byKey.get("1")?.lessons.get("n1")?.at, 5000)
  })

  it("a node lags once it lacks a value that another node has known for over a second", () => {
    assert.deepStrictEqual(lags(forgetful), [
      [],
      [
        { from: 1_010_000, to: 3_000_000, count: 1 },
        { from: 6_000_000, to: 8_000_000, count: 1 }
      ]
    ])
  })

  it("the cluster has converged once no node lacks a value that another node had before", () => {
    assert.strictEqual(convergedAt(forgetful, 1_000_000), 3_000_000)
    assert.strictEqual(convergedAt(forgetful, 4_000_000), 4_000_000)
    assert.strictEqual(convergedAt(forgetful, 6_000_000), 8_000_000)
  })

  it("a value is everywhere once every node has had it, and never if a final read misses it", () => {
    assert.deepStrictEqual(spread(forgetful, 0), { start: 0, everywhere: 3_000_000 })
    const missing = record(
      happened({
        transmissions: [message(0, ["c0", "n0"], "broadcast", 1), message(10, ["n0", "n1"], "gossip", 1)],
        operations: [read([1], 100, { final: true }), read([], 100, { node: "n1", final: true })]
      })
    )
    assert.deepStrictEqual(spread(missing, 0), { start: 0, everywhere: Infinity })
  })
})
