/** A read of a value that nobody wrote is reported under every consistency model. */
import { assert, it } from "@effect/vitest"
import type * as Models from "../../../../src/harness/checker/txn/Models.ts"
import { page } from "../../../../src/harness/report/RunPage.ts"
import * as Workloads from "../../../../src/harness/workload/Workloads.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { Script } from "../../report/evidence/Script.ts"

type Steps = Array<[string, number, Value]>

/** The kinds of the findings, and whether they fail the run. A transaction in `unanswered` times out first. */
const judge = (
  name: Workloads.Name,
  consistencyModels: Array<Models.Name>,
  all: Array<Steps>,
  unanswered: Array<Steps> = []
) => {
  const script = new Script()
  for (const txn of unanswered) script.ask("n1", { type: "txn", txn }, undefined, [1, 5])
  for (const [index, txn] of all.entries()) {
    script.ask("n0", { type: "txn", txn }, { type: "txn_ok", txn }, [10 + 10 * index, 11 + 10 * index])
  }
  const { findings = [], valid } = Workloads.workloads[name](
    (make) => script.report(make({ consistencyModels })).verdict
  )
  return [
    valid,
    ...findings.flatMap(({ fails, kind }) =>
      ["unresponsive-node", "shared-state"].includes(kind) ? [] : [`${kind} ${fails}`]
    )
  ]
}

it("under a weak model, a made-up value of a register leaves a run valid, but not under a strong one", () => {
  const history: Array<Steps> = [[["r", 6, 0]]]
  assert.deepStrictEqual(judge("txn-rw-register", ["read-committed"], history), [true, "no-writer-of-value true"])
  assert.deepStrictEqual(judge("txn-rw-register", ["read-committed", "serializable"], history), [
    false,
    "no-writer-of-value true"
  ])
})

it("a missing key, and a value whose write timed out, get no warning", () => {
  const reads: Array<Steps> = [[["r", 5, null]], [["r", 6, 1]]]
  assert.deepStrictEqual(judge("txn-rw-register", ["read-committed"], reads, [[["w", 6, 1]]]), [true])
})

it("a made-up element in a list that is not the longest leaves a run valid under read-uncommitted", () => {
  const history: Array<Steps> = [[["append", 1, 1]], [["append", 1, 2]], [["r", 1, [1, 2]]], [["r", 1, [0]]]]
  assert.deepStrictEqual(judge("txn-list-append", ["read-uncommitted"], history), [true, "unexpected-element true"])
})

it("a cycle that two of the checked models forbid is reported once", () => {
  const history: Array<Steps> = [
    [
      ["w", 1, 1],
      ["r", 2, 1]
    ],
    [
      ["w", 2, 1],
      ["r", 1, 1]
    ]
  ]
  assert.deepStrictEqual(judge("txn-rw-register", ["read-committed", "serializable"], history), [
    false,
    "G1c true",
    "no-writer-of-value true"
  ])
})

it.each([0, null])("if a new register is read as %j, the page says that the rules were kept only for null", (read) => {
  const txn: Steps = [["r", 6, read]]
  const script = new Script().ask("n0", { type: "txn", txn }, { type: "txn_ok", txn }, [10, 11])
  const html = Workloads.workloads["txn-rw-register"]((make) =>
    page(script.report(make({ consistencyModels: ["read-committed"] })))
  )
  assert.strictEqual(html.includes("rules of the workload were kept"), read === null)
})
