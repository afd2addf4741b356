/**
 * The linearizability checker agrees with Knossos, and its counterexamples have the operations that they need.
 */
import { assert, describe, it } from "@effect/vitest"
import { linKv, type LinKvOperation } from "../../../../src/harness/workload/LinKv.ts"
import { answered, happened } from "../../workload/Operations.ts"
import { histories, restore } from "../Jepsen.ts"

describe("the linearizability checker", () => {
  it.each(histories("lin-kv"))("the lin-kv history $name gets Knossos' verdict: $about", (judged) => {
    const { anomalies = [], valid } = linKv.check(restore(judged, linKv))
    assert.strictEqual(valid, judged.valid)
    const keys = anomalies.map(({ requests: [first] }) => Object(first?.request).key)
    assert.sameDeepMembers(keys, [...(judged.keys ?? [])])
  })

  it("a counterexample includes two equal cas operations if only both together break linearizability", () => {
    const write = (value: number) => answered({ type: "write", key: 0, value }, { type: "write_ok" })
    const cas = answered({ type: "cas", key: 0, from: 0, to: 1 }, { type: "cas_ok" })
    const operations: ReadonlyArray<LinKvOperation> = [
      { ...write(0), invoked: 0, completed: 1 },
      { ...cas, invoked: 2, completed: 8 },
      { ...write(1), invoked: 2, completed: 6 },
      { ...cas, invoked: 3, completed: 8 },
      { ...answered({ type: "read", key: 0 }, { type: "read_ok", value: 1 }), invoked: 8, completed: 15 }
    ]
    const { anomalies: [anomaly] = [] } = linKv.check(happened(operations))
    assert.strictEqual(anomaly?.requests.filter(({ f }) => f === "cas").length, 2)
  })
})
