/** A run passes its challenge if it is valid and complete, and each figure is below its limit. */
import { assert, it } from "@effect/vitest"
import * as Challenge from "../../../src/harness/report/ChallengeText.ts"
import * as Pass from "../../../src/harness/challenge/Pass.ts"
import { named } from "../../../src/harness/challenge/Table.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { assess, broadcast, history, read } from "../checker/Histories.ts"

/** A run whose one value has this stable latency. */
const runWith = (latencyMs: number, { final = true } = {}) =>
  assess(history([broadcast(1, [0, 1]), read([], 1 + latencyMs), read([1], 5000, { final })]))

const outcomeOf = (name: string, report: ReturnType<typeof assess>) =>
  Pass.assess(named(name)[0] ?? assert.fail(name), report)

it.each([
  { name: "3d", latencyMs: 399, met: [true, true, true] },
  { name: "3d", latencyMs: 400, met: [true, false, true] },
  { name: "3d", latencyMs: 600, met: [true, false, false] },
  { name: "3e", latencyMs: 999, met: [true, true, true] },
  { name: "3e", latencyMs: 1000, met: [true, false, true] },
  { name: "3e", latencyMs: 2000, met: [true, false, false] },
  { name: "3c", latencyMs: 4000, met: [] }
])("in challenge $name, a stable latency of $latencyMs ms meets the limits $met", ({ latencyMs, met, name }) => {
  const { limits, passed } = outcomeOf(name, runWith(latencyMs))
  assert.deepStrictEqual([limits.map((one) => one.met), passed], [met, met.every(Boolean)])
})

it("a text report shows each figure beside its limit, and then whether the challenge is passed", () => {
  const report = runWith(450)
  assertEachMentions(
    Challenge.formatLines(report.verdict, outcomeOf("3d", report)),
    ["messages per request", "0.00", "below 30"],
    ["median", "450 ms", "NOT BELOW 400 ms"],
    ["at most", "450 ms", "below 600 ms"],
    ["3d", "NOT PASSED"]
  )
})

it("a run that meets all limits does not pass if it is not complete", () => {
  const report = runWith(10, { final: false })
  const outcome = outcomeOf("3d", report)
  assert.deepStrictEqual([outcome.limits.every(({ met }) => met), outcome.passed], [true, false])
  assertMentions(Challenge.formatLines(report.verdict, outcome).at(-1), "3d", "NOT PASSED", "incomplete")
})

it("a run without a stable value misses the limits on latency", () => {
  const { limits } = outcomeOf("3d", assess(history([read([], 5000, { final: true })])))
  assert.deepStrictEqual(
    limits.map(({ met, value }) => [value, met]),
    [
      [0, true],
      [null, false],
      [null, false]
    ]
  )
})
