/**
 * A component's `clusterViolations` and `describe`: when the simulator calls them, and what it records.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { parts as echoing } from "../../../docs/examples/echo.ts"
import { assertMentions } from "../../Mentions.ts"
import { counting, simulateCounting } from "./Counting.ts"

const raise = (): never => {
  throw new RangeError("a slip")
}

describe("clusterViolations", () => {
  it.effect("a violation is recorded when it appears, and again only after it has gone", () =>
    Effect.gen(function* () {
      const clusterViolations = (states: ReadonlyMap<string, number>) =>
        [2, 3, 4, 7].includes(states.get("n1") ?? 0) ? ["n1 is wrong"] : []
      const { history, verdict } = yield* simulateCounting(counting({ clusterViolations }))
      assert.isFalse(verdict.valid)
      assert.deepStrictEqual(
        history.defects.map(({ at, node, states, text }) => [node, Math.floor(at / 1000), text, states]),
        [2, 7].map((second) => ["n1", second, "counting: n1 is wrong", undefined])
      )
    })
  )

  it.effect.each([
    { fault: Fault.Crash({ nodes: ["n0"] }), seen: ["n0,n1,n2", "n1,n2", "n0,n1,n2"] },
    { fault: Fault.Pause({ nodes: ["n0"] }), seen: ["n0,n1,n2"] }
  ])("it sees the running nodes in the order of the cluster, during a $fault._tag", ({ fault, seen }) =>
    Effect.gen(function* () {
      const all: Array<string> = []
      const clusterViolations = (states: ReadonlyMap<string, number>) => {
        const nodes = [...states.keys()].join()
        if (nodes !== all.at(-1) && (all.length > 0 || states.size === 3)) all.push(nodes)
        return []
      }
      yield* simulateCounting(counting({ clusterViolations }), { faults: [{ from: 1500, to: 3500, fault }] })
      assert.deepStrictEqual(all, seen)
    })
  )

  it.effect("it is called at the first step of each process, and not for a step that changes nothing", () =>
    Effect.gen(function* () {
      let calls = 0
      const idle = counting({ due: () => undefined, clusterViolations: () => (calls++, []) })
      yield* simulateCounting(idle, { faults: [{ from: 500, to: 900, fault: Fault.Crash({ nodes: ["n0"] }) }] })
      assert.strictEqual(calls, 4)
    })
  )
})

describe("the lines of describe", () => {
  it.effect("the history has each change of a node's line, also that the node is down", () =>
    Effect.gen(function* () {
      const { history } = yield* simulateCounting(counting({ describe: (count) => (count < 2 ? "young" : "old") }), {
        time_limit: 9000,
        faults: [{ from: 2500, to: 3000, fault: Fault.Amnesia({ nodes: ["n0"] }) }]
      })
      assert.deepStrictEqual(
        history.descriptions?.flatMap(({ node, text }) => (node === "n0" ? [text] : [])),
        ["young", "old", "(down)", "young", "old"]
      )
    })
  )

  it.effect("a defect has the lines of its moment, which name their components if there are several", () =>
    Effect.gen(function* () {
      const run = yield* simulateCounting(
        Layer.merge(
          counting({
            describe: (count) => `at ${count}`,
            violations: (before, after) => (before < after && after === 2 ? ["two"] : [])
          }),
          counting({ name: "other", describe: () => "fine" })
        ),
        { node_count: 2 }
      )
      const lines = ["n0: counting: at 2; other: fine", "n1: counting: at 1; other: fine"]
      assert.deepStrictEqual(run.history.defects[0]?.states, lines)
      assertMentions(account(run).join("\n"), ...lines)
    })
  )

  it.effect("a defect in a large cluster has few and short lines, and those of the nodes that it names", () =>
    Effect.gen(function* () {
      const parts = counting({
        describe: () => "\u001b[2J\n".repeat(1000),
        clusterViolations: (states) => (states.size === 30 ? ["n17 and n23 disagree"] : [])
      })
      const { history } = yield* simulateCounting(parts, { node_count: 30, time_limit: 100, quiet: 0 })
      const { states = [] } = history.defects[0] ?? {}
      assert.lengthOf(states, 13)
      assertMentions(states.join(), "n17:", "n23:", "18 more")
      for (const line of states) assert.match(line, /^\P{Cc}{1,210}$/u)
    })
  )
})

it.effect.each([
  { hook: "describe", count: 3 },
  { hook: "clusterViolations", count: 1 }
])("a $hook that keeps throwing is a defect that names it, and is not repeated", ({ count, hook }) =>
  Effect.gen(function* () {
    const { defects } = (yield* simulateCounting(counting({ [hook]: raise }))).history
    assert.lengthOf(defects, count)
    assertMentions(JSON.stringify(defects[0]), `counting, ${hook}`, "RangeError", "raise")
  })
)

it.effect("a TestCluster calls none of the simulator's hooks", () => {
  const calls: Array<string> = []
  const parts = counting({
    describe: () => String(calls.push("describe")),
    violations: () => (calls.push("violations"), []),
    clusterViolations: () => (calls.push("clusterViolations"), [])
  })
  return TestCluster.use(({ ask }) => ask("n0", { type: "echo", echo: 1 })).pipe(
    Effect.provide(TestCluster.layer(Layer.merge(parts, echoing), { nodes: 2, seed: 1 })),
    Effect.map(() => assert.isEmpty(calls))
  )
})
