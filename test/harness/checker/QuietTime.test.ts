import { assert, it } from "@effect/vitest"
import { broadcast, history, judge, message } from "./Histories.ts"

const nodes = ["n0", "n1"]
const transmissions = [1000, 5000, 12_000].map((sent) => message("n0", "n1", { type: "beat" }, sent))

it("messages in the quiet time are counted although a final request is an update, as in kafka", () => {
  const operations = [broadcast(1, [0, 1]), { ...broadcast(2, [10_000, 10_001]), final: true }]
  const { quiet } = judge(history(operations, { nodes, transmissions, lastRequestsAt: 10_000 }))
  assert.strictEqual(quiet.server_messages, 1)
})

it("messages between repeated rounds of final reads do not count as sent in the quiet time", () => {
  const recovery = { since: 10_000, lateMs: 5000, hanging: [] }
  const { quiet } = judge(history([broadcast(1, [0, 1])], { nodes, transmissions, recovery, lastRequestsAt: 15_000 }))
  assert.strictEqual(quiet.server_messages, 1)
})
