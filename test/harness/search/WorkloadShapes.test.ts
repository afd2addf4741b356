/**
 * The runs that a search makes only for consensus, and only for unique ids.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Validation from "../../../src/harness/drivers/Validation.ts"
import type * as Faults from "../../../src/harness/faults/Fault.ts"
import * as Swarm from "../../../src/harness/search/Swarm.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"

type Space = Partial<Swarm.Space<Faults.Kind>>

const draw = (space: Space) =>
  Array.from({ length: 200 }, (_, index) =>
    Swarm.draw({ fixed: {}, nemesis: ["partition", "crash", "pause"], seed: 1, ...space }, index)
  )

/** The runs that differ from those of a workload without shapes of its own. */
const ownRuns = (workload: string, space: Space = {}) => {
  const common = draw(space)
  return draw({ ...space, workload }).filter((run, index) => JSON.stringify(run) !== JSON.stringify(common[index]))
}

const isBridge = ({ faults }: Pick<Scenario.Scenario, "faults">) => faults[0]?.fault._tag === "MajoritiesRing"

it("only three workloads have shapes of their own, and none among the first 16 runs or the runs of `test`", () => {
  const own = Workloads.names.filter((workload) => ownRuns(workload).length > 0)
  assert.sameMembers(own, ["unique-ids", "lin-kv", "txn-list-append"])
  const indices = own.flatMap((workload) => ownRuns(workload).map(({ seed }) => seed - 1))
  assert.strictEqual(Math.min(...indices), 16)
  assert.isFalse(indices.some(Swarm.usesTestDefaults))
})

describe("a search for bugs of consensus", () => {
  it("gives every second run a few requests for each fault, at intervals that cover a wide range", () => {
    const runs = ownRuns("txn-list-append")
    assert.lengthOf(runs, 92)
    for (const { nemesis_interval, rate } of runs) assert.closeTo((rate * nemesis_interval) / 1000, 2, 1.1)
    const intervals = runs.map(({ nemesis_interval }) => nemesis_interval)
    assert.isAbove(Math.max(...intervals), 10 * Math.min(...intervals))
  })

  it("goes from one split to the next without healing the network", () => {
    const runs = ownRuns("lin-kv").filter((run) => !isBridge(run))
    assert.isNotEmpty(runs)
    for (const { faults, time_limit } of runs) {
      assert.deepStrictEqual([...faults.map(({ from }) => from), time_limit], [0, ...faults.map(({ to }) => to)])
    }
  })

  it.each([3, 4, 5])("restarts only the nodes that two majorities of %i nodes share", (node_count) => {
    const runs = ownRuns("lin-kv", { fixed: { node_count } }).filter(isBridge)
    assert.isNotEmpty(runs)
    for (const { faults } of runs) {
      const heard = faults.flatMap(({ fault }) => (fault._tag === "MajoritiesRing" ? fault.heard : []))
      const shared = heard.flatMap(([node, others]) => (others.length === node_count - 1 ? [node] : []))
      const restarted = faults.flatMap(({ fault }) => (fault._tag === "Crash" ? fault.nodes : []))
      assert.lengthOf(shared, 2 - (node_count % 2))
      assert.sameMembers([...new Set(restarted)], shared)
      assert.isTrue(heard.every(([, others]) => others.length + 1 > node_count / 2))
    }
  })

  it.each<[ReadonlyArray<Faults.Kind>, ReadonlyArray<string>]>([
    [["partition"], ["partition"]],
    [
      ["partition", "loss", "kill"],
      ["partition", "kill"]
    ],
    [
      ["partition", "amnesia"],
      ["partition", "amnesia"]
    ],
    [["crash", "one-way"], []]
  ])("injects, of the allowed faults %j, only %j into these runs", (nemesis, expected) => {
    assert.sameMembers([...new Set(ownRuns("lin-kv", { nemesis }).flatMap(Validation.faultKinds))], [...expected])
  })

  it("keeps the other shapes if the cluster is too small for a majority to leave a node out", () => {
    assert.isEmpty(ownRuns("lin-kv", { fixed: { node_count: 2 } }))
    assert.isEmpty(ownRuns("lin-kv", { fixed: { concurrency: 2 } }))
  })

  it.effect.each<Swarm.Settings>([
    { node_count: 5, rate: 30, latency: 7, concurrency: 10 },
    { time_limit: 0 },
    { time_limit: 200 },
    { time_limit: 3_600_000 },
    { nemesis_interval: 100 },
    { nemesis_interval: 100_000 }
  ])("keeps the fixed settings %j, with a bounded number of valid faults", (fixed) =>
    Effect.forEach(ownRuns("lin-kv", { fixed }), (run) => {
      assert.deepInclude(run, fixed)
      assert.isBelow(run.faults.length, 300)
      return Validation.validate(run, Scenario.nodeIds(run.node_count))
    })
  )
})

describe("a search for duplicate ids", () => {
  it.each([{}, { rate: 10 }, { rate: 1000 }])("asks each of twelve nodes about 25 times, with %j fixed", (fixed) => {
    const runs = ownRuns("unique-ids", { fixed })
    assert.isNotEmpty(runs)
    for (const { node_count, rate, time_limit } of runs) {
      assert.deepStrictEqual([node_count, (rate * time_limit) / 1000], [12, 300])
    }
  })

  it.each([{ node_count: 3 }, { concurrency: 3 }])("has the same load on three nodes if %j is fixed", (fixed) => {
    const runs = ownRuns("unique-ids", { fixed })
    assert.lengthOf(runs, ownRuns("unique-ids").length)
    for (const run of runs) assert.deepInclude(run, { node_count: 3, rate: 100, time_limit: 3000 })
  })
})
