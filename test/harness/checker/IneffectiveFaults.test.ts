/**
 * A fault that was asked for has an effect, or the verdict says why not and what to change.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import * as RunPage from "../../../src/harness/report/RunPage.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { runOf } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import * as Stubs from "../drivers/Stubs.ts"
import { talkingTo, warningsOf } from "./Talkers.ts"

const networkFaults = ["partition", "one-way", "loss", "duplicate", "reorder"] as const

describe("faults that have an effect", () => {
  it.effect.each(networkFaults)("%s gets no warning if it affects messages to peers, or to services", (kind) =>
    Effect.gen(function* () {
      assert.isEmpty(yield* warningsOf("peers", { nemesis: [kind], latency: 100 }))
      assert.isEmpty(yield* warningsOf("seq-kv", { nemesis: [kind], latency: 100, rate: 200, service_faults: true }))
    })
  )
})

describe("faults without effect", () => {
  it.effect.each(networkFaults)(
    "the warning that %s had no effect suggests --service-faults if nodes talk only to a service",
    (kind) =>
      Effect.map(warningsOf("seq-kv", { nemesis: [kind], latency: 100, latency_dist: "exponential" }), (warnings) =>
        assertEachMentions(warnings, [kind, "no effect", "seq-kv", "--service-faults"])
      )
  )

  it.effect.each<{ whom: Parameters<typeof talkingTo>[0]; scenario: Partial<Driver.Scenario>; says: string }>([
    { whom: "nobody", scenario: { nemesis: ["partition"] }, says: "no messages" },
    { whom: "nobody", scenario: { nemesis: ["loss"], node_count: 1 }, says: "--node-count" },
    { whom: "seq-kv", scenario: { nemesis: ["partition"], node_count: 1, service_faults: true }, says: "--node-count" },
    { whom: "peers", scenario: { nemesis: ["loss"], loss_rate: 0 }, says: "--loss-rate" },
    { whom: "peers", scenario: { nemesis: ["duplicate"], duplicate_rate: 0 }, says: "--duplicate-rate" },
    { whom: "peers", scenario: { nemesis: ["reorder"], rate: 2 }, says: "--latency" },
    { whom: "peers", scenario: { nemesis: ["clock"], clock_offset: 0 }, says: "--clock-offset" },
    { whom: "peers", scenario: { nemesis: ["pause"], rate: 0 }, says: "--rate" },
    { whom: "peers", scenario: { nemesis: ["kill"], time_limit: 0 }, says: "--time-limit" }
  ])("the warning that $scenario.nemesis had no effect mentions $says", ({ says, scenario, whom }) =>
    Effect.map(warningsOf(whom, scenario), (warnings) => assertEachMentions(warnings, ["no effect", says]))
  )

  it.effect("the report, the table of runs and the HTML page warn of the one fault that had no effect", () =>
    Effect.gen(function* () {
      const report = yield* Stubs.run(echo, talkingTo("peers"), { nemesis: ["partition", "loss"], loss_rate: 0 })
      assert.deepStrictEqual(
        report.verdict.ineffective_faults?.map(({ fault }) => fault),
        ["loss"]
      )
      assertMentions(account(report).join("\n"), "loss had no effect", "loss_rate", "verdict")
      assertMentions(account(report, { settingNames: "flags" }).join("\n"), "loss had no effect", "--loss-rate")
      assertMentions(RunTable.footer([report, report].map(runOf), 2).join("\n"), "2 runs", "--loss-rate")
      assert.match(RunPage.page(report), /<p>[^\n]*loss had no effect/)
    })
  )
})
