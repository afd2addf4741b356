/** Real nodes that show each other's writes without a message get a warning, which a challenge makes a failure. */
import { assert, it } from "@effect/vitest"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { Script } from "../report/evidence/Script.ts"

const txn = (step: ReadonlyArray<unknown>) => ({ txn: [step] })

it.each([
  { name: "g-set", write: ["add", { element: 1 }, {}], read: ["read", {}, { value: [1] }] },
  { name: "g-counter", write: ["add", { delta: 1 }, {}], read: ["read", {}, { value: 1 }] },
  { name: "lin-kv", write: ["write", { key: 0, value: 1 }, {}], read: ["read", { key: 0 }, { value: 1 }] },
  {
    name: "kafka",
    write: ["send", { key: "k", msg: 1 }, { offset: 0 }],
    read: ["poll", { offsets: { k: 0 } }, { msgs: { k: [[0, 1]] } }]
  },
  {
    name: "txn-rw-register",
    write: ["txn", txn(["w", 0, 1]), txn(["w", 0, 1])],
    read: ["txn", txn(["r", 0, null]), txn(["r", 0, 1])]
  }
] as const)("in $name, a read proves shared state only if it ended before its node was sent a message", (row) => {
  const failsWith = (messageAt: number, forbidsSharing: boolean) => {
    const script = new Script().send("n2", "n1", { type: "hello" }, messageAt)
    for (const [index, [type, request, reply]] of [row.write, row.read].entries()) {
      script.ask(`n${index}`, { type, ...request } as never, { type: `${type}_ok`, ...reply } as never, [
        10 * index,
        10 * index + 5
      ])
    }
    const { findings = [] } = Workloads.workloads[row.name]((make) => script.report(make(), { forbidsSharing }).verdict)
    return findings.find(({ kind }) => kind === "shared-state")?.fails
  }
  assert.deepStrictEqual([failsWith(16, false), failsWith(16, true), failsWith(15, true)], [false, true, undefined])
})
