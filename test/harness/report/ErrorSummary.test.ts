/** The errors that nodes sent, as the reports count and quote them. */
import { assert, it } from "@effect/vitest"
import type { History } from "../../../src/harness/history/History.ts"
import { summarize } from "../../../src/harness/report/ErrorSummary.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { outcomeOf } from "../../../src/harness/search/Trial.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { Script } from "./evidence/Script.ts"

const error = (code: number, text?: string) => ({ type: "error", code, ...(text !== undefined && { text }) })
const add = { type: "add", delta: 1 }
const passOn = { type: "pass_on" }

/** Adds an addition that got a malformed reply. */
const withMalformedReply = (history: History): History => ({
  ...history,
  operations: [
    ...history.operations,
    {
      client: "c9",
      node: "n2",
      f: "add",
      request: add,
      isQuery: false,
      final: false,
      invoked: 500,
      completed: 501,
      ending: "info",
      reply: undefined,
      reason: "add_ok: extra: Unexpected field",
      cause: "malformed-reply"
    }
  ]
})

it("errors to clients, errors between nodes and malformed replies are counted, and the first of each is quoted", () => {
  const script = new Script()
    .ask("n0", add, error(13, "KeyError: 'n9'"), [10, 11])
    .ask("n1", add, error(13, "later"), [20, 21])
  for (const at of [30, 40, 50]) script.call("n1", "n0", passOn, error(10, `nobody handles it at ${at}`), at)
  assertEachMentions(
    summarize(withMalformedReply(script.history())),
    ["2 requests", "13", "add", "n0", "KeyError: 'n9'"],
    ["3 messages between nodes", "10", "pass_on", "n1", "n0", "nobody handles it at 30"],
    ["1 request", "malformed", "add", "n2", "extra"]
  )
})

it("of many kinds of error, one of each group is quoted, and the others are only counted", () => {
  const script = new Script()
  for (const code of [13, 12, 10]) script.ask("n0", add, error(code, `client ${code}`), [100 - code, 100 - code])
  script.call("n1", "lin-kv", { type: "cass" }, error(10, "no cass"), 200)
  const sentences = summarize(withMalformedReply(script.history()))
  assertEachMentions(sentences, ["client 13"], ["cass", "lin-kv", "no cass"], ["malformed", "error 12", "error 10"])
  assert.notMatch(sentences.join(), /client 1[02]/)
})

it.each([{}, { code: "20" }, { code: null }, { code: 20.5 }])(
  "an error with %j is said to lack an integer code",
  (fields) => {
    const bad = { type: "error", text: "no such key", ...fields }
    const script = new Script().ask("n0", add, bad, [10, 11]).ask("n1", add, bad, [20, 21])
    assertEachMentions(summarize(script.history()), ["2 requests", "integer", "code", "add", "n0", "no such key"])
  }
)

it.each([0, 11, 14, 20, 22, 30, 1000])("error %i adds no line to a report", (code) => {
  const script = new Script().ask("n0", add, error(code, "no"), [10, 11]).call("n1", "n0", passOn, error(code), 30)
  assert.isEmpty(summarize(script.history()))
})

it("two copies of an error count once if the node read its request once, and twice if it read two copies", () => {
  const request = { ...passOn, msg_id: 1 }
  const reply = { ...error(10), in_reply_to: 1 }
  const script = new Script().send("n1", "n0", request, 10).send("n0", "n1", reply, 11).send("n0", "n1", reply, 11)
  assertEachMentions(summarize(script.history()), ["1 message"])
  assertEachMentions(summarize(script.send("n1", "n0", request, 10).history()), ["2 messages"])
})

it("an error without in_reply_to and without a text is counted, with the nodes that it concerns", () => {
  const sentences = summarize(new Script().send("n0", "n1", error(12), 10).history())
  assertEachMentions(sentences, ["1 message", "12", "from n1 to n0"])
  assert.notMatch(sentences.join(), /undefined|"/)
})

/** A run of a counter in which n0 refuses a message with this text. All final reads show `sum`; 1 is right. */
const refusing = (text: string, sum: number) => {
  const script = new Script().ask("n1", add, { type: "add_ok" }, [10, 11])
  script.call("n1", "n0", passOn, error(10, text), 500)
  for (const node of ["n0", "n1", "n2"]) script.ask(node, { type: "read" }, { type: "read_ok", value: sum }, [900, 901])
  return script.report(gCounter)
}

it("the text report and the page of a valid run quote an error as short, plain text", () => {
  const report = refusing(`<script>alert(1)</script>\n\u001b[2J ${"x".repeat(100_000)}`, 1)
  assert.isTrue(report.verdict.valid)
  const text = account(report).join("\n")
  assertMentions(text, "errors", "10", "pass_on", String.raw`<script>alert(1)</script>\n\u001b[2J`)
  assert.isBelow(text.length, 2000)
  const html = page(report)
  assert.notInclude(html, "<script>alert")
  assertMentions(/<section id="errors">.{1,500}<\/section>/.exec(html)?.[0], "pass_on", "&lt;script&gt;alert(1)")
})

it("a search quotes the errors of a failing run, also if its evidence lists no message", () => {
  assertMentions(
    outcomeOf(refusing("nobody handles it", 0)).failure?.evidence.join("\n"),
    "pass_on",
    "nobody handles it"
  )
})

const quote = (text: string) => summarize(new Script().ask("n0", add, error(13, text), [10, 11]).history()).join()

it.each([
  ["Java", `\n\tat a.Node.run(Node.java:1)`.repeat(50_000) + "\n\t... 3 more\n"],
  ["JavaScript", "\n    at run (node.js:1:2)".repeat(10)],
  [".NET", "\r\n   at Node.run() in Node.cs:line 1".repeat(10)]
])("a long quote keeps the exception between a request and the stack frames of %s", (_, frames) => {
  const quoted = quote(`${"request ".repeat(30)}NoSuchLease${frames}`)
  assertMentions(quoted, "request", "NoSuchLease")
  assert.notMatch(quoted, /run|more/)
})

it.each([
  ["KeyError: 'n9'", `Traceback:${'\n  File "node.py", line 1, in run\n    step()'.repeat(20)}\nKeyError: 'n9'\n`],
  ["at least one peer", `${"request ".repeat(30)}needs\n  at least one peer`],
  ['at ["sum"]', `${"request ".repeat(30)}Missing key\n  at ["sum"]`],
  ["node.js:1:2", "a short text\n    at run (node.js:1:2)"]
])("the quote of an error keeps %s in its last line", (kept, text) => assert.include(quote(text), kept))
