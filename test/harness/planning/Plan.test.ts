/**
 * The guarantees of a plan. The accuracy of forecasts is tested separately.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Cluster } from "../../../src/harness/planning/Attendance.ts"
import * as Forecast from "../../../src/harness/planning/Forecast.ts"
import * as Plan from "../../../src/harness/planning/Plan.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"

const cluster: Cluster = { node_count: 25, rate: 100, latency: 100, latency_dist: "constant", time_limit: 20_000 }
const fast: Plan.Limits = { median: 400, maximum: 600, down: 0 }
const frugal: Plan.Limits = { median: 1000, maximum: 2000, down: 0 }

describe("a plan", () => {
  it.each([
    ["constant", fast],
    ["constant", frugal],
    ["uniform", { ...fast, down: 1 }],
    ["exponential", frugal]
  ] as const)("a plan at %s latency meets its limits, by the forecast for its settings", (latency_dist, limits) => {
    const given = { ...cluster, latency_dist }
    const { forecast, meetsLimits, settings } = Plan.make(given, limits)
    assert.isTrue(meetsLimits)
    assert.deepStrictEqual(forecast, Forecast.of(given, Settings.change(Settings.defaults, settings)))
    assert.isAtMost(forecast.median, limits.median)
    assert.isAtMost(forecast.maximum, limits.maximum)
  })

  it("a plan at constant latency has meetings as rarely as its limits allow, with 3 % to spare", () => {
    const { settings } = Plan.make(cluster, fast)
    const rarer = { ...settings, meeting_ms: settings.meeting_ms + 1 }
    const { maximum, wait } = Forecast.of(cluster, Settings.change(Settings.defaults, rarer))
    assert.isAbove(Math.max(maximum, rarer.meeting_ms + wait), 0.97 * fast.maximum)
  })

  it("a plan takes fewer messages for wider limits", () => {
    assert.isBelow(Plan.make(cluster, frugal).forecast.messages, Plan.make(cluster, fast).forecast.messages)
  })

  it("a plan has one host more than nodes may be down", () => {
    assert.strictEqual(Plan.make(cluster, fast).settings.hosts, 1)
    assert.strictEqual(Plan.make(cluster, { ...fast, down: 2 }).settings.hosts, 3)
  })

  it("a plan's meeting interval plus its wait stays within the maximum, however rare reads are", () => {
    const { forecast, settings } = Plan.make({ ...cluster, rate: 0.1 }, fast)
    assert.isAtMost(settings.meeting_ms + forecast.wait, fast.maximum)
  })

  it("a plan has a meeting in every run, however wide its limits are", () => {
    const { settings } = Plan.make(cluster, { median: 3_600_000, maximum: 3_600_000, down: 0 })
    assert.isAtMost(settings.meeting_ms, cluster.time_limit)
  })

  it("a plan is the closest possible if no settings meet the limits", () => {
    const { forecast, meetsLimits, settings } = Plan.make(cluster, { median: 50, maximum: 150, down: 0 })
    assert.isFalse(meetsLimits)
    assert.isAtMost(settings.meeting_ms, forecast.wait + 1)
  })

  it("a plan exists for two nodes, and when all but one may be down", () => {
    assert.isTrue(Plan.make({ ...cluster, node_count: 2 }, { ...fast, down: 1 }).meetsLimits)
  })
})
