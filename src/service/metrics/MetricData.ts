/**
 * Converts Effect's metrics to OTLP's data model. Effect's own `OtlpMetrics` does that only inside its exporter, which
 * has other retries than Otlp.ts.
 */
import type * as Metric from "effect/Metric"
import type { OtlpMetric } from "effect/observability/OtlpMetrics"
import * as OtlpResource from "effect/observability/OtlpResource"
import { unitOf } from "./Names.ts"
import type { OtelConfig } from "./OtelConfig.ts"

/** The state of all series at one time. */
export interface Snapshot {
  readonly atMs: number
  readonly series: ReadonlyArray<Metric.Metric.Snapshot>
}

/** The time that one export covers. A cumulative export always starts with an empty snapshot. */
export interface Period {
  readonly start: Snapshot
  readonly end: Snapshot
}

const keyOf = ({ attributes, id }: Metric.Metric.Snapshot): string => JSON.stringify([id, attributes])

/** The values of OTLP's enum `AggregationTemporality`. */
const temporalities = { delta: 1, cumulative: 2 } as const

/** OTLP's JSON has 64-bit integers as strings. */
const toNanos = (timeMs: number): string => String(BigInt(Math.round(timeMs)) * 1_000_000n)

type HistogramPoint = NonNullable<OtlpMetric["histogram"]>["dataPoints"][number]

/** The observations since `before`. Effect's buckets are cumulative; OpenTelemetry's are not. */
const histogramSince = (state: Metric.HistogramState, before: Metric.HistogramState | undefined): HistogramPoint => {
  const count = state.count - (before?.count ?? 0)
  const bounded = state.buckets.filter(([boundary]) => boundary < Infinity)
  const totals = [...bounded.map(([, total], index) => total - (before?.buckets[index]?.[1] ?? 0)), count]
  return {
    count,
    sum: state.sum - (before?.sum ?? 0),
    explicitBounds: bounded.map(([boundary]) => boundary),
    bucketCounts: totals.map((total, index) => total - (totals[index - 1] ?? 0)),
    // Effect knows only the extremes of all observations.
    ...(count > 0 && before === undefined && { min: state.min, max: state.max })
  }
}

/** The metrics of a period. The node has only counters, gauges and histograms. */
export const ofPeriod = ({ end, start }: Period, temporality: OtelConfig["temporality"]): Array<OtlpMetric> => {
  const earlier = new Map(start.series.map((series) => [keyOf(series), series]))
  const times = { startTimeUnixNano: toNanos(start.atMs), timeUnixNano: toNanos(end.atMs) }
  const aggregationTemporality = temporalities[temporality]
  const metrics = new Map<string, OtlpMetric>()
  const metricOf = ({ description = "", id: name }: Metric.Metric.Snapshot): OtlpMetric =>
    metrics.getOrInsert(name, { name, description, unit: unitOf(name) })
  for (const series of end.series) {
    const before = earlier.get(keyOf(series))
    const point = { ...times, attributes: OtlpResource.entriesToAttributes(Object.entries(series.attributes ?? {})) }
    if (series.type === "Histogram") {
      const metric = metricOf(series)
      const observations = histogramSince(series.state, before?.type === "Histogram" ? before.state : undefined)
      metric.histogram ??= { aggregationTemporality, dataPoints: [] }
      metric.histogram.dataPoints.push({ ...point, ...observations })
    } else if (series.type === "Counter") {
      const metric = metricOf(series)
      const asDouble = Number(series.state.count) - (before?.type === "Counter" ? Number(before.state.count) : 0)
      metric.sum ??= { aggregationTemporality, isMonotonic: series.state.incremental, dataPoints: [] }
      metric.sum.dataPoints.push({ ...point, asDouble })
    } else if (series.type === "Gauge") {
      const metric = metricOf(series)
      metric.gauge ??= { dataPoints: [] }
      metric.gauge.dataPoints.push({ ...point, asDouble: Number(series.state.value) })
    }
  }
  return [...metrics.values()]
}
