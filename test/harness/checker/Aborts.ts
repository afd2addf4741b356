/** Sweeps over the moments at which a run can be aborted. The quick tests sweep one workload, and the slow tests all. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import type * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { exitKind, type Options, run } from "./Proxy.ts"

export const reportOf = (name: Workloads.Name, options: Options) =>
  Effect.map(run(name, options), ({ report }) => report)
export const kindsOf = ({ verdict }: Report.Report) => [...new Set(verdict.findings?.map(({ kind }) => kind))]
export const textOf = (report: Report.Report) => account(report, { evidence: true }).join("\n")
export const atReply = (number: number): Options => ({ fails: ({ count }) => count === number })

/** Fails a correct node at each reply in turn, and asserts that this failure is all that the run finds. */
export const failAtEachReply = Effect.fnUntraced(function* (name: Workloads.Name, seed: number) {
  const scenario = { seed, time_limit: 400, latency: 10 * (seed - 1) }
  const { replyCount } = yield* run(name, { scenario })
  assert.isAbove(replyCount, 10)
  for (let number = 1; number <= replyCount; number++) {
    const report = yield* reportOf(name, { ...atReply(number), scenario })
    const { anomalies = [], complete, problems, valid } = report.verdict
    const where = `seed ${seed}, reply ${number}`
    assert.deepStrictEqual([kindsOf(report), anomalies, valid, complete], [[exitKind], [], false, false], where)
    assertEachMentions(problems, ["exited"])
    assert.notMatch(textOf(report), /^(lost|missing|unseen|unexpected|unanswered|never)|never (made|did)/m, where)
  }
})

export const simulate = (name: Programs.WorkloadName, more: Partial<Scenario.Scenario>) =>
  Programs.simulate(
    name,
    { ...Scenario.defaults, rate: 100, time_limit: 1000, latency: 100, ...more },
    { profile: "default", settings: {}, peers: "all" }
  )

/** Aborts a run of correct nodes at several limits on messages, and asserts that the limit is all that it finds. */
export const limitMessages = Effect.fnUntraced(function* (name: Programs.WorkloadName) {
  const { length } = (yield* simulate(name, {})).history.transmissions
  for (const share of [0.3, 0.6, 0.9]) {
    const report = yield* simulate(name, { max_messages: Math.floor(share * length) })
    assert.deepStrictEqual(
      report.verdict.findings?.map(({ category }) => category),
      ["message-limit"]
    )
    assert.lengthOf(report.verdict.problems, 1)
  }
})
