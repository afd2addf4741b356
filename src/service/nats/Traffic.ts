/** Traffic metrics: counts messages and their bytes by direction and type. */
import type * as Context from "effect/Context"
import * as Metric from "effect/Metric"
import * as Metrics from "../../node/runtime/diagnostics/Metrics.ts"

const directions = {
  in: [Metrics.messagesIn, Metrics.bytesIn],
  out: [Metrics.messagesOut, Metrics.bytesOut]
} as const

/**
 * The maximum number of time series. Once it is reached, new message types are counted as `other`. Any sender can
 * invent types, and each series stays in memory.
 */
const maxSeries = 50

/** The type of a message, from the first 100 characters of its line; `other` if it is not there. */
export const typeOf = (line: string): string =>
  /"type"\s*:\s*"(?<type>\w{1,40})"/.exec(line.slice(0, 100))?.groups?.["type"] ?? "other"

/** Counts a message. */
export type Count = (direction: keyof typeof directions, type: string, bytes: number) => void

/** Makes the function that counts a message, in the metrics of this context. */
export const make = (context: Context.Context<never>): Count => {
  const series = new Map<string, ReadonlyArray<Metric.Counter<number>>>()
  const find = (direction: keyof typeof directions, type: string): ReadonlyArray<Metric.Counter<number>> => {
    const key = `${direction} ${type}`
    const known = series.get(key)
    if (known !== undefined) return known
    if (series.size >= maxSeries && type !== "other") return find(direction, "other")
    const found = directions[direction].map(({ description, id }) =>
      // `Metric.withAttributes` would build a context for every update.
      Metric.counter(id, { description, incremental: true, attributes: { type } })
    )
    series.set(key, found)
    return found
  }
  return (direction, type, bytes) => {
    const [messages, size] = find(direction, type)
    messages?.updateUnsafe(1, context)
    size?.updateUnsafe(bytes, context)
  }
}
