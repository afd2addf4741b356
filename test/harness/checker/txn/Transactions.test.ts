/**
 * The transaction checker agrees with Elle.
 */
import { assert, describe, it } from "@effect/vitest"
import { txnListAppend } from "../../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../../src/harness/workload/TxnRwRegister.ts"
import { answered, happened, unanswered } from "../../workload/Operations.ts"
import { testAgainstElle } from "./Elle.ts"

describe("the transaction checker", () => {
  testAgainstElle(txnRwRegister, "small")
  testAgainstElle(txnListAppend, "small")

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
