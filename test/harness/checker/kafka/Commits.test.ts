/** The warning of a listed offset below an acknowledged commit. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { kafka } from "../../../../src/harness/workload/Kafka.ts"
import { assertMentions } from "../../../Mentions.ts"
import { Script } from "../../report/evidence/Script.ts"
import { run } from "../../workload/KafkaRuns.ts"

const kind = "stale-committed-offset"

/** A poll from 30 to 40 ms commits this offset. */
const verdictOf = (committed: number, offsets: Record<string, number>, listedAt = 50) =>
  new Script()
    .ask("n0", { type: "send", key: "k", msg: 1 }, { type: "send_ok", offset: committed }, [10, 20])
    .ask("n0", { type: "poll", offsets: { k: 0 } }, { type: "poll_ok", msgs: { k: [[committed, 1]] } }, [30, 40])
    .ask("n1", { type: "list_committed_offsets", keys: ["k"] }, { type: "list_committed_offsets_ok", offsets }, [
      listedAt,
      60
    ])
    .report(kafka()).verdict

it.each([
  { offsets: { k: 4 }, fact: "offset 4" },
  { offsets: {}, fact: "no offset" }
])("a node that lists $fact after the commit of offset 5 gets a warning, and stays valid", ({ fact, offsets }) => {
  const { findings = [], problems, valid } = verdictOf(5, offsets)
  assert.deepStrictEqual([valid, problems, findings.map((one) => [one.kind, one.fails])], [true, [], [[kind, false]]])
  assertMentions(findings[0]?.text, fact, '"k"', "offset 5")
})

it.each([
  { what: "the committed offset", verdict: verdictOf(5, { k: 5 }) },
  { what: "nothing after the commit of offset 0", verdict: verdictOf(0, {}) },
  { what: "less while the commit is in progress", verdict: verdictOf(5, {}, 35) },
  { what: "less at the instant of the acknowledgement", verdict: verdictOf(5, {}, 40) }
])("a node that lists $what gets no warning", ({ verdict }) => {
  assert.isEmpty(verdict.findings)
})

/** Polls commit offsets at the given times, and a listing at another node at 500 ms then shows offset 1. */
const warningAfter = (...commits: ReadonlyArray<readonly [offset: number, at: number]>) => {
  const script = new Script()
  for (const [offset, at] of commits) {
    script.ask("n0", { type: "poll", offsets: {} }, { type: "poll_ok", msgs: { k: [[offset, offset]] } }, [at, at + 10])
  }
  const listed = { type: "list_committed_offsets_ok", offsets: { k: 1 } }
  script.ask("n1", { type: "list_committed_offsets", keys: ["k"] }, listed, [500, 510])
  return script.report(kafka()).verdict.findings?.find((one) => one.kind === kind)
}

it.each([
  { at: 200, word: "later" },
  { at: 95, word: "concurrently" },
  { at: 505, word: "later" }
])("the warning shows the commit of the listed offset that a client made $word, at $at ms", ({ at, word }) => {
  const warning = warningAfter([3, 100], [1, at])
  assertMentions(warning?.text, "offset 1", "offset 3", "#2", word, "offset 1", "#3")
  assert.strictEqual(warning?.operations[2]?.invoked, at)
})

it.each([
  { what: "came before the higher commit", warning: warningAfter([1, 50], [3, 100]) },
  { what: "came after the listing", warning: warningAfter([3, 100], [1, 600]) },
  { what: "has another offset", warning: warningAfter([3, 100], [2, 200]) },
  { what: "was followed by another commit", warning: warningAfter([3, 100], [1, 200], [3, 300]) }
])("the warning does not cite a lower commit that $what", ({ warning }) => {
  assert.lengthOf(warning?.operations ?? [], 2)
})

it.effect("the example node gets no warning under faults", () =>
  Effect.gen(function* () {
    const nemesis = ["partition", "crash", "pause"] as const
    const scenario = { rate: 200, time_limit: 3000, latency: 20, latency_dist: "exponential", nemesis } as const
    const { history, verdict } = yield* run({ ...scenario, nemesis_interval: 300 }, undefined, kafka({ keyCount: 1 }))
    assert.isTrue(history.operations.some(({ ending, f }) => f === "list_committed_offsets" && ending === "ok"))
    assert.notInclude(verdict.findings?.map((one) => one.kind) ?? [], kind)
  })
)
