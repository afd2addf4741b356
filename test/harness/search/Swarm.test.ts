import { assert, it } from "@effect/vitest"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Swarm from "../../../src/harness/search/Swarm.ts"

const draw = (from: number, to: number, space: Partial<Swarm.Space<"partition" | "loss">> = {}) =>
  Array.from({ length: to - from }, (_, index) =>
    Swarm.draw({ fixed: {}, nemesis: ["partition", "loss"], seed: 1, ...space }, from + index)
  )

const requestsOf = ({ rate, time_limit }: { readonly rate: number; readonly time_limit: number }) =>
  (rate * time_limit) / 1000

it.each([1, 2, 3, 100])(
  "from seed %i, the first runs with faults are small, and later ones reach 1,000 requests",
  (seed) => {
    assert.isTrue(draw(1, 3, { seed }).every((one) => requestsOf(one) <= 50 && one.node_count <= 3))
    assert.isAtLeast(Math.max(...draw(30, 80, { seed }).map(requestsOf)), 1000)
  }
)

it("some runs split five nodes into two and three again and again, but only if partitions are allowed", () => {
  const sizes = draw(15, 40).map(({ faults }) =>
    faults.map(({ fault }) => (fault._tag === "Partition" ? fault.groups.map(({ length }) => length).join() : ""))
  )
  assert.isTrue(sizes.some((splits) => splits.length > 2 && splits.every((one) => one === "2,3")))
  assert.isEmpty(draw(0, 40, { nemesis: ["loss"] }).flatMap(({ faults }) => faults))
})

it("each successive partition isolates nodes of the previous majority, where the leader must be", () => {
  const minorities = draw(15, 60).map(({ faults }) =>
    faults.flatMap(({ fault }) => (fault._tag === "Partition" ? fault.groups.slice(0, 1) : []))
  )
  const overlaps = minorities.flatMap((all) =>
    all.slice(1).map((one, index) => one.some((node) => all[index]?.includes(node)))
  )
  assert.deepStrictEqual(new Set(overlaps), new Set([false]))
})

it("every node has a client, whether the user fixes the total number of clients or the number per node", () => {
  assert.isTrue(draw(0, 40, { clientsPerNode: 2 }).every((one) => one.concurrency === 2 * one.node_count))
  assert.isTrue(draw(0, 40, { fixed: { concurrency: 2 } }).every((one) => one.node_count <= 2))
})

it("every eighth run of a search has the settings of `test`, and gets no extra time to converge", () => {
  const fixed = { rate: 100, time_limit: 20_000 }
  const strict = draw(1, 17, { fixed }).filter(({ convergence_timeout }) => convergence_timeout === undefined)
  assert.lengthOf(strict, 2)
  for (const one of strict) {
    assert.deepInclude(one, { ...Scenario.defaults, ...fixed, nemesis: ["partition", "loss"], seed: one.seed })
    assert.doesNotHaveAnyKeys(one, ["allow_late_replies", "concurrency"])
  }
})

it("a search's first run gets no extra time at a fixed rate, and may be inconclusive only if it is tiny", () => {
  const first = (fixed: Swarm.Settings) => draw(0, 1, { fixed })[0]
  assert.deepStrictEqual(
    [{}, { rate: 100 }].map((fixed) => first(fixed)?.convergence_timeout),
    [20_000, undefined]
  )
  const sizes = [{}, { rate: 100, time_limit: 20_000 }, { rate: 1 }, { rate: 1000, time_limit: 1000 }]
  assert.deepStrictEqual(
    sizes.map((fixed) => first(fixed)?.allow_inconclusive),
    [false, false, true, true]
  )
})

it("if the user fixes a long duration, a search lowers the rate to keep the number of requests small", () => {
  const requests = draw(1, 80, { fixed: { time_limit: 20_000 } }).map(requestsOf)
  assert.isAtMost(Math.max(...requests.slice(0, 2)), 60)
  assert.isAtMost(Math.max(...requests), 1020)
})

it("in some runs, duplication and reordering both last for the whole workload, and no other fault hides them", () => {
  const steady = Array.from({ length: 40 }, (_, index) =>
    Swarm.draw({ fixed: {}, nemesis: ["duplicate", "reorder", "loss"], seed: 1 }, index)
  ).filter(({ faults }) => faults.length > 0)
  assert.isNotEmpty(steady)
  for (const { faults, nemesis, time_limit } of steady) {
    assert.isEmpty(nemesis)
    assert.deepStrictEqual(
      faults.map(({ fault, from, to }) => [fault._tag, from, to]),
      ["Duplicate", "Reorder"].map((tag) => [tag, 0, time_limit])
    )
  }
})
