/** Where a report traces values, its notes agree with the trace. */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../../src/harness/history/History.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../../Mentions.ts"
import { lost, Script } from "./Script.ts"

it("a counter in a message is not taken for the value that equals it", () => {
  const history = new Script()
    .ask("n0", { type: "broadcast", message: 0 }, { type: "broadcast_ok" }, [10, 11])
    .send("n0", "n1", { type: "tell", messages: [0], count: 0 }, 11, lost(11))
    .ask("n0", { type: "broadcast", message: 5 }, { type: "broadcast_ok" }, [20, 21])
    .send("n0", "n1", { type: "tell", messages: [5], count: 0 }, 21)
    .ask("n0", { type: "read" }, { type: "read_ok", messages: [0, 5] }, [900, 901])
    .ask("n1", { type: "read" }, { type: "read_ok", messages: [5] }, [902, 903])
    .history({ nodes: ["n0", "n1"] })
  const report = Report.assessBroadcast(Scenario.defaults, broadcast, history as History<Report.BroadcastOperation>)
  const text = account(report, { evidence: true }).join(" ")
  assertMentions(text, "n1 never learned 0", "dropped")
  assert.notInclude(text, "n1 received 0")
})
