/** Which histories of runs in real time have a message storm. */
import { assert, it } from "@effect/vitest"
import { find } from "../../../../src/harness/checker/storm/RealTimeStorm.ts"
import { page } from "../../../../src/harness/report/RunPage.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../../Mentions.ts"
import { lost, Script } from "../../report/evidence/Script.ts"

/** After a request at 10 ms, n0 and n1 send each other 11,000 copies of one body, at these intervals. */
const scriptOf = ({
  fromMs = 11,
  gapMs = 0.1,
  isDropped = false,
  isOneWay = false,
  isAnswered = false,
  reads = 0,
  type = "rumor"
}) => {
  const script = new Script().ask(
    "n0",
    { type: "broadcast", message: 7 },
    isAnswered ? { type: "broadcast_ok" } : undefined,
    [10, 5010]
  )
  for (let index = 0; index < reads; index++) script.ask("n0", { type: "read" }, undefined, [11 + index / 5, 5010])
  for (let index = 0; index < 11_000; index++) {
    const [src, dest] = isOneWay || index % 2 === 0 ? ["n0", "n1"] : ["n1", "n0"]
    const at = fromMs + index * gapMs
    script.send(src, dest, { type, message: 7, msg_id: index }, at, isDropped ? lost(at) : undefined)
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
  // The storm is only a guess, so the evidence for the findings stays.
  assertMentions(account(report, { evidence: true }).join(" "), "message storm", "never-succeeded", "#1")
  assertMentions(page(report), "message storm", "10,000 copies")
})

it("a storm without a timeout is named instead of an overloaded machine", () => {
  assert.isDefined(find(scriptOf({ isAnswered: true }).history({ overload: "the machine was overloaded" })))
})

it.each([5, 15])("a storm of errors may begin before or after the first request: at %i ms", (fromMs) => {
  assertMentions(find(scriptOf({ fromMs, type: "error" }).history()), "error")
})

it("errors with different texts together outnumber the other messages", () => {
  const script = scriptOf({ type: "error" })
  for (let index = 0; index < 12_000; index++) {
    script.send("n0", "n1", { type: "gossip", message: index }, 1 + index / 2000)
    script.send("n1", "n0", { type: "error", text: "another" }, 11 + index / 10)
  }
  assertMentions(find(script.history()), "error")
})

it.each([5, 15])("no storm are heartbeats that are each answered by an error, the first at %i ms", (fromMs) => {
  const script = scriptOf({ fromMs, type: "error" })
  for (let index = 0; index < 11_000; index++) script.send("n0", "n1", { type: "beat" }, 4.95 + index / 10)
  assert.isUndefined(find(script.history()))
})

it.each([
  ["one acknowledgement", false],
  ["an acknowledgement and an answer to it", true]
])("no storm is %s without in_reply_to for each of many different rows", (_, isAckAnswered) => {
  const script = scriptOf({ type: "ack" })
  for (let index = 0; index < 11_000; index++) {
    const [src, dest] = index % 2 === 0 ? ["n1", "n0"] : ["n0", "n1"]
    script.send(src, dest, { type: "row", index }, 10.95 + index / 10)
    if (isAckAnswered) script.send(src, dest, { type: "fin" }, 11.02 + index / 10)
  }
  assert.isUndefined(find(script.history()))
})

it.each(["have", "ack"])(
  "a storm is named although each copy comes with a constant %s, after other messages",
  (type) => {
    const script = scriptOf({})
    for (let index = 0; index < 5; index++) script.send("n0", "n1", { type: "beat" }, index)
    for (let index = 0; index < 11_000; index++) {
      const [src, dest] = (index % 2 === 0) === (type === "have") ? ["n0", "n1"] : ["n1", "n0"]
      script.send(src, dest, { type }, 11.05 + index / 10)
    }
    assertMentions(find(script.history()), "10,000 copies", "rumor", `"${type}"`)
  }
)

it.each([
  ["replies", "n1", { type: "rumor_ok", in_reply_to: 1 }],
  ["errors that are replies", "n1", { type: "error", in_reply_to: 1 }],
  ["calls of a service", "lin-kv", { type: "write" }]
])("a storm is named although %s outnumber its copies", (_, dest, body) => {
  const script = scriptOf({})
  for (let index = 0; index < 12_000; index++) script.send("n0", dest, { ...body, index }, 11 + index / 20)
  assertMentions(find(script.history()), "rumor")
})

it.each([
  ["a timer's copies every 10 ms", { gapMs: 5 }],
  ["heartbeats that began before the first request, even if the tester reads them in batches", { fromMs: 5 }],
  ["bursts that neither overload the machine nor make a request time out", { isAnswered: true }],
  ["copies that go to each peer for each request", { reads: 5500 }],
  ["retries that are dropped", { isDropped: true }],
  ["copies that never come back", { isOneWay: true }]
])("no storm are %s", (_, options) => {
  assert.isUndefined(find(scriptOf(options).history()))
})
