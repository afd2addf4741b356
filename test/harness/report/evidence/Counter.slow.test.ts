/** The evidence for wrong sums of the project's own counter, in runs that show which additions were lost. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Report from "../../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../../../src/harness/programs/Programs.ts"
import { collect } from "../../../../src/harness/report/evidence/Evidence.ts"

const simulate = (scenario: Partial<Scenario.Scenario>) =>
  Programs.simulate(
    "g-counter",
    { ...Scenario.defaults, node_count: 3, latency: 50, ...scenario },
    { profile: "default", settings: {}, peers: "all" }
  )

/** Each addition that a note cites, with the sum of the read that it is said to be missing from. */
const citationsOf = ({ history, verdict }: Report.Report) =>
  collect(history, verdict.findings ?? []).flatMap(({ finding: { kind, value }, notes, operations }) =>
    kind === "wrong-sum"
      ? operations
          .filter((_, index) => index > 0 && notes.some((note) => new RegExp(`#${index + 1}\\b`).test(note)))
          .map(({ request }) => ({ delta: Number(Reflect.get(request, "delta")), sum: Number(value) }))
      : []
  )

it.effect.each<Partial<Scenario.Scenario>>([
  { nemesis: ["amnesia", "partition"] },
  { nemesis: ["amnesia", "loss", "duplicate", "reorder", "pause", "crash"], latency_dist: "exponential" },
  { nemesis: ["amnesia", "partition", "one-way"], latency: 0 },
  { nemesis: ["amnesia", "disconnect"], publish: true }
])("in simulations of the project's counter under $nemesis, every cited addition is a lost one", (scenario) =>
  Effect.gen(function* () {
    // Each addition has a bit of its own, so a sum shows exactly which additions it includes.
    const requests = Array.from({ length: 48 }, (_, bit) => ({
      at: 60 * bit,
      node: `n${bit % 3}`,
      request: { type: "add", delta: 2 ** bit }
    }))
    const citations = []
    for (let seed = 1; seed <= 6; seed++) {
      const report = yield* simulate({ ...scenario, seed, requests, rate: 0, time_limit: 3000, nemesis_interval: 500 })
      citations.push(...citationsOf(report).map((citation) => ({ ...citation, seed })))
    }
    assert.isNotEmpty(citations)
    assert.isEmpty(citations.filter(({ delta, sum }) => Math.floor(sum / delta) % 2 === 1))
  })
)
