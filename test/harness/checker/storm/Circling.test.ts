/** Which histories have values that circle, and how reports show the warning. */
import { assert, it } from "@effect/vitest"
import { find } from "../../../../src/harness/checker/storm/Circling.ts"
import type { Fate, History } from "../../../../src/harness/history/History.ts"
import { pageData } from "../../../../src/harness/report/page/PageData.ts"
import { page } from "../../../../src/harness/report/RunPage.ts"
import { outline } from "../../../../src/harness/report/Summary.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import * as Caveats from "../../../../src/harness/search/Caveats.ts"
import * as Exploration from "../../../../src/harness/search/Exploration.ts"
import { formatWarnings } from "../../../../src/harness/search/SearchText.ts"
import { outcomeOf } from "../../../../src/harness/search/Trial.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { print } from "../../../../src/node/protocol/JsonText.ts"
import type { WireBody } from "../../../../src/node/protocol/Message.ts"
import { assertMentions } from "../../../Mentions.ts"
import { lost, Script } from "../../report/evidence/Script.ts"

/** The updates come at 0 ms, so the quiet time begins at 3 s, and its second half at 6.5 s. */
const lastRequestsAt = 10_000

interface Options {
  updates?: number
  values?: number
  /** How many copies of value 0 are sent early in the run. On three nodes, 536 in all are still usual. */
  earlyCopies?: number
  /** When each value goes from n0 to n1 and back. */
  atMs?: number
  bodyOf?: (value: number) => WireBody
  returnsTo?: string
  returnFate?: Fate
  isLost?: boolean
}

const pass = (message: number) => ({ type: "pass", message })

const scriptOf = (options: Options = {}) => {
  const { atMs = 6500, bodyOf = pass, earlyCopies = 535, returnsTo = "n0", updates = 5, values = 5 } = options
  const script = new Script()
  const messages = Array.from({ length: updates }, (_, index) => index)
  for (const message of messages) script.ask("n0", { type: "broadcast", message }, { type: "broadcast_ok" }, [0, 1])
  for (let id = 0; id < earlyCopies; id++) script.send("n0", "n1", { ...bodyOf(0), msg_id: id }, 10)
  for (let value = 0; value < values; value++) {
    script.send("n0", "n1", bodyOf(value), atMs).send("n1", returnsTo, bodyOf(value), atMs + 1, options.returnFate)
  }
  const read = { type: "read_ok", messages: options.isLost === true ? [] : messages }
  for (const node of ["n0", "n1", "n2"]) script.ask(node, { type: "read" }, read, [lastRequestsAt, lastRequestsAt + 1])
  return script
}

const findIn = (options: Options, rest: Partial<History> = {}) =>
  find(scriptOf(options).history({ lastRequestsAt, ...rest }))

it.each<[string, Options]>([
  ["five values come back in the second half of the quiet time", {}],
  ["half of the values come back", { updates: 10 }],
  ["their in_reply_to is null", { bodyOf: (value) => ({ ...pass(value), in_reply_to: null }) }]
])("values circle if %s, and one of them has more copies than usual", (_, options) => {
  assertMentions(findIn(options), "5 different", "537 copies", "pass", "0", "new", "pause", "error")
})

it("bodies that differ only in a nested msg_id or dest are different bodies", () => {
  const inners = [(value: number) => ({ msg_id: value }), (value: number) => ({ src: "n0", dest: `n${value}` })]
  for (const inner of inners) {
    const script = scriptOf({ bodyOf: (value) => ({ type: "relay", inner: inner(value) }) })
    const history = script.history({ lastRequestsAt })
    // As a simulated node prints them.
    const transmissions = history.transmissions.map((message) => ({
      ...message,
      text: print(JSON.parse(message.text))
    }))
    assertMentions(find({ ...history, transmissions }), "5 different")
  }
})

it.each<[string, Options]>([
  ["only four bodies come back", { values: 4 }],
  ["fewer than half of the values come back", { updates: 11 }],
  ["no body has more copies than usual", { earlyCopies: 534 }],
  ["the copies end in the first half of the quiet time", { atMs: 6490 }],
  ["the copies come only with the final reads", { atMs: lastRequestsAt }],
  ["the copies go to nodes that have not sent them", { returnsTo: "n2" }],
  ["the copies are dropped on their way back", { returnFate: lost(6501) }],
  ["the bodies are equal, as heartbeats are", { bodyOf: () => ({ type: "beat" }) }],
  ["the bodies have different types", { bodyOf: (value) => ({ type: `pass${value}` }) }],
  ["the bodies are replies", { bodyOf: (value) => ({ ...pass(value), in_reply_to: 1 }) }]
])("no values circle if %s", (_, options) => {
  assert.isUndefined(findIn(options))
})

it("one body for each node is no circling, but one more is", () => {
  const nodes = ["n0", "n1", "n2", "n3", "n4", "n5"]
  assert.isUndefined(findIn({ values: 6, earlyCopies: 700 }, { nodes }))
  assert.isDefined(findIn({ values: 7, earlyCopies: 700 }, { nodes }))
})

it("no values circle in a run without a quiet time", () => {
  assert.isUndefined(findIn({ atMs: 2000 }, { lastRequestsAt: 3000 }))
})

it("the text quotes a value that circles, and not its acknowledgement without in_reply_to", () => {
  const script = scriptOf({ bodyOf: (message) => ({ type: "ack", message }) })
  for (let index = 0; index < 3000; index++) script.send(`n${index % 2}`, `n${1 - (index % 2)}`, pass(index % 5), 7000)
  assertMentions(find(script.history({ lastRequestsAt })), "600 copies", "pass")
})

const overload = "the machine was overloaded"
const countStorms = (lines: ReadonlyArray<string>) => lines.join(" ").match(/message\s+storm/g)?.length

it.each([false, true])("values that circle change no verdict, and replace the overload (lost values: %s)", (isLost) => {
  const report = scriptOf({ isLost }).report(broadcast, { lastRequestsAt, overload })
  const calm = scriptOf({ isLost, values: 0 }).report(broadcast, { lastRequestsAt, overload })
  const judged = ({ verdict: { complete, problems, signature, valid } }: typeof report) => [
    valid,
    complete,
    problems,
    signature
  ]
  assert.strictEqual(report.verdict.valid, !isLost)
  assert.deepStrictEqual(judged(report), judged(calm))
  assertMentions(account(calm).join(" "), overload)

  for (const evidence of [false, true]) {
    const lines = account(report, { evidence })
    assert.strictEqual(countStorms(lines), 1)
    assertMentions(lines.join(" "), "stable", "warning", "message storm", "537 copies", "verdict")
    assert.notInclude(lines.join(" "), "machine")
  }
  assertMentions(page(report), "Warnings", "message-storm", "message storm", "537 copies")
  assert.isEmpty(pageData(report, "").caveats)

  const json = outline(report)
  assert.deepInclude(json.findings?.at(-1), { kind: "message-storm", fails: false })
  assert.strictEqual(json.overload, overload)
  assert.notProperty(json, "storm")
})

it("a run that has failed with a storm gets no warning besides", () => {
  const report = scriptOf({ isLost: true }).report(broadcast, { lastRequestsAt, storm: "many copies" })
  assert.strictEqual(countStorms(account(report, { evidence: true })), 1)
  assert.notInclude(report.verdict.findings?.map(({ kind }) => kind) ?? [], "message-storm")
})

it("the page keeps the warning of a storm after many other kinds of finding", () => {
  const problems = [..."abcdefghij"].map((letter) => `problem ${letter}`)
  const checker = { name: "many", check: () => ({ valid: false, complete: true, problems, figures: {} }) }
  assertMentions(page(scriptOf().report(checker, { lastRequestsAt })), "Warnings", "message storm")
})

it("a search shows the storm instead of the overload, for a run that passes and for a run that fails", () => {
  const outcomeFor = (options: Options) => outcomeOf(scriptOf(options).report(broadcast, { lastRequestsAt, overload }))
  const warningsFor = (options: Options) =>
    formatWarnings({ ...Exploration.initial, caveats: Caveats.add(Caveats.none, 0, outcomeFor(options)) }, [])
  assertMentions(warningsFor({ values: 0 }).join(" "), overload)
  assert.strictEqual(outcomeFor({}).overload, overload)
  for (const lines of [warningsFor({}), outcomeFor({ isLost: true }).failure?.evidence ?? []]) {
    assert.strictEqual(countStorms(lines), 1)
    assert.notInclude(lines.join(" "), "machine")
  }
})
