/** How long clients must have waited in vain before a quiet end, for a node to count as hung. */
import { assert, it } from "@effect/vitest"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { Script } from "../report/evidence/Script.ts"

const generate = { type: "generate" }

it.each([
  { waitedMs: 5000, isHung: true },
  { waitedMs: 4999, isHung: false }
])("if clients have waited in vain for $waitedMs ms before a quiet end, it is $isHung that a node hangs", (row) => {
  const lastTimeoutAt = 30_000
  const lastReplyAt = lastTimeoutAt - row.waitedMs
  const script = new Script()
    .ask("n1", generate, { type: "generate_ok", id: 1 }, [lastReplyAt - 10, lastReplyAt])
    .ask("n1", generate, undefined, [28_000, 29_000])
    .ask("n1", generate, undefined, [29_000, lastTimeoutAt])
  assert.strictEqual(script.report(uniqueIds, { lastRequestsAt: 50_000 }).verdict.complete, !row.isHung)
})
