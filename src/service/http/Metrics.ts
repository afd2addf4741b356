/**
 * Counts and times requests by route. A label never has a client's text, so the number of series is bounded.
 */
import type * as Context from "effect/Context"
import * as Metric from "effect/Metric"
import type { Route } from "./Router.ts"

/** Records a response. `route` is undefined if the request has named no endpoint. */
export type Observe = (route: Route | undefined, status: number, durationSeconds: number) => void

const boundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10]

const seriesOf = (route: Route | undefined) => {
  const attributes = { method: route?.method ?? "other", route: route?.path.replace(":key", "{key}") ?? "other" }
  const counters = new Map<number, Metric.Counter<number>>()
  return {
    duration: Metric.histogram("gossip_http_request_duration_seconds", {
      description: "How long HTTP requests took until their response began",
      attributes,
      boundaries
    }),
    counterOf: (status: number): Metric.Counter<number> =>
      counters.getOrInsertComputed(status, () =>
        Metric.counter("gossip_http_requests", {
          description: "HTTP requests that were answered",
          attributes: { ...attributes, status: String(status) },
          incremental: true
        })
      )
  }
}

/** Makes the metrics of these routes, in the registry of a context. */
export const make = (routes: ReadonlyArray<Route>, context: Context.Context<never>): Observe => {
  const series = new Map(routes.map((route) => [route, seriesOf(route)]))
  const other = seriesOf(undefined)
  other.duration.valueUnsafe(context)
  // Prometheus sees no increase in a series that begins above 0, so an alert would miss the first refusals.
  for (const [{ group, method }, { counterOf }] of series) {
    if (group === "node") continue
    for (const status of method === "GET" ? [503] : [503, 507]) counterOf(status).updateUnsafe(0, context)
  }
  return (route, status, durationSeconds) => {
    const { counterOf, duration } = (route && series.get(route)) ?? other
    counterOf(status).updateUnsafe(1, context)
    duration.updateUnsafe(durationSeconds, context)
  }
}
