/**
 * A fault that was asked for has an effect, or the verdict says why not and what to change.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import * as RunPage from "../../../src/harness/report/RunPage.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { outline } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import * as Stubs from "../drivers/Stubs.ts"

const seeds = Array.from({ length: 20 }, (_, seed) => seed + 1)

/** An echo node that also writes to its peers, to `seq-kv` or to nobody for each request. */
const talkingTo =
  (whom: "peers" | "seq-kv" | "nobody"): Stubs.Stub =>
  ({ peers, reply, send }) =>
  (message) => {
    const { echo: payload, type } = message.body
    if (type === "init" || type === "echo") reply(message, type === "echo" ? { echo: payload } : {})
    if (type !== "echo") return
    for (const dest of whom === "peers" ? peers : whom === "nobody" ? [] : [whom]) {
      send(dest, { type: "read", key: payload, msg_id: 1 })
    }
  }

const warningsOf = (whom: Parameters<typeof talkingTo>[0], scenario: Partial<Driver.Scenario>) =>
  Effect.map(Stubs.run(echo, talkingTo(whom), { rate: 50, ...scenario }), ({ verdict }) => {
    assert.notStrictEqual(verdict.valid, false)
    return (verdict.ineffective_faults ?? []).map(({ text }) => text)
  })

const networkFaults = ["partition", "one-way", "loss", "duplicate", "reorder"] as const

describe("faults that have an effect", () => {
  it.effect.each([2, 3, 5])(
    "a counter without retries fails under partitions of %i nodes, with every seed",
    (node_count) =>
      Effect.gen(function* () {
        const counter: Stubs.Stub = ({ peers, reply, send }) => {
          let value = 0
          return (message) => {
            const { delta = 0, type } = message.body
            value += Number(delta)
            if (type === "add") for (const peer of peers) send(peer, { type: "tell", delta })
            if (type !== "tell") reply(message, type === "read" ? { value } : {})
          }
        }
        for (const seed of seeds) {
          const { verdict } = yield* Stubs.run(gCounter, counter, {
            node_count,
            nemesis: ["partition"],
            rate: 20,
            seed
          })
          assert.isFalse(verdict.valid, `seed ${seed}`)
          assert.isUndefined(verdict.ineffective_faults)
        }
      })
  )

  it.effect("ids from a counter in memory repeat under kill, with every seed", () =>
    Effect.gen(function* () {
      const ids: Stubs.Stub = ({ node, reply }) => {
        let count = 0
        return (message) => reply(message, { id: `${node}-${count++}` })
      }
      for (const seed of seeds) {
        const { verdict } = yield* Stubs.run(uniqueIds, ids, { nemesis: ["kill"], time_limit: 20_000, seed })
        assert.isFalse(verdict.valid, `seed ${seed}`)
      }
    })
  )

  it.effect.each(["pause", "kill"] as const)("a single correct node is valid under %s, with every seed", (kind) =>
    Effect.gen(function* () {
      for (const seed of seeds) assert.isEmpty(yield* warningsOf("nobody", { node_count: 1, nemesis: [kind], seed }))
    })
  )

  it.effect.each(networkFaults)("%s gets no warning if it affects messages to peers, or to services", (kind) =>
    Effect.gen(function* () {
      assert.isEmpty(yield* warningsOf("peers", { nemesis: [kind], latency: 100 }))
      assert.isEmpty(yield* warningsOf("seq-kv", { nemesis: [kind], latency: 100, rate: 200, service_faults: true }))
    })
  )
})

describe("faults without effect", () => {
  it.effect.each(networkFaults)("%s points to --service-faults if the nodes talk only to a service", (kind) =>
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
  ])("the warning for $scenario.nemesis says $says", ({ says, scenario, whom }) =>
    Effect.map(warningsOf(whom, scenario), (warnings) => assertEachMentions(warnings, ["no effect", says]))
  )

  it.effect("only the fault without effect is named, in the report, below the table of runs and on the page", () =>
    Effect.gen(function* () {
      const report = yield* Stubs.run(echo, talkingTo("peers"), { nemesis: ["partition", "loss"], loss_rate: 0 })
      assert.deepStrictEqual(
        report.verdict.ineffective_faults?.map(({ fault }) => fault),
        ["loss"]
      )
      assertMentions(account(report).join("\n"), "loss had no effect", "loss_rate", "verdict")
      assertMentions(account(report, { settingNames: "flags" }).join("\n"), "loss had no effect", "--loss-rate")
      assertMentions(RunTable.footer([outline(report), outline(report)], 2).join("\n"), "2 runs", "--loss-rate")
      assert.match(RunPage.page(report), /<p>[^\n]*loss had no effect/)
    })
  )
})
