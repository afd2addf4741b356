/**
 * Zones: the latency of each link, the count of messages between zones, and what else depends on the latency.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Layer from "effect/Layer"
import * as KvCounter from "../../../docs/examples/kv-counter.ts"
import * as Zoned from "../../../docs/examples/peers.ts"
import { estimateBytes } from "../../../src/cli/runs/Memory.ts"
import { compare } from "../../../src/harness/comparison/Comparison.ts"
import { requestTimeoutMs } from "../../../src/harness/drivers/Driver.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import type { History } from "../../../src/harness/history/History.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { simplifyTiming } from "../../../src/harness/search/Passes.ts"
import * as Script from "../../../src/harness/search/Script.ts"
import { search } from "../../../src/harness/search/Search.ts"
import { fromHistory, pin } from "../../../src/harness/search/Timing.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { linKv } from "../../../src/harness/workload/LinKv.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
import { brief, simulate as simulateCommand, run } from "../../cli/CommandLine.ts"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, live } from "../../process/Executable.ts"
import { candidatesOf, scriptOf } from "../search/Candidates.ts"

const zones = { zones: 3, zone_latency: 80 }
const scenario: Scenario.Scenario = {
  ...Scenario.defaults,
  ...zones,
  node_count: 7,
  latency: 2,
  network: "ideal",
  rate: 20,
  time_limit: 1000,
  quiet: 3000
}

const isCrossing = ({ nodes }: History, { dest, src }: { readonly src: string; readonly dest: string }) =>
  nodes.includes(src) && nodes.includes(dest) && nodes.indexOf(src) % 3 !== nodes.indexOf(dest) % 3

/** The travel times of the messages between servers that cross zones, or that do not. */
const latencies = (history: History, crosses: boolean) =>
  history.transmissions.flatMap((message) =>
    message.cause !== undefined && message.fate._tag === "Delivered" && isCrossing(history, message) === crosses
      ? [Math.round(message.fate.at - message.sent)]
      : []
  )

it.effect.each([{}, { publish: true }, { random_names: true }])(
  "a message takes the latency of its link, and the verdict counts those between zones: %j",
  (more) =>
    Effect.gen(function* () {
      const report = yield* simulate({ scenario: { ...scenario, ...more }, parts: Gossip.layer })
      const { history, verdict } = report
      assert.deepStrictEqual(new Set(latencies(history, true)), new Set([80]))
      assert.deepStrictEqual(new Set(latencies(history, false)), new Set([2]))
      const crossing = history.transmissions.filter((message) => isCrossing(history, message))
      const bytes = crossing.reduce((sum, message) => sum + message.bytes, 0)
      assert.deepInclude(verdict.net.between_zones, { msg_count: crossing.length, bytes })
      assertMentions(account(report).join(" "), "80 ms between 3 zones", `${crossing.length} in all`)
      assert.isTrue(verdict.complete)
    })
)

it.effect("the latency between zones follows the distribution, and services are near every node", () =>
  Effect.gen(function* () {
    const { history } = yield* simulate({ scenario: { ...scenario, latency_dist: "uniform" }, parts: Gossip.layer })
    assert.isAbove(new Set(latencies(history, true)).size, 20)
    assert.isBelow(Math.max(...latencies(history, true)), 160)
    const counter = yield* simulate({ scenario, parts: KvCounter.parts, workload: gCounter })
    assert.deepStrictEqual(new Set(latencies(counter.history, false)), new Set([2]))
  })
)

it.effect("reordering, timeouts and the estimate of memory allow for the slowest link", () =>
  Effect.gen(function* () {
    const faulty = { ...scenario, nemesis: ["reorder"], nemesis_interval: 200 } as const
    const { history } = yield* simulate({ scenario: faulty, parts: Gossip.layer })
    assert.deepInclude(history.faults[0]?.fault, { jitter: 320 })
    assert.strictEqual(requestTimeoutMs({ scenario: { ...scenario, zone_latency: 500 }, workload: linKv }), 5000)
    const large = { ...Scenario.defaults, node_count: 1000 }
    const settings = { fanout: 2, meeting_ms: 300 }
    assert.strictEqual(
      estimateBytes({ ...large, ...zones }, settings),
      estimateBytes({ ...large, latency: 80 }, settings)
    )
  })
)

it.effect("shrinking tries a run without zones, and turns their latency into delays of single messages", () =>
  Effect.gen(function* () {
    const candidates = candidatesOf(simplifyTiming, scriptOf([0], { ...zones, latency: 2 }))
    assert.isTrue(candidates.some((script) => script.latency === 2 && !("zones" in script)))
    assert.isTrue(candidates.every((script) => "zones" in script === "zone_latency" in script))
    const report = yield* simulate({ scenario, parts: Gossip.layer })
    assert.notProperty(pin(Script.fromReport(report), fromHistory(report.history)), "zones")
  })
)

it.effect("a search refuses zones, and a simulation refuses one of the two settings alone", () =>
  Effect.gen(function* () {
    const searched = yield* Effect.flip(search({ parts: Gossip.layer, workload: broadcast, fixed: zones as {} }))
    assertMentions(searched.message, "zones")
    const simulated = yield* Effect.flip(
      simulate({ scenario: { ...Scenario.defaults, zones: 2 }, parts: Gossip.layer })
    )
    assertMentions(simulated.message, "zone_latency")
  })
)

it.live("the flags need each other, a script replays its zones, and the playground gets no link", () =>
  live(
    Effect.gen(function* () {
      const flags = `${brief} --zones 2 --zone-latency 30`
      const folder = yield* emptyFolder
      assertRefused(yield* simulateCommand("--zones 2"), "--zone-latency")
      assertRefused(yield* run("test --bin /bin/cat --zone-latency 2".split(" ")), "--zones")
      const replay = `--script ${folder}/script.json`
      const { stdout } = yield* simulateCommand(`${flags} --json --out ${folder}`)
      assert.deepStrictEqual(
        JSON.parse((yield* simulateCommand(`${replay} --json`)).stdout).net,
        JSON.parse(stdout).net
      )
      assertRefused(yield* simulateCommand(`${replay} --zones 3 --zone-latency 1`), "--zones")
      assertRefused(yield* run(`test --bin /bin/cat ${replay} --zones 3 --zone-latency 1`.split(" ")), "--zones")
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(`${folder}/actions`, "100 pause n1"))
      assert.include((yield* simulateCommand(`${brief} --script ${folder}/actions`)).stdout, "playground")
      assert.notInclude((yield* simulateCommand(`${flags} --script ${folder}/actions`)).stdout, "playground")
    })
  )
)

it.effect("the example peers sends a third fewer messages between zones than random peers, or better", () =>
  Effect.gen(function* () {
    const forwardOnly = Settings.layer({ meeting_ms: 0, repair_interval_ms: 0 })
    const { rows } = yield* compare({
      parts: { random: Layer.provide(Gossip.layer, forwardOnly), zoned: Layer.provide(Zoned.parts, forwardOnly) },
      scenario: { ...scenario, node_count: 16, zones: 2 }
    })
    const [random = 0, zoned = Infinity] = rows.map(({ figures }) => figures["between_zones_per_request"]?.mean)
    assert.isBelow(zoned, (2 / 3) * random)
  })
)
