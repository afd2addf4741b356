/**
 * The transaction checker agrees with Elle.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Models from "../../../../src/harness/checker/txn/Models.ts"
import type { TransactionsOptions } from "../../../../src/harness/workload/Transactions.ts"
import { txnListAppend } from "../../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../../src/harness/workload/TxnRwRegister.ts"
import type { Workload } from "../../../../src/harness/workload/Workload.ts"
import type { Operation } from "../../../../src/harness/history/History.ts"
import { answered, happened, unanswered } from "../../workload/Operations.ts"
import { histories, restore } from "../Jepsen.ts"

const models = Models.names.filter((name) => name in (histories("txn-list-append")[0]?.models ?? {}))

const testAgainstElle = <Op extends Operation>(make: (options?: TransactionsOptions) => Workload<Op>) => {
  const { name } = make()
  it.each(histories(name))(`the ${name} history $name gets Elle's verdict under each model: $about`, (judged) => {
    const history = restore(judged, make())
    for (const model of models) {
      const { anomalies = [], valid } = make({ consistencyModels: [model] }).check(history)
      if (anomalies.some((one) => one.name === "no-writer-of-value")) {
        // Elle ignores values that no transaction wrote.
        assert.deepStrictEqual([valid, judged.exact?.["serializable"]], [false, false])
        continue
      }
      // Elle gives up on a graph without dependencies. All such histories are valid.
      const expected = judged.anomalies.join() === "empty-transaction-graph" ? true : judged.models?.[model]
      assert.strictEqual(valid, expected, `${model}: ${anomalies.map((anomaly) => anomaly.name).join()}`)
      assert.strictEqual(anomalies.length > 0, valid !== true)
      for (const { requests } of anomalies) assert.isNotEmpty(requests)
    }
  })
}

describe("the transaction checker", () => {
  testAgainstElle(txnRwRegister)
  testAgainstElle(txnListAppend)

  /** Checks a serial history of single-step transactions. */
  const verdict = (
    ...all: ReadonlyArray<readonly [step: readonly ["r" | "w", number, number], ending: "ok" | "fail"]>
  ) =>
    txnRwRegister().check(
      happened(
        all.map(([step, ending], index) => {
          const context = { at: 20 * index }
          const txn = [step]
          return ending === "ok"
            ? answered({ type: "txn", txn } as const, { type: "txn_ok", txn } as const, context)
            : unanswered({ type: "txn", txn } as const, ending, context)
        })
      )
    )

  it("a value that both a failed and a committed transaction wrote is attributed to the committed one, where Elle sees an aborted read", () => {
    const write = ["w", 1, 5] as const
    const read = [["r", 1, 5], "ok"] as const
    assert.isTrue(verdict([write, "fail"], [write, "ok"], read).valid)
    assert.isTrue(verdict([write, "ok"], [write, "fail"], read).valid)
    assert.isFalse(verdict([write, "fail"], [write, "fail"], read).valid)
    assert.strictEqual(verdict([write, "ok"], [write, "ok"], read).valid, "unknown")
  })

  it("a register with a value that nobody wrote is not valid, though Elle ignores it", () => {
    const { anomalies = [], valid } = verdict([["w", 1, 5], "ok"], [["r", 1, 7], "ok"])
    assert.isFalse(valid)
    assert.deepStrictEqual(
      anomalies.map(({ name }) => name),
      ["no-writer-of-value"]
    )
  })

  it.each([
    { what: "omits a write", txn: [["r", 1, null]] },
    { what: "has no steps", txn: [] },
    {
      what: "reads another key",
      txn: [
        ["r", 2, null],
        ["w", 1, 5]
      ]
    },
    {
      what: "writes another value",
      txn: [
        ["r", 1, null],
        ["w", 1, 6]
      ]
    },
    {
      what: "swaps the steps",
      txn: [
        ["w", 1, 5],
        ["r", 1, 5]
      ]
    }
  ] as const)("a reply that $what is not valid under the weakest model", ({ txn }) => {
    const request = {
      type: "txn",
      txn: [
        ["r", 1, null],
        ["w", 1, 5]
      ]
    } as const
    const { anomalies = [], valid } = txnRwRegister({ consistencyModels: ["read-uncommitted"] }).check(
      happened([answered(request, { type: "txn_ok", txn } as const, { at: 0 })])
    )
    assert.deepStrictEqual([valid, anomalies.map(({ name }) => name)], [false, ["wrong-steps"]])
  })
})
