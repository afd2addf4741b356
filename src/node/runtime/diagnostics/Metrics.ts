/**
 * A node's Effect metrics other than the gossip statistics, and a report of all counters.
 *
 * @module
 * @since 0.1.0
 */
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"

const counter = (name: string, description: string) => Metric.counter(name, { description, incremental: true })

/**
 * Lines skipped because they were malformed, misaddressed, or an invalid request that could not be answered.
 *
 * @category metrics
 * @since 0.1.0
 */
export const linesSkipped = counter("node_lines_skipped", "Lines that were skipped with a warning")

/**
 * Requests that were answered with an error.
 *
 * @category metrics
 * @since 0.1.0
 */
export const errorsReplied = counter("node_errors_replied", "Requests that were answered with an error")

/**
 * Replies that matched no pending call.
 *
 * @category metrics
 * @since 0.1.0
 */
export const repliesLate = counter("replies_late", "Replies that came too late to be used")

/**
 * Messages dropped because a queue was full or the network was down.
 *
 * @category metrics
 * @since 0.2.0
 */
export const messagesDropped = counter("node_messages_dropped", "Messages that were neither handled nor sent")

/**
 * Bytes read, line feeds included.
 *
 * @category metrics
 * @since 0.1.0
 */
export const bytesIn = counter("node_bytes_in", "Bytes read")

/**
 * Bytes written, line feeds included.
 *
 * @category metrics
 * @since 0.1.0
 */
export const bytesOut = counter("node_bytes_out", "Bytes written")

/**
 * Messages read. Not every transport counts them.
 *
 * @category metrics
 * @since 0.2.0
 */
export const messagesIn = counter("node_messages_in", "Messages read")

/**
 * Messages written. Not every transport counts them.
 *
 * @category metrics
 * @since 0.2.0
 */
export const messagesOut = counter("node_messages_out", "Messages written")

/**
 * The value of every counter that was updated, by name. Counters with the same name but different attributes are
 * summed.
 *
 * @category metrics
 * @since 0.1.0
 */
export const report: Effect.Effect<Readonly<Record<string, number | bigint>>> = Effect.map(
  Metric.snapshot,
  (metrics) => {
    const counts: Record<string, number | bigint> = {}
    for (const { id, state, type } of metrics) {
      if (type === "Counter") counts[id] = id in counts ? Number(counts[id]) + Number(state.count) : state.count
    }
    return counts
  }
)
