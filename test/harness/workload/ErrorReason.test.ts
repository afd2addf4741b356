/** How a history describes an error reply. */
import { assert, it } from "@effect/vitest"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import * as Broadcast from "../../../src/node/protocol/Broadcast.ts"
import { assertMentions } from "../../Mentions.ts"

it.each([
  { fields: { code: 11 }, shown: "11" },
  { fields: { code: 0, text: "" }, shown: "0" },
  { fields: { code: 11, text: "busy" }, shown: "busy" }
])("the reason of an operation that got the error $fields shows $shown", ({ fields, shown }) => {
  const asked = Workload.query(Broadcast.Read, Broadcast.ReadOk).ask({ type: "read" })
  const operation = asked?.conclude(
    { client: "c0", node: "n0", final: false, invoked: 0, completed: 1 },
    { type: "error", ...fields }
  )
  assertMentions(operation?.reason, shown)
  assert.strictEqual(operation?.cause, "error")
})
