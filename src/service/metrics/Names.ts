/**
 * The names and units under which metrics are exported.
 */
import type * as Metric from "effect/Metric"

/** Maps the library's older metric names to the exported ones. */
const names: Readonly<Record<string, string>> = {
  broadcasts_received: "gossip_broadcasts",
  gossip_messages_sent: "gossip_spreading_messages",
  gossip_duplicates_received: "gossip_duplicates",
  node_messages_in: "gossip_received_messages",
  node_messages_out: "gossip_sent_messages",
  node_bytes_in: "gossip_received_bytes",
  node_bytes_out: "gossip_sent_bytes",
  node_messages_dropped: "gossip_dropped_messages",
  node_lines_skipped: "gossip_skipped_messages",
  node_errors_replied: "gossip_errors_replied",
  replies_late: "gossip_late_replies",
  journal_write_seconds: "gossip_journal_write_seconds"
}

/** Copies a registry with the exported names. Prometheus wants a suffix for counters; collectors add it themselves. */
export const rename = (metrics: Metric.MetricRegistry, counterSuffix: string): Metric.MetricRegistry =>
  new Map(
    metrics.entries().map(([key, metric]) => {
      const suffix = metric.type === "Counter" ? counterSuffix : ""
      return [key, { ...metric, id: `${names[metric.id] ?? metric.id}${suffix}` }]
    })
  )

const units: Readonly<Record<string, string>> = { seconds: "s", milliseconds: "ms", bytes: "By", ratio: "1" }

/** The UCUM unit for a name's suffix. A count has none, because collectors read "1" as a ratio. */
export const unitOf = (name: string): string => units[name.slice(name.lastIndexOf("_") + 1)] ?? ""
