/**
 * Holds the transaction checker against the verdicts that Elle has given.
 */
import { assert, it } from "@effect/vitest"
import * as Models from "../../../../src/harness/checker/txn/Models.ts"
import type { TransactionsOptions } from "../../../../src/harness/workload/Transactions.ts"
import type { Workload } from "../../../../src/harness/workload/Workload.ts"
import type { Operation } from "../../../../src/harness/history/History.ts"
import { histories, restore } from "../Jepsen.ts"

const models = Models.names.filter((name) => name in (histories("txn-list-append")[0]?.models ?? {}))

/** Tests the large histories of a workload, including those of real runs, or its others. */
export const testAgainstElle = <Op extends Operation>(
  make: (options?: TransactionsOptions) => Workload<Op>,
  size: "large" | "small"
) => {
  const { name } = make()
  const selected = histories(name).filter((history) => /^(large|real)/.test(history.name) === (size === "large"))
  it.each(selected)(`the ${name} history $name gets Elle's verdict under each model: $about`, (judged) => {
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
