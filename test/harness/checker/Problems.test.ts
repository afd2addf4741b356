/** The problems of a result are derived from its findings, and stand alone. */
import { assert, it } from "@effect/vitest"
import type { Finding } from "../../../src/harness/checker/Finding.ts"
import { lagOf } from "../../../src/harness/checker/Lag.ts"
import * as Problems from "../../../src/harness/checker/Problems.ts"
import { assertMentions } from "../../Mentions.ts"

const operations = [
  { client: "c1", node: "n0", f: "add", invoked: 5, completed: 6 },
  { client: "c2", node: "", f: "read", invoked: 1200, completed: 1201 }
]

const finding = (text: string, more: Partial<Finding> = {}): Finding => ({
  kind: "wrong",
  text,
  operations,
  count: 1,
  fails: true,
  ...more
})

it.each([
  ["#1 and #2 differ", "the add at n0 (5 ms) and the read at c2 (1,200 ms) differ"],
  ["#1 at n0 added it", "the add at n0 (5 ms) added it"],
  ["#1, the last add of n0, is lost", "the last add of n0 is lost"],
  ["#1, the slowest, took long", "the add at n0 (5 ms), the slowest, took long"],
  ['#1 got "echo #2" and #3', 'the add at n0 (5 ms) got "echo #2" and #3'],
  ["#1 got an error: shard #2 is down", "the add at n0 (5 ms) got an error: shard #2 is down"]
])("a problem names the requests that its finding only numbers: %s", (text, problem) => {
  assert.deepStrictEqual(Problems.of({ findings: [finding(text)] }), [problem])
})

it("a problem has the name of its anomaly, and says how many like it the run has", () => {
  const anomalies = [{ name: "G1a", text: "dirty", requests: [] }]
  const findings = [finding("dirty", { kind: "G1a", count: 7, operations: [] })]
  assert.deepStrictEqual(Problems.of({ anomalies, findings }), ["G1a: dirty (one of 7)"])
})

it.each([
  ["these wrote key 1", ["these wrote key 1", "add at n0 (5 ms)", "read at c2 (1,200 ms)"]],
  ['#2 found "#1", which the others rule out', ["read at c2 (1,200 ms) found", "add at n0 (5 ms)"]]
])("the problem of an anomaly names each of its requests once: %s", (text, facts) => {
  const anomalies = [{ name: "wrong", text, requests: [] }]
  const [problem] = Problems.of({ anomalies, findings: [finding(text)] })
  assertMentions(problem, ...facts)
  assert.lengthOf(problem?.match(/ ms/g) ?? [], 2)
})

it("a warning is a problem only if no correct node causes it", () => {
  const findings = ["late-reply", "unexpected"].map((kind) => finding(kind, { kind, fails: false }))
  assert.deepStrictEqual(Problems.of({ findings }), ["unexpected"])
})

it("the lag of the final reads falls with the number of failures, also of those that are not listed", () => {
  const lagAt = (count: number) =>
    lagOf(Problems.derive({ valid: true, complete: false, figures: {}, findings: [finding("", { count })] }), 3) ?? NaN
  assert.isBelow(lagAt(40), lagAt(50))
})
