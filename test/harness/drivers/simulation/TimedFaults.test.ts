/**
 * The scripted faults of a scenario.
 */
import { assert, describe, it } from "@effect/vitest"
import { constVoid } from "effect/Function"
import * as Effect from "effect/Effect"
import { ClockError, Fault, type History } from "../../../../src/harness/history/History.ts"
import { InvalidOptions } from "../../../../src/harness/world/ClusterError.ts"
import { complete, descriptorOf } from "../../../../src/harness/faults/Fault.ts"
import { healthy, make as makeInjector } from "../../../../src/harness/faults/Injector.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import * as Script from "../../../../src/harness/search/Script.ts"
import { VirtualTime } from "../../../../src/harness/world/time/VirtualTime.ts"
import { assertMentions } from "../../../Mentions.ts"
import { flood } from "./Programs.ts"
import { dropped, run, scenario } from "./TimedRuns.ts"

/** When the workload began, in ms since the start. */
const begin = ({ lastRequestsAt }: History) => lastRequestsAt - scenario.quiet - scenario.time_limit

describe("timed faults", () => {
  it.live("a partition cuts exactly the links between its groups, for exactly its duration", () =>
    Effect.gen(function* () {
      const fault = Fault.Partition({ groups: [["n0"], ["n1", "n2", "n3", "n4"]] })
      const history = yield* run([{ from: 2000, to: 5000, fault }])
      const start = begin(history)
      assert.deepStrictEqual(history.faults, [{ fault, from: start + 2000, to: start + 5000 }])
      const lost = dropped(history)
      assert.isNotEmpty(lost)
      for (const { at, dest, src, why } of lost) {
        assert.strictEqual(why, "partition")
        assert.isTrue((src === "n0") !== (dest === "n0"))
        assert.isTrue(start + 2000 <= at && at <= start + 5000)
      }
    })
  )

  it.live.each([
    { groups: [["n0"]], all: [["n0"], ["n1", "n2", "n3", "n4"]] },
    { groups: [["n0"], [], ["n2"]], all: [["n0"], ["n2"], ["n1", "n3", "n4"]] },
    { groups: [], all: [["n0", "n1", "n2", "n3", "n4"]] }
  ])("the nodes that the partition $groups omits are a group in the history and in the script", ({ all, groups }) =>
    Effect.gen(function* () {
      const faults = [{ from: 200, to: 800, fault: Fault.Partition({ groups }) }]
      const report = yield* Simulation.simulate({ scenario: { ...scenario, time_limit: 1000, faults }, parts: flood })
      const recorded = [...report.history.faults, ...Script.fromReport(report).faults].map(({ fault }) => fault)
      assert.deepStrictEqual(recorded, [Fault.Partition({ groups: all }), Fault.Partition({ groups: all })])
      const isCut = ({ dest, src }: { dest: string; src: string }) =>
        all.every((group) => !(group.includes(src) && group.includes(dest)))
      assert.isTrue(dropped(report.history).every(isCut))
      assert.strictEqual(dropped(report.history).length > 0, all.length > 1)
    })
  )

  it.each([
    { fault: Fault.Split({ groups: [["n1"]] }), detail: "n1 | n0,n2" },
    { fault: Fault.Stall({ groups: [["n1"]] }), detail: "n1 | n0,n2" },
    {
      fault: Fault.MajoritiesRing({ heard: [["n0", ["n1"]]] }),
      detail: "n0 hears n1; n1 hears nobody; n2 hears nobody"
    }
  ])("the description of a $fault._tag names the nodes that the fault omits", ({ detail, fault }) => {
    assertMentions(descriptorOf(complete(fault, ["n0", "n1", "n2"])).detail, detail)
  })

  it.live("a node that is paused beyond the request timeout is not ignored afterwards for replying late", () =>
    Effect.gen(function* () {
      const pause = { from: 2000, to: 9000, fault: Fault.Pause({ nodes: ["n2"] }) }
      const history = yield* run([pause], { network: "maelstrom" })
      assert.isTrue(history.operations.some(({ ending, node }) => node === "n2" && ending === "info"))
      assert.deepStrictEqual(history.silences, [])
    })
  )

  it.live("a fault that outlasts the run is recorded as ending with the run", () =>
    Effect.gen(function* () {
      const fault = Fault.Loss({ share: 1 })
      const history = yield* run([{ from: 1000, to: 86_400_000, fault }])
      assert.deepStrictEqual(
        history.faults.map(({ from, to }) => [from - begin(history), to >= history.lastRequestsAt]),
        [[1000, true]]
      )
    })
  )

  it.live.each([
    {
      what: "names an unknown node",
      timed: { from: 0, to: 10, fault: Fault.OneWay({ deaf: ["n0"], others: ["n9"] }) },
      facts: ["faults.1 (OneWay)", "n9", "n0", "n4"]
    },
    {
      what: "ends before it begins",
      timed: { from: 10, to: 5, fault: Fault.Loss({ share: 0.5 }) },
      facts: ["faults.1 (Loss)", "10", "5 ms", "from", "to"]
    },
    {
      what: "begins when the run is over",
      timed: { from: 20_000, to: 30_000, fault: Fault.Loss({ share: 0.5 }) },
      facts: ["faults.1 (Loss)", "20000 ms", "time_limit", "quiet"]
    },
    {
      what: "puts a node into two groups of a partition",
      timed: { from: 0, to: 10, fault: Fault.Partition({ groups: [["n0"], ["n0", "n1"]] }) },
      facts: ["faults.1 (Partition)", "n0", "twice"]
    },
    {
      what: "has a loss rate above 1",
      timed: { from: 0, to: 10, fault: Fault.Loss({ share: 30 }) },
      facts: ["faults.1 (Loss)", "share", "30", "0", "1"]
    },
    {
      what: "has a negative jitter",
      timed: { from: 0, to: 10, fault: Fault.Reorder({ jitter: -1 }) },
      facts: ["faults.1 (Reorder)", "jitter", "-1", "0"]
    },
    {
      what: "has a clock offset of NaN",
      timed: { from: 0, to: 10, fault: Fault.Clock({ errors: [["n0", ClockError.Offset({ offset: Number.NaN })]] }) },
      facts: ["faults.1 (Clock)", "offset", "NaN"]
    },
    {
      what: "lets a clock run backwards",
      timed: { from: 0, to: 10, fault: Fault.Clock({ errors: [["n0", ClockError.Drift({ rate: -2 })]] }) },
      facts: ["faults.1 (Clock)", "rate", "-2", "-1"]
    },
    {
      what: "has a jump interval of 0",
      timed: {
        from: 0,
        to: 10,
        fault: Fault.Clock({ errors: [["n0", ClockError.Jumps({ offsets: [1, 2], every: 0 })]] })
      },
      facts: ["faults.1 (Clock)", "1", "2", "every 0 ms"]
    }
  ])("a timed fault that $what is rejected with the reason", ({ facts, timed }) =>
    Effect.gen(function* () {
      const fine = { from: 0, to: 10, fault: Fault.Crash({ nodes: ["n4"] }) }
      const error = yield* Effect.flip(run([fine, timed]))
      assert.instanceOf(error, InvalidOptions)
      assertMentions(error.message, ...facts)
    })
  )
})

describe("faults that overlap", () => {
  /** The state after each change: the loss rate, the paused nodes, and the clock offset of n0. */
  const changes = (faults: ReadonlyArray<Scenario.TimedFault>) => {
    const conditions = healthy()
    const paused = new Set<string>()
    let off: number | undefined
    const time = new VirtualTime()
    const injector = makeInjector(
      conditions,
      {
        pause: (node) => paused.add(node),
        resume: (node) => paused.delete(node),
        crash: constVoid,
        leave: constVoid,
        rollBack: constVoid,
        setMemoryLimit: constVoid,
        restart: constVoid,
        setClock: (_, error) => (off = error?.(0))
      },
      time
    )
    for (const { fault, from, to } of faults) {
      time.at(from, () => time.at(to, descriptorOf(fault).inflict(injector)))
    }
    const seen: Array<readonly [at: number, loss: number, paused: string, off: number | undefined]> = []
    while (!time.isIdle) {
      time.step()
      seen.push([time.now, conditions.loss, [...paused].join(), off])
    }
    return seen
  }

  it.live("a message is dropped if any of two partitions cuts it off", () =>
    Effect.gen(function* () {
      const history = yield* run([
        { from: 2000, to: 4000, fault: Fault.Partition({ groups: [["n0"], ["n1", "n2", "n3", "n4"]] }) },
        { from: 3000, to: 5000, fault: Fault.OneWay({ deaf: ["n1"], others: ["n2", "n3"] }) }
      ])
      const cutBetween = (from: number, to: number) => {
        const lost = dropped(history).filter(({ at }) => from < at - begin(history) && at - begin(history) < to)
        return new Set(lost.map(({ dest, src }) => (src === "n0" || dest === "n0" ? "n0" : `${src}→${dest}`)))
      }
      assert.sameMembers([...cutBetween(2000, 3000)], ["n0"])
      assert.sameMembers([...cutBetween(3000, 4000)], ["n0", "n2→n1", "n3→n1"])
      assert.sameMembers([...cutBetween(4000, 5000)], ["n2→n1", "n3→n1"])
    })
  )

  it("if loss faults overlap, the latest rate applies, and the earlier rate returns when that fault ends", () => {
    const faults = [
      { from: 0, to: 30, fault: Fault.Loss({ share: 0.1 }) },
      { from: 10, to: 20, fault: Fault.Loss({ share: 0.9 }) },
      { from: 25, to: 40, fault: Fault.Loss({ share: 0.5 }) }
    ]
    assert.deepStrictEqual(
      changes(faults).map(([at, loss]) => [at, loss]),
      [
        [0, 0.1],
        [10, 0.9],
        [20, 0.1],
        [25, 0.5],
        [30, 0.5],
        [40, 0]
      ]
    )
  })

  it("a node that is paused twice resumes when both pauses are over", () => {
    const faults = [
      { from: 0, to: 20, fault: Fault.Pause({ nodes: ["n0", "n1"] }) },
      { from: 10, to: 30, fault: Fault.Pause({ nodes: ["n1"] }) }
    ]
    assert.deepStrictEqual(
      changes(faults).map(([at, , paused]) => [at, paused]),
      [
        [0, "n0,n1"],
        [10, "n0,n1"],
        [20, "n1"],
        [30, ""]
      ]
    )
  })

  it("a clock is correct again when the last of its errors has ended", () => {
    const fast = ClockError.Offset({ offset: 50 })
    const slow = ClockError.Offset({ offset: -50 })
    const faults = [
      { from: 0, to: 20, fault: Fault.Clock({ errors: [["n0", fast]] }) },
      { from: 10, to: 30, fault: Fault.Clock({ errors: [["n0", slow]] }) }
    ]
    assert.deepStrictEqual(
      changes(faults).map(([at, , , off]) => [at, off]),
      [
        [0, 50],
        [10, -50],
        [20, -50],
        [30, undefined]
      ]
    )
  })
})
