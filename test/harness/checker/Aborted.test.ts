/** The verdict and the reports of an aborted run claim only what the run has shown. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Report from "../../../src/harness/checker/Report.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { outline, summarise, runOf } from "../../../src/harness/report/Summary.ts"
import { kafka, type KafkaOperation } from "../../../src/harness/workload/Kafka.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { atReply, failAtEachReply, kindsOf, limitMessages, reportOf, simulate, textOf } from "./Aborts.ts"
import { exitKind, type Options, refuseCas, run, staleReads } from "./Proxy.ts"

const skipFirst = ([key, log]: [string, unknown]) => [key, (log as Array<[number]>).filter(([at]) => at > 0)]

/** Nodes of kafka whose polls skip the first message of each log, and that fail late in the workload. */
const skipping: Options = {
  bug: (reply) =>
    reply.msgs ? { ...reply, msgs: Object.fromEntries(Object.entries(reply.msgs).map(skipFirst)) } : reply,
  fails: ({ now }) => now > 9000,
  scenario: { time_limit: 10_000 }
}

describe("a correct node that fails", () => {
  it.effect("in g-counter, a failure at any reply is the run's only finding and problem", () =>
    failAtEachReply("g-counter", 2)
  )

  it.effect("open requests count neither as requests nor as timeouts, even if all requests must succeed", () =>
    Effect.gen(function* () {
      const report = yield* reportOf("broadcast", { ...atReply(20), scenario: { availability: 1 } })
      const { operations, pending = [] } = report.history
      const reads = operations.filter(({ f }) => f === "read").length
      assert.includeMembers(
        pending.map(({ f }) => f),
        ["broadcast", "read"]
      )
      assert.isTrue(pending.every(({ ending }) => ending === "info"))
      assert.deepInclude(report.verdict, { ops: operations.length, availability: 1, signature: [exitKind] })
      assertMentions(textOf(report), `${operations.length - reads} broadcasts, ${reads} reads, 100.0 %`)
      assertMentions(page(report), "100.0 %", `of ${operations.length} requests`)
    })
  )

  it.effect.each(["broadcast", "g-set", "g-counter", "kafka", "lin-kv", "echo"] as const)(
    "the reports of %s say that convergence was not checked if, and only if, the workload has final reads",
    (name) =>
      Effect.map(reportOf(name, atReply(20)), (report) => {
        const hasFinalReads = name !== "lin-kv" && name !== "echo"
        assert.strictEqual(report.verdict.convergence_checked, hasFinalReads ? false : undefined)
        assert.strictEqual(textOf(report).includes("not checked"), hasFinalReads)
        assert.strictEqual(page(report).includes("not checked"), hasFinalReads)
      })
  )
})

describe("a faulty node in an aborted run", () => {
  it.effect("a value that nobody broadcast stays a finding", () =>
    Effect.gen(function* () {
      const bug: Options["bug"] = (reply) => (reply.messages ? { ...reply, messages: [...reply.messages, -1] } : reply)
      const report = yield* reportOf("broadcast", { ...atReply(30), bug })
      assert.deepStrictEqual(
        [kindsOf(report), report.verdict.signature],
        [
          [exitKind, "unexpected"],
          [exitKind, "unexpected"]
        ]
      )
      assertEachMentions(report.verdict.problems, ["exited"], ["-1"])
    })
  )

  it.effect("a message that polls have skipped stays a lost write, and is no longer also unseen", () =>
    Effect.gen(function* () {
      const report = yield* reportOf("kafka", skipping)
      const { anomalies = [], figures, findings = [], problems, signature } = report.verdict
      assert.deepStrictEqual(signature, ["lost-write", exitKind])
      assert.deepStrictEqual([...new Set(anomalies.map(({ name }) => name))], ["lost-write"])
      assert.strictEqual(figures["anomalies"], findings.find(({ kind }) => kind === "lost-write")?.count)
      assertMentions(problems.join(), "lost-write")
      assert.notInclude(problems.join(), "unseen")
    })
  )

  it.effect("a final read with an impossible sum stays a finding if another node fails at its final read", () =>
    Effect.gen(function* () {
      const { replyCount } = yield* run("g-counter")
      const bug: Options["bug"] = (reply) => ("value" in reply ? { ...reply, value: 9999 } : reply)
      const { verdict } = yield* reportOf("g-counter", { ...atReply(replyCount), bug })
      assert.deepStrictEqual(verdict.signature, ["impossible-sum", exitKind, "wrong-sum"])
      assertMentions(verdict.problems.join(), "exited", "9,999")
    })
  )

  it.effect.each([
    { code: 22, kinds: [exitKind, "wrong-cas-error"] },
    { code: 10, kinds: [exitKind, "never-succeeded: cas, error"] }
  ])("if every cas so far got error $code, the findings are $kinds", ({ code, kinds }) =>
    Effect.gen(function* () {
      const bug = refuseCas(code)
      assert.deepStrictEqual(kindsOf(yield* reportOf("lin-kv", { ...atReply(50), bug })), kinds)
      assertMentions(kindsOf(yield* reportOf("lin-kv", { bug })).join(), "never-succeeded: cas")
    })
  )

  it.effect("values count as lost if a node fails after the final reads, and not if it fails during them", () =>
    Effect.gen(function* () {
      const { replyCount } = yield* run("broadcast")
      const options = { bug: staleReads, scenario: { liveness_timeout: 1000 } }
      const during = yield* reportOf("broadcast", { ...atReply(replyCount), ...options })
      assert.deepStrictEqual(kindsOf(during), [exitKind])
      assert.isTrue(
        Report.isBroadcast(during) && during.verdict.set.lost.length + during.verdict.set.incomplete_count === 0
      )
      const after = yield* reportOf("broadcast", { ...atReply(replyCount + 1), ...options })
      assert.deepStrictEqual(after.verdict.signature, ["lost", "missing", exitKind])
      assert.notStrictEqual(after.verdict.convergence_checked, false)
      assert.isEmpty(after.history.pending ?? [])
    })
  )
})

it.effect("a lost write stays a finding if a message storm has aborted the run", () =>
  Effect.gen(function* () {
    const { history, scenario } = yield* reportOf("kafka", skipping)
    const failures = [{ node: "n0", at: 9000, text: "started a message storm", hasRun: true }]
    const operations = history.operations as ReadonlyArray<KafkaOperation>
    const { verdict } = Report.assess(scenario, kafka(), { ...history, operations, failures, storm: "copies" })
    assert.deepStrictEqual(verdict.signature, ["lost-write", "node-failed: started a message storm"])
  })
)

describe("a run that exceeds max_messages", () => {
  it.effect("correct nodes of lin-kv have no finding but the limit", () => limitMessages("lin-kv"))

  it.effect(
    "a value on its way is not shown as never arriving, and the table of runs has no coverage for the run",
    () =>
      Effect.gen(function* () {
        const aborted = yield* simulate("broadcast", { max_messages: 100 })
        const whole = yield* simulate("broadcast", {})
        assertMentions(textOf(aborted), "not yet")
        assert.notInclude(textOf(aborted), "never")
        assert.notMatch(page(aborted), /never (read|did)|Values never/)
        assert.notInclude(RunTable.row(runOf(aborted)), "%")
        assert.strictEqual(summarise([aborted, whole].map(outline))["spread.coverage"]?.min, 1)
        assert.notProperty(summarise([outline(aborted)]), "spread.coverage")
      })
  )
})
