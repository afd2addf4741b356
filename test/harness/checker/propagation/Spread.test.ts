/**
 * Propagation metrics on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Propagation from "../../../../src/harness/checker/propagation/Propagation.ts"
import { Fault, type FaultPeriod, type Transmission } from "../../../../src/harness/history/History.ts"
import * as Spread from "../../../../src/harness/checker/propagation/Spread.ts"
import { history, message } from "../Histories.ts"

const nodes = ["n0", "n1", "n2", "n3", "n4"]

describe("measure", () => {
  const transmissions = [
    message("c0", "n0", { type: "broadcast", message: 1 }, 100),
    message("n0", "n1", { type: "gossip", messages: [1] }, 100, { _tag: "Delivered", at: 150 }),
    message("n0", "n2", { type: "gossip", messages: [1] }, 100, { _tag: "Delivered", at: 140 }),
    message("n1", "n3", { type: "gossip", messages: [1] }, 150, { _tag: "Delivered", at: 200 }),
    message("n2", "n3", { type: "gossip", messages: [1] }, 140, { _tag: "Delivered", at: 230 }),
    message("n3", "n4", { type: "gossip", messages: [1] }, 200, { _tag: "Delivered", at: 260 }),
    message("n3", "n1", { type: "gossip", messages: [1] }, 200, { _tag: "Dropped", at: 200, why: "loss" }),
    message("n3", "n0", { type: "gossip_sketch" }, 200),
    message("c0", "n4", { type: "broadcast", message: 2 }, 300),
    message("n4", "n0", { type: "gossip", messages: [2] }, 300, { _tag: "Dropped", at: 300, why: "partition" })
  ]
  const run = history([], { nodes, transmissions })
  const spread = Spread.measure(Propagation.courses(run), run)

  it("spread times are those of the values that reached every node", () => {
    assert.deepStrictEqual(spread.times, { "0": 160, "0.5": 160, "0.95": 160, "0.99": 160, "1": 160 })
    assert.strictEqual(spread.partial_count, 1)
  })

  it("coverage is the mean share of nodes that learned a value", () => {
    assert.approximately(spread.coverage, (5 / 5 + 1 / 5) / 2, 1e-12)
  })

  it("relative message redundancy is m/(n−1) − 1 of the n nodes that learned a value, where m counts dropped copies, too", () => {
    assert.approximately(spread.rmr, 6 / 4 - 1, 1e-12)
  })

  it("the last delivery hop is the largest hop at which a node first learned the value", () => {
    assert.strictEqual(spread.ldh, (3 + 0) / 2)
  })

  it("values per message ignores messages without values", () => {
    assert.strictEqual(spread.values_per_message, 1)
  })

  it("coverage over time grows with every delivery", () => {
    const courses = Propagation.courses(history([], { nodes, transmissions: transmissions.slice(0, 8) }))
    const shares = [0, 39, 40, 50, 100, 159, 160].map(Spread.coverageOf(courses, nodes.length))
    assert.deepStrictEqual(shares, [0.2, 0.2, 0.4, 0.6, 0.8, 0.8, 1])
  })
})

const three = ["n0", "n1", "n2"]

const split = Fault.Partition({ groups: [["n0"], ["n1", "n2"]] })
const ring = Fault.MajoritiesRing({
  heard: [
    ["n0", ["n2"]],
    ["n1", ["n0"]],
    ["n2", ["n1"]]
  ]
})
const deafness = Fault.OneWay({ deaf: ["n0"], others: ["n1", "n2"] })
const loss = Fault.Loss({ share: 0.3 })
const pause = Fault.Pause({ nodes: ["n0"] })
const crash = Fault.Crash({ nodes: ["n0"] })

const period = (fault: Fault, from: number, to: number): FaultPeriod => ({ fault, from, to })

const healing = (faults: ReadonlyArray<FaultPeriod>, transmissions: ReadonlyArray<Transmission>) => {
  const happened = history([], { nodes: three, faults, transmissions })
  return Spread.healings(Propagation.courses(happened), happened)
}

const delivery = (value: number, node: string, at: number) =>
  message("n0", node, { type: "gossip", message: value }, at)

/** A value that reached all three nodes at these times. */
const spread = (value: number, ...times: readonly [number, number, number]) =>
  three.map((node, index) => delivery(value, node, times[index] ?? 0))

const partition = period(split, 1000, 2000)

it("the spread of 200,000 values, and the healing of a partition among them, are measured", () => {
  const lessons = new Map([["n0", { node: "n0", from: "c0", at: 0, hop: 0, how: "broadcast" }]])
  const values = Array.from({ length: 200_000 }, (_, value) => ({ value, start: 0, lessons, carried: 0 }))
  const courses = { byKey: new Map(values.map((course) => [String(course.value), course])), carriers: 0 }
  assert.strictEqual(Spread.measure(courses, history([])).coverage, 1)
  assert.strictEqual(Spread.healings(courses, history([], { faults: [period(split, 0, 300_000)] }))[0]?.after, 0)
})

describe("the healing of a partition", () => {
  it.each([
    { fault: split, name: "partition" },
    { fault: ring, name: "partition" },
    { fault: deafness, name: "one-way" }
  ])(
    "healing takes from the end of a $fault._tag until every node has every value that any node had by then",
    ({ fault, name }) => {
      const values = [...spread(1, 500, 600, 2300), ...spread(2, 2000, 2400, 2500), ...spread(3, 2001, 9000, 9000)]
      assert.deepStrictEqual(healing([period(fault, 1000, 2000)], values), [
        { fault: name, at: 2000, after: 500, undisturbed: true }
      ])
    }
  )

  it("the healing of a partition takes no time if every node had all values already", () => {
    assert.deepStrictEqual(healing([partition], spread(1, 500, 600, 700)), [
      { fault: "partition", at: 2000, after: 0, undisturbed: true }
    ])
  })

  it("the healing of a partition never ends if some node never gets a value", () => {
    assert.deepStrictEqual(healing([partition], [delivery(1, "n1", 500)]), [
      { fault: "partition", at: 2000, after: null, undisturbed: true }
    ])
  })

  it("a partition's healing time is marked as disturbed only if another fault is active during the healing", () => {
    const values = spread(1, 500, 600, 2300)
    const disturbed = (other: FaultPeriod) => healing([partition, other], values)[0]?.undisturbed
    assert.isFalse(disturbed(period(loss, 1500, 2100)))
    assert.isFalse(disturbed(period(crash, 2200, 5000)))
    assert.isTrue(disturbed(period(loss, 500, 1500)))
    assert.isTrue(disturbed(period(pause, 2300, 5000)))
  })

  it("a healing time is measured only for partitions that really split the cluster", () => {
    const idle = Fault.Partition({ groups: [three] })
    const faults = [period(deafness, 0, 3000), period(loss, 0, 100), period(idle, 0, 500), period(split, 0, 1000)]
    assert.deepStrictEqual(
      healing(faults, spread(1, 500, 500, 1500)).map(({ after, at, fault }) => [fault, at, after]),
      [
        ["partition", 1000, 500],
        ["one-way", 3000, 0]
      ]
    )
  })
})
