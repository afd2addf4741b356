/**
 * Finds the settings that meet given latency limits with the fewest messages.
 *
 * The settings are those of meetings: gossip rounds in which a coordinator, the host, collects new values from its
 * guests. A longer meeting interval means fewer messages and higher latencies. The planner tries several host counts
 * and attendances (the share of its guests that a host waits for). For each pair, a binary search finds the longest
 * interval that meets the limits. Of these candidates, the plan is the one with the fewest messages.
 */
import type { Cluster } from "./Attendance.ts"
import * as Forecast from "./Forecast.ts"
import * as Settings from "../../node/gossip/Settings.ts"

/** The limits that a plan must meet. Times in ms. */
export interface Limits {
  /** The limit on the median stable latency. */
  readonly median: number
  /** The limit on a run's maximum stable latency, averaged over runs. */
  readonly maximum: number
  /**
   * How many nodes may be down at once. It must be less than the node count. The plan gives each meeting at least one
   * host more than this.
   */
  readonly down: number
}

/** Settings and their forecast. */
export interface Plan {
  /** Whether the forecast meets the limits. If no settings do, this is the plan that comes closest to the limits. */
  readonly meetsLimits: boolean
  /** The overrides of the default settings. */
  readonly settings: Pick<Settings.SettingsShape, "fanout" | "meeting_ms" | "hosts" | "attendance">
  readonly forecast: Forecast.Forecast
}

/** With varying latencies, how many hosts beyond the minimum are tried. */
const spareHosts = 2
/** With varying latencies, the attendances that are tried. */
const attendances = [1, 0.95, 0.9, 0.8, 0.7]

/** The fraction of a limit that a plan may use, because a forecast may be slightly too low. */
const maxUtilization = 0.97

/** The largest fraction of any limit that a plan uses. */
const utilization = ({ forecast, settings }: Omit<Plan, "meetsLimits">, { maximum, median }: Limits): number =>
  Math.max(
    forecast.median / median,
    forecast.maximum / maximum,
    // Worst case: a value arrives just after a meeting began, so it waits a whole interval and then the host's wait.
    // The forecast maximum shrinks if reads are rare, but this bound does not.
    (settings.meeting_ms + forecast.wait) / maximum
  )

/** The cost of a plan: its messages per request, or infinity if it misses the limits. */
const cost = ({ forecast, meetsLimits }: Plan): number => (meetsLimits ? forecast.messages : Infinity)

/**
 * Binary search for the longest meeting interval that meets the limits with these hosts and this attendance. It stops
 * early once the plan cannot cost less than `cheapest`.
 */
const searchInterval = (
  cluster: Cluster,
  limits: Limits,
  hosts: number,
  attendance: number,
  cheapest: number
): Plan => {
  const { maximum, minimum: lowest } = Settings.descriptions.meeting_ms.range
  // The forecast is meaningless for an interval longer than the run.
  const highest = Math.min(maximum, Math.floor(cluster.time_limit))
  const planFor = (meeting_ms: number): Plan => {
    const settings = { fanout: 0, meeting_ms, hosts, attendance }
    const plan = { settings, forecast: Forecast.of(cluster, Settings.change(Settings.defaults, settings)) }
    return { ...plan, meetsLimits: utilization(plan, limits) <= maxUtilization }
  }
  // The interval cannot be shorter than the host's wait, or a meeting would begin before the previous host has sent its
  // list. But the wait itself depends on the interval: a shorter interval means fewer guests and a shorter wait. So
  // this lower bound is computed twice, the second time for the interval that the first time gave.
  const waitAt = (meeting_ms: number): number => Math.max(lowest, 1, Math.ceil(planFor(meeting_ms).forecast.wait))
  const soonest = Math.min(highest, waitAt(waitAt(Math.ceil(limits.maximum))))
  let best = planFor(soonest)
  let tooLong = Math.min(highest, Math.ceil(limits.maximum)) + 1
  let least = 0
  while (best.meetsLimits && tooLong - best.settings.meeting_ms > 1 && least < cheapest) {
    const plan = planFor(Math.floor((best.settings.meeting_ms + tooLong) / 2))
    if (plan.meetsLimits) best = plan
    else {
      tooLong = plan.settings.meeting_ms
      least = plan.forecast.messages
    }
  }
  return best
}

/** The plan that meets the limits with the fewest messages. If no plan meets them, the plan that comes closest. */
export const make = (cluster: Cluster, limits: Limits): Plan => {
  const isConstant = cluster.latency_dist === "constant"
  const fewest = limits.down + 1
  const plans: Array<Plan> = []
  for (let hosts = fewest; hosts <= Math.min(cluster.node_count, fewest + (isConstant ? 0 : spareHosts)); hosts++) {
    for (const attendance of isConstant ? [1] : attendances) {
      plans.push(searchInterval(cluster, limits, hosts, attendance, Math.min(...plans.map(cost))))
    }
  }
  return plans.reduce((best, plan) => {
    if (!best.meetsLimits && !plan.meetsLimits)
      return utilization(plan, limits) < utilization(best, limits) ? plan : best
    return cost(plan) < cost(best) ? plan : best
  })
}
