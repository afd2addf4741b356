/**
 * Sets up the metrics of a running node: for Prometheus at `--metrics-port`, and for an OpenTelemetry collector if the
 * standard variables name one.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Scope from "effect/Scope"
import { duplicatesReceived, repairsSent } from "../../node/gossip/primitives/Ingest.ts"
import { PeerMessage } from "../../node/replication/Messages.ts"
import * as Metrics from "../../node/runtime/diagnostics/Metrics.ts"
import { Observer } from "../../node/runtime/step/Observer.ts"
import type { Self } from "../../node/runtime/loop/Self.ts"
import * as AvailabilityNow from "../../node/runtime/loop/AvailabilityNow.ts"
import type { NodeState } from "../../node/runtime/step/State.ts"
import { boundedScope } from "../BoundedScope.ts"
import type { ListenError } from "../ListenError.ts"
import * as Endpoint from "./Endpoint.ts"
import * as OtelConfig from "./OtelConfig.ts"
import * as Otlp from "./Otlp.ts"
import * as Readings from "./Readings.ts"

/** The listen address of the metrics endpoint, and the node's cluster. */
export interface Options {
  /** Undefined disables the endpoint. */
  readonly port: number | undefined
  readonly host: string
  /** Undefined for a standalone node. */
  readonly cluster?: string | undefined
}

/** The message types between peers, and the requests of clients. */
const peerTypes = [...Object.keys(PeerMessage.cases), "gossip_map", "gossip_announced", "gossip_announced_ask"]
const clientTypes = ["broadcast", "read", "map_put", "map_remove", "map_get", "map_list", "map_watch"]
const types = { in: [...peerTypes, ...clientTypes], out: [...peerTypes, ...clientTypes.map((type) => `${type}_ok`)] }

/**
 * Counters that may not be incremented for a long time. They are initialized to 0, so that their series never look
 * absent.
 */
const zeroInitialized = [
  Readings.meetings,
  repairsSent,
  duplicatesReceived,
  Metrics.messagesDropped,
  Metrics.linesSkipped,
  Metrics.errorsReplied,
  Metrics.repliesLate,
  ...types.in.flatMap((type) => [Metrics.messagesIn, Metrics.bytesIn].map(Metric.withAttributes({ type }))),
  ...types.out.flatMap((type) => [Metrics.messagesOut, Metrics.bytesOut].map(Metric.withAttributes({ type })))
]

/** The variables that name a collector. */
const collectorVariables = ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"]

const hasCollector = Effect.map(
  Effect.forEach(collectorVariables, (name) => Config.withDefault(Config.String(name), "")),
  (urls) => urls.some((url) => url !== "")
)

/** How long a shutdown waits for the final export to the collector. */
const lastExportTimeout = "300 millis"

/** Exports the metrics of a node until the scope closes. */
const exportMetrics = Effect.fnUntraced(function* (options: Options) {
  const context = yield* Effect.context<never>()
  yield* Readings.register
  for (const counter of zeroInitialized) counter.updateUnsafe(0, context)
  Readings.lateness.valueUnsafe(context)
  const metrics = yield* Metric.MetricRegistry
  const { cluster, host, port } = options
  const getAvailability = yield* AvailabilityNow.make
  if (port !== undefined) yield* Endpoint.serve({ host, port, metrics, getAvailability })
  const config = yield* OtelConfig.load
  if (config !== undefined)
    yield* Scope.provide(Otlp.start(config, metrics, cluster), yield* boundedScope(lastExportTimeout))
})

/** Runs a node, and exports its metrics if a port or a collector is configured. `run` gets the layer that does so. */
export const withMetrics = Effect.fnUntraced(function* <E, R>(
  options: Options,
  node: string,
  run: (monitor: Layer.Layer<never, ListenError, NodeState | Self>) => Effect.Effect<void, E, R>
) {
  if (options.port === undefined && !(yield* hasCollector)) return yield* run(Layer.empty)
  yield* Effect.flatMap(Effect.context<never>(), (context) =>
    Effect.provideService(run(Layer.effectDiscard(exportMetrics(options))), Observer, Readings.observe(context))
  ).pipe(Effect.provideService(Metric.CurrentMetricAttributes, { node }))
})
