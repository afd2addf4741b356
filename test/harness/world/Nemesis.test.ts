/**
 * Faults: the links they cut, and their schedule.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import { seeded } from "../../node/gossip/Seeded.ts"
import { descriptorOf, draw as drawFault, type Kind } from "../../../src/harness/faults/Fault.ts"
import { Fault, type FaultPeriod } from "../../../src/harness/history/History.ts"
import * as Nemesis from "../../../src/harness/world/Nemesis.ts"
import { healthy, make as makeInjector, type NodeControl } from "../../../src/harness/faults/Injector.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { assertMutual, cutOf, heard, rings } from "./Cuts.ts"

describe("partitions", () => {
  it("nodes of different groups do not hear one another, and nodes of one group do", () => {
    const cut = cutOf(Fault.Partition({ groups: [["a", "b"], ["c"], ["d", "e"]] }))
    assertMutual(cut, ["a", "b", "c", "d", "e"])
    assert.deepStrictEqual(heard(cut, ["a", "b", "c", "d", "e"]), [
      ["a", "b"],
      ["a", "b"],
      ["c"],
      ["d", "e"],
      ["d", "e"]
    ])
  })

  it("in a one-way partition, one group receives only its own messages, and the other group receives all", () => {
    const cut = cutOf(Fault.OneWay({ deaf: ["a", "b"], others: ["c"] }))
    assert.deepStrictEqual(heard(cut, ["a", "b", "c"]), [
      ["a", "b"],
      ["a", "b"],
      ["a", "b", "c"]
    ])
  })

  it.effect("a majorities ring of five is a cycle in which every node hears its two neighbours", () =>
    Effect.gen(function* () {
      for (const graph of yield* rings(5)) {
        const cycle = graph.map(([node]) => node)
        assert.deepStrictEqual(
          graph,
          cycle.map((node, at) => [node, [cycle.at(at - 1) ?? "", cycle[(at + 1) % 5] ?? ""]])
        )
      }
    })
  )

  it.effect("in a majorities ring of three, every node hears one other, and no link is symmetric", () =>
    Effect.gen(function* () {
      const nodes = Scenario.nodeIds(3)
      for (const graph of yield* rings(3)) {
        const cut = cutOf(Fault.MajoritiesRing({ heard: graph }))
        for (const majority of heard(cut, nodes)) assert.lengthOf(majority, 2)
        for (const a of nodes) for (const b of nodes) if (a !== b) assert.notStrictEqual(cut(a, b), cut(b, a))
      }
    })
  )

  it.effect.each([2, 3, 4, 5, 6, 7])("every partition of %i nodes cuts a link, and so does every one-way one", (size) =>
    Effect.gen(function* () {
      const random = yield* seeded("small")
      const nodes = Scenario.nodeIds(size)
      for (const kind of ["partition", "one-way"] as const) {
        for (let draw = 0; draw < 100; draw++) {
          const fault = drawFault(kind, random, nodes, Scenario.defaults)
          assert.isBelow(heard(cutOf(fault), nodes).flat().length, size * size, JSON.stringify(fault))
        }
      }
    })
  )
})

describe("the nemesis", () => {
  const until = 500_000
  const outages = ["pause", "crash", "amnesia", "kill"] as const

  /** Runs the schedule of one kind of fault, without a cluster. */
  const scheduled = Effect.fnUntraced(function* (kind: Kind, nemesis_interval = 1000, seed = 1) {
    const scenario = { ...Scenario.defaults, latency: 50, nemesis_interval }
    const time = new VirtualTime()
    const conditions = healthy()
    const targeted: Array<string> = []
    const affected = new Set<string>()
    const most = { affected: 0, remembering: 0, forgetting: 0 }
    const target = (node: string) => {
      targeted.push(node)
      affected.add(node)
      most.affected = Math.max(most.affected, affected.size)
    }
    const nodeControl: NodeControl = {
      pause: target,
      crash: target,
      leave: target,
      rollBack: constVoid,
      resume: (node) => affected.delete(node),
      restart: (node, remembers) => {
        affected.delete(node)
        if (remembers) most.remembering++
        else most.forgetting++
      },
      setClock: (node, error) => (error === undefined ? affected.delete(node) : target(node)),
      setMemoryLimit: (node, bytes) => (bytes === Infinity ? affected.delete(node) : target(node))
    }
    const affect = (node: string) => {
      target(node)
      return () => void affected.delete(node)
    }
    const broker = {
      hang: affect,
      disconnect: affect,
      flap: affect,
      limitPayload: affect,
      throttle: affect,
      delayJoin: affect,
      split: () => affect("n0"),
      hold: () => affect("n0")
    }
    const periods: Array<FaultPeriod> = []
    const random = yield* seeded(`${seed}/${kind}`)
    const changes: Array<number> = []
    const note = () =>
      changes.push(conditions.cuts.size + conditions.loss + conditions.duplication + conditions.jitter + affected.size)
    const injector = makeInjector(conditions, nodeControl, time, broker)
    const inflict = (fault: Fault) => {
      const undo = descriptorOf(fault).inflict(injector)
      const from = time.now
      return () => {
        undo()
        periods.push({ fault, from, to: time.now })
      }
    }
    const planned = Nemesis.plan({ kind, random, severity: scenario, nodes: Scenario.nodeIds(10), workloadMs: until })
    Nemesis.schedule(planned, time, ({ fault }) => inflict(fault))
    if (conditions.cuts.size + conditions.loss + conditions.duplication + conditions.jitter + affected.size > 0) note()
    while (!time.isIdle) {
      time.step()
      note()
    }
    return { affected, changes, conditions, most, periods, targeted }
  })

  const permanent = ["die", "scale-down"] as const
  const toggling = Scenario.allFaults.filter((kind) => !["failover", "stutter", ...permanent].includes(kind))

  it.effect.each(permanent)("the fault %s occurs once, spares the first node, and its nodes stay away", (kind) =>
    Effect.gen(function* () {
      for (const seed of seeds) {
        const { affected, periods } = yield* scheduled(kind, 1000, seed)
        assert.deepStrictEqual([periods.length, affected.size > 0, affected.has("n0")], [1, true, false])
      }
    })
  )

  it.effect.each(toggling)(
    "the fault %s toggles at uniform intervals around the mean, and ends with the workload",
    (fault) =>
      Effect.gen(function* () {
        const { affected, changes, conditions, periods } = yield* scheduled(fault)
        const { cuts, ...numbers } = conditions
        assert.strictEqual(cuts.size, 0)
        assert.deepStrictEqual(numbers, { loss: 0, duplication: 0, jitter: 0 })
        assert.strictEqual(affected.size, 0)
        // Every second step injects the fault, which always has an effect.
        changes.forEach((change, step) => assert.strictEqual(change > 0, step % 2 === 0))
        assert.lengthOf(changes, 2 * periods.length)
        for (const { from, to } of periods) {
          assert.isBelow(to - from, 2000)
          assert.isAtMost(to, until)
        }
        // Uniform in 0..2000, so σ = 2000/√12: three standard errors.
        const mean = periods.reduce((sum, { from, to }) => sum + to - from, 0) / periods.length
        assert.approximately(mean, 1000, (3 * 2000) / Math.sqrt(12 * periods.length))
        assert.approximately(periods.length, until / 2000, 3 * Math.sqrt(until / 2000 / 3))
      })
  )

  it.effect.each(Scenario.allFaults)("the fault %s ends with the workload if it would last longer", (fault) =>
    Effect.gen(function* () {
      const runs = yield* Effect.forEach(seeds, (seed) => scheduled(fault, 200_000, seed))
      const last = runs.map(({ periods }) => periods.at(-1)?.to ?? 0)
      assert.isAtMost(Math.max(...last), until)
      assert.isAbove(last.filter((to) => to === until).length, 2)
    })
  )

  const seeds = Array.from({ length: 40 }, (_, seed) => seed)
  const longestMs = (periods: ReadonlyArray<FaultPeriod>) =>
    Math.max(...periods.map(({ from, to }) => Math.round(to - from)))

  it.effect.each(["partition", "one-way", "loss", "duplicate", "reorder", "clock"] as const)(
    "the fault %s starts with the workload, and its longest period is at least half the mean interval",
    (kind) =>
      Effect.gen(function* () {
        for (const seed of seeds) {
          const { periods } = yield* scheduled(kind, until / 2, seed)
          assert.strictEqual(periods[0]?.from, 0)
          assert.isAtLeast(longestMs(periods), until / 4)
        }
      })
  )

  it.effect.each(outages)(
    "the first %s fault leaves time for requests before and after it, whatever the interval",
    (kind) =>
      Effect.gen(function* () {
        for (const seed of seeds) {
          for (const meanMs of [until / 10, until, 100 * until]) {
            const { periods } = yield* scheduled(kind, meanMs, seed)
            const { from, to } = periods[0] ?? assert.fail("no fault")
            assert.isAtLeast(from, until / 40)
            assert.isAtLeast(longestMs(periods), Math.min(meanMs / 2, until / 4))
            assert.isAtMost(to, until / 2)
          }
        }
      })
  )

  it.effect("the fault clock targets up to half of the nodes at a time, and eventually each of them", () =>
    Effect.gen(function* () {
      const { most, targeted } = yield* scheduled("clock")
      assert.strictEqual(most.affected, 5)
      assert.sameMembers([...new Set(targeted)], [...Scenario.nodeIds(10)])
    })
  )

  it.effect(
    "a clock error is an offset, a drift that reaches that offset in a mean interval, or ten jumps per interval",
    () =>
      Effect.gen(function* () {
        const random = yield* seeded("clocks")
        const draws = 5000
        const scenario = { ...Scenario.defaults, clock_offset: 300, nemesis_interval: 2000 }
        const errors = Array.from({ length: draws }, () => drawFault("clock", random, ["n0"], scenario)).flatMap(
          (fault) => (fault._tag === "Clock" ? fault.errors.map(([, error]) => error) : [])
        )
        assert.lengthOf(errors, draws)
        const { Drift = [], Jumps = [], Offset = [] } = Arr.groupBy(errors, ({ _tag }) => _tag)
        for (const { length } of [Offset, Drift, Jumps]) {
          assert.approximately(length / draws, 1 / 3, 3 * Math.sqrt(2 / 9 / draws))
        }
        const offsets = errors.flatMap((error) => {
          if (error._tag === "Offset") return [error.offset]
          if (error._tag === "Drift") return [error.rate * 2000]
          assert.strictEqual(error.every, 200)
          return error.offsets
        })
        assert.isBelow(Math.min(...offsets), -290)
        assert.isAbove(Math.max(...offsets), 290)
        assert.approximately(offsets.filter((offset) => offset < 0).length / offsets.length, 1 / 2, 0.03)
        // Offsets are log-uniform.
        const sizes = offsets.map((offset) => Math.log2(300 / Math.abs(offset)) / 16)
        for (const part of [1, 2, 3, 4]) {
          const share = sizes.filter((size) => size <= part / 4).length / sizes.length
          assert.approximately(share, part / 4, 0.03)
        }
      })
  )

  it.effect("a clock that drifts never runs backwards, however large its offset may become", () =>
    Effect.gen(function* () {
      const random = yield* seeded("clocks")
      const scenario = { ...Scenario.defaults, clock_offset: 100_000, nemesis_interval: 1000 }
      const rates = Array.from({ length: 100 }, () => drawFault("clock", random, ["n0"], scenario)).flatMap((fault) =>
        fault._tag === "Clock" ? fault.errors.flatMap(([, error]) => (error._tag === "Drift" ? [error.rate] : [])) : []
      )
      assert.deepStrictEqual([Math.min(...rates), Math.max(...rates)], [-0.5, 0.5])
    })
  )

  it.effect.each(["pause", "crash", "amnesia"] as const)(
    "the fault %s targets up to a third of the nodes at a time, and eventually each of them",
    (fault) =>
      Effect.gen(function* () {
        const { most, targeted } = yield* scheduled(fault)
        assert.strictEqual(most.affected, 3)
        assert.sameMembers([...new Set(targeted)], [...Scenario.nodeIds(10)])
        assert.strictEqual(most.remembering, fault === "crash" ? targeted.length : 0)
        assert.strictEqual(most.forgetting, fault === "amnesia" ? targeted.length : 0)
      })
  )
})
