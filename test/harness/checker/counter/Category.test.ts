import { assert, it } from "@effect/vitest"
import type { History } from "../../../../src/harness/history/History.ts"
import { check, type CounterOperation } from "../../../../src/harness/workload/Counter.ts"
import { assertMentions } from "../../../Mentions.ts"

const common = { client: "c0", node: "n0", invoked: 0, completed: 1, ending: "ok", reason: undefined } as const

const historyOf = (deltas: ReadonlyArray<number>, sums: ReadonlyArray<number>): History<CounterOperation> => ({
  nodes: ["n0"],
  services: [],
  transmissions: [],
  faults: [],
  defects: [],
  lastRequestsAt: 0,
  operations: [
    ...deltas.map(
      (delta) =>
        ({
          ...common,
          f: "add",
          request: { type: "add", delta },
          reply: { type: "add_ok" },
          isQuery: false,
          final: false
        }) as const
    ),
    ...sums.map(
      (value) =>
        ({
          ...common,
          f: "read",
          request: { type: "read" },
          reply: { type: "read_ok", value },
          isQuery: true,
          final: true
        }) as const
    )
  ]
})

it.each([
  { deltas: [1, 2], sums: [2], category: "convergence" },
  { deltas: [1, 2], sums: [4], category: "safety" },
  { deltas: [1, 2], sums: [-1], category: "safety" },
  { deltas: [3, -2], sums: [3], category: "convergence" },
  { deltas: [1, 2, 3], sums: [0, 1, 2, 3, 7], category: "safety" }
])(
  "after the additions $deltas, the final reads $sums are classed as a $category failure",
  ({ category, deltas, sums }) => {
    assert.strictEqual(check(historyOf(deltas, sums)).findings?.[0]?.category, category)
  }
)

it("two final reads of a counter that differ at one node are not described as two nodes, or as its only read", () => {
  const { problems } = check(historyOf([1, 2], [3, 2]))
  assertMentions(problems.at(-1), "two", "3", "n0", "2")
  assert.notMatch(problems.join(), /n0 and n0|the last read/)
})
