/**
 * The text report and the HTML report describe the run that was made, whatever its settings suggest.
 */
import { assert, it } from "@effect/vitest"
import * as UniqueIds from "../../../src/harness/checker/ids/UniqueIds.ts"
import * as Report from "../../../src/harness/checker/Report.ts"
import { defaults, type MessageFate, type Scenario } from "../../../src/harness/drivers/Scenario.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { assertMentions } from "../../Mentions.ts"
import { assess, broadcast, history, message, read } from "../checker/Histories.ts"

const textOf = (report: Report.Report<Scenario>): string =>
  account(report, { evidence: true }).join(" ").replaceAll(/ +/g, " ")
const pageOf = (report: Report.Report<Scenario>): string =>
  page(report)
    .replaceAll(/<(script|style).*?<\/\1>/gs, "")
    .replaceAll("&nbsp;", " ")

const formats = [
  { format: "text", render: textOf },
  { format: "HTML", render: pageOf }
]

const nodes = ["n0", "n1"]
const added = broadcast(1, [10, 11])
const request = message("c0", "n0", { type: "broadcast", message: 1 }, 10)
const lost: MessageFate = { fate: "lost", cause: 1, src: "n0", dest: "n1", type: "tell" }
const scripted: Scenario = { ...defaults, rate: 0, client_requests: [{ at: 10, node: "n0", client: 0 }], fates: [lost] }

/** A replay of the script in which these fates hit a message. */
const replay = (fates: ReadonlyArray<MessageFate>) =>
  assess(history([added], { inputs: { begunAt: 0, clients: 1, faults: [], requests: [], fates } }), scripted)

it.each(formats)(
  "the $format report of a script counts its requests and lost messages, and gives no rate",
  ({ render }) => {
    assertMentions(render(replay([lost])), "1 request", "1 lost message", "seed")
    assert.notMatch(render(replay([lost])), /requests\/s|no faults|rate was/)
  }
)

it.each(formats)("the $format report does not count a scripted loss that matched no message", ({ render }) =>
  assert.notInclude(render(replay([])), "lost message")
)

it("the table of faults in the HTML report lists a message that a script has lost", () =>
  assertMentions(pageOf(replay([lost])), "<h2>Faults", "tell", "n0", "n1", "lost", "<h2>Defects"))

it.each(formats)("the $format report gives both the rate and the scripted requests of a run with both", ({ render }) =>
  assertMentions(render(assess(history([added]), { ...scripted, rate: 5 })), "5 requests/s", "1 scripted", "seed")
)

it("the heading of the HTML report counts the requests and faults that a caller made by hand", () => {
  const faults = [{ fault: Fault.Pause({ nodes: ["n0"] }), from: 0, to: 5 }]
  const report = assess(history([added, read([1], 20, { final: true })], { faults }), { ...defaults, rate: 0 })
  assertMentions(pageData(report, "").description, "1 request", "1 fault")
})

const aborted = assess(
  history([added], { failures: [{ node: "n0", at: 13, text: "exited", hasRun: true, cause: "exit" }] })
)

it.each(formats)("the $format report of an aborted run says when it ended, and cites no final read", ({ render }) => {
  assertMentions(render(aborted), "aborted", "13 ms", "seed")
  assert.notMatch(render(aborted), /last reads show|every final read shows/)
})

it("the text report of an aborted run says that its success rate leaves out open requests", () =>
  assertMentions(textOf(aborted), "100.0 %", "not counted"))

it.each(formats)(
  "the $format report counts messages in the quiet time only if the run had a quiet time",
  ({ render }) => {
    assert.include(render(assess(history([added], { lastRequestsAt: 10_000 }))), "quiet")
    assert.notInclude(render(assess(history([added], { lastRequestsAt: 20 }))), "quiet")
  }
)

it.each([true, false])("the HTML report mentions final requests only if the run had some: %s", (final) => {
  const checker = { name: "any", check: () => ({ valid: true, complete: true, problems: [], figures: {} }) }
  const report = Report.assess(defaults, checker, history([read([], 0, { final })]))
  assert.strictEqual(pageOf(report).includes("final request"), final)
})

it("the headline of a run does not claim that nothing was broadcast if a value reached only some nodes", () => {
  const reads = nodes.map((node) => read([], 20, { node, final: true }))
  const happened = history([broadcast(1, [10, 11], { ending: "info" }), ...reads], { nodes, transmissions: [request] })
  assertMentions(pageData(assess(happened, { ...defaults, allow_inconclusive: true }), "").headline, "every node")
})

it("the evidence does not say that a node's last read misses a value if only an earlier final read misses it", () => {
  const reads = [
    read([], 20, { final: true }),
    read([1], 21, { final: true }),
    read([], 22, { node: "n1", final: true })
  ]
  const text = textOf(assess(history([added, ...reads], { nodes, transmissions: [request] })))
  assert.notInclude(text, "its last read misses it")
})

it("a node that generates the same id twice is named once", () => {
  const generated = {
    ...added,
    f: "generate",
    request: { type: "generate" },
    ending: "ok",
    reply: { type: "generate_ok", id: 7 },
    reason: undefined
  } as const
  const { problems } = UniqueIds.check({ ...history([]), operations: [generated, generated] })
  assert.match(problems.join(), /same id from n0: 7$/)
})

it.each([
  { reason: "more than once", reads: [read([1, 1], 20, { final: true }), read([1], 20, { node: "n1", final: true })] },
  { reason: "not reached", reads: [read([], 20, { final: true }), read([1], 21, { node: "n1", final: true })] },
  // The last read misses the value, so this run is not valid either.
  { reason: "not reached", reads: [read([1], 20, { final: true }), read([], 21, { node: "n1", final: true })] },
  {
    reason: "did not show",
    reads: [read([1], 20, { final: true }), read([], 21, { node: "n1", final: true, ending: "fail" })]
  }
])("the HTML report says why a run is not complete: $reason", ({ reads, reason }) => {
  const [, sentence] = /not complete: (.*?)</.exec(pageOf(assess(history([added, ...reads], { nodes })))) ?? []
  assertMentions(sentence, reason)
})

it.each(formats)("the $format report withholds the figures on values after a message storm", ({ render }) => {
  const reads = nodes.map((node) => read([1], 20, { node, final: true }))
  const transmissions = [request, message("n0", "n1", { type: "tell", message: 1 }, 11)]
  const calm = history([added, ...reads], { nodes, transmissions })
  for (const figure of [/coverage/i, /spread time/i, /stable latency/i]) {
    assert.match(render(assess(calm)), figure)
    assert.notMatch(render(assess({ ...calm, storm: "1 has circled" })), figure)
  }
})

it.each(formats)("the $format report has no figures if a node failed before the first request", ({ render }) => {
  const failures = [{ node: "n0", at: 0, text: "exited", hasRun: false, cause: "exit" } as const]
  assert.notMatch(render(assess(history([], { failures }))), /per request|%/)
})
