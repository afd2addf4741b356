/**
 * The transaction checker agrees with Elle on large histories.
 */
import { describe } from "@effect/vitest"
import { txnListAppend } from "../../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../../src/harness/workload/TxnRwRegister.ts"
import { testAgainstElle } from "./Elle.ts"

describe("the transaction checker", () => {
  testAgainstElle(txnRwRegister, "large")
  testAgainstElle(txnListAppend, "large")
})
