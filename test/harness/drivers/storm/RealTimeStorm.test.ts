/** Which histories of runs in real time have a message storm. */
import { assert, it } from "@effect/vitest"
import { find } from "../../../../src/harness/drivers/storm/RealTimeStorm.ts"
import { page } from "../../../../src/harness/report/RunPage.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../../Mentions.ts"
import { lost, Script } from "../../report/evidence/Script.ts"

/** After a request at 10 ms, n0 and n1 send each other 11,000 copies of one body, at these intervals. */
const scriptOf = ({ fromMs = 11, gapMs = 0.1, isDropped = false, isOneWay = false }) => {
  const script = new Script().ask("n0", { type: "broadcast", message: 7 }, undefined, [10, 5010])
  for (let index = 0; index < 11_000; index++) {
    const [src, dest] = isOneWay || index % 2 === 0 ? ["n0", "n1"] : ["n1", "n0"]
    const at = fromMs + index * gapMs
    script.send(src, dest, { type: "rumor", message: 7, msg_id: index }, at, isDropped ? lost(at) : undefined)
  }
  return script
}

it("copies that go back and forth without a pause are a storm, which the text report and the page name once", () => {
  const script = scriptOf({})
  const storm = find(script.history()) ?? ""
  assertMentions(storm, "1.0 s", "10,000 copies", "rumor", "7")
  const report = script.report(broadcast, { storm })
  assert.lengthOf(
    account(report)
      .join(" ")
      .match(/message storm/g) ?? [],
    1
  )
  assertMentions(page(report), "message storm", "10,000 copies")
})

it.each([
  ["a timer's copies every 10 ms", { gapMs: 5 }],
  ["heartbeats that began before the first request, even if the tester reads them in batches", { fromMs: 5 }],
  ["retries that are dropped", { isDropped: true }],
  ["copies that never come back", { isOneWay: true }]
])("no storm are %s", (_, options) => {
  assert.isUndefined(find(scriptOf(options).history()))
})
