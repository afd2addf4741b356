/**
 * Converts Effect's metrics to the data model of OpenTelemetry's SDK. The SDK's own instruments cannot do that, because
 * none of them takes a histogram that is already aggregated.
 */
import { ValueType } from "@opentelemetry/api"
import { millisToHrTime } from "@opentelemetry/core"
import { AggregationTemporality, DataPointType, type Histogram, type MetricData } from "@opentelemetry/sdk-metrics"
import type * as Metric from "effect/Metric"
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

/** The observations since `before`. Effect's buckets are cumulative; OpenTelemetry's are not. */
const histogramSince = (state: Metric.HistogramState, before: Metric.HistogramState | undefined): Histogram => {
  const count = state.count - (before?.count ?? 0)
  const bounded = state.buckets.filter(([boundary]) => boundary < Infinity)
  const totals = [...bounded.map(([, total], index) => total - (before?.buckets[index]?.[1] ?? 0)), count]
  return {
    count,
    sum: state.sum - (before?.sum ?? 0),
    buckets: {
      boundaries: bounded.map(([boundary]) => boundary),
      counts: totals.map((total, index) => total - (totals[index - 1] ?? 0))
    },
    // Effect knows only the extremes of all observations.
    ...(count > 0 && before === undefined && { min: state.min, max: state.max })
  }
}

/** The metrics of a period. The node has only counters, gauges and histograms. */
export const ofPeriod = ({ end, start }: Period, temporality: OtelConfig["temporality"]): Array<MetricData> => {
  const earlier = new Map(start.series.map((series) => [keyOf(series), series]))
  const times = { startTime: millisToHrTime(start.atMs), endTime: millisToHrTime(end.atMs) }
  const aggregationTemporality = AggregationTemporality[temporality === "delta" ? "DELTA" : "CUMULATIVE"]
  const metrics = new Map<string, MetricData>()
  for (const series of end.series) {
    const { attributes = {}, description = "", id: name } = series
    const [before, metric] = [earlier.get(keyOf(series)), metrics.get(name)]
    const descriptor = { name, description, unit: unitOf(name), valueType: ValueType.DOUBLE }
    const common = { descriptor, aggregationTemporality }
    if (series.type === "Histogram") {
      const value = histogramSince(series.state, before?.type === "Histogram" ? before.state : undefined)
      const dataPoints = metric?.dataPointType === DataPointType.HISTOGRAM ? metric.dataPoints : []
      dataPoints.push({ ...times, attributes, value })
      metrics.set(name, { ...common, dataPointType: DataPointType.HISTOGRAM, dataPoints })
    } else if (series.type === "Counter") {
      const value = Number(series.state.count) - (before?.type === "Counter" ? Number(before.state.count) : 0)
      const dataPoints = metric?.dataPointType === DataPointType.SUM ? metric.dataPoints : []
      dataPoints.push({ ...times, attributes, value })
      metrics.set(name, {
        ...common,
        dataPointType: DataPointType.SUM,
        dataPoints,
        isMonotonic: series.state.incremental
      })
    } else if (series.type === "Gauge") {
      const dataPoints = metric?.dataPointType === DataPointType.GAUGE ? metric.dataPoints : []
      dataPoints.push({ ...times, attributes, value: Number(series.state.value) })
      metrics.set(name, { ...common, dataPointType: DataPointType.GAUGE, dataPoints })
    }
  }
  return [...metrics.values()]
}
