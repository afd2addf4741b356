/**
 * `--metrics-port`: the metrics of a node while it runs, as Prometheus reads them. The collectors of OpenTelemetry get them as well, if
 * its standard variables name one.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Predicate from "effect/Predicate"
import * as Ref from "effect/Ref"
import * as References from "effect/References"
import { duplicatesReceived, repairsSent } from "../../gossip/transitions/Ingest.ts"
import { PeerMessage } from "../../gossip/Messages.ts"
import * as Monitoring from "../../gossip/Monitoring.ts"
import * as MapMonitoring from "../../map/Monitoring.ts"
import * as Metrics from "../../node/Metrics.ts"
import { Observer } from "../../node/Observer.ts"
import type { Self } from "../../node/Self.ts"
import { NodeState } from "../../node/State.ts"
import * as Process from "../Process.ts"

/** Where a node shows its metrics. */
export interface Options {
  /** Undefined: nowhere. */
  readonly port: number | undefined
  readonly host: string
}

/** What nodes say to each other, and what clients ask and are told. */
const amongPeers = [...Object.keys(PeerMessage.cases), "gossip_map", "gossip_announced", "gossip_announced_ask"]
const ofClients = ["broadcast", "read", "map_put", "map_remove", "map_get", "map_list", "map_watch"]
const types = { in: [...amongPeers, ...ofClients], out: [...amongPeers, ...ofClients.map((type) => `${type}_ok`)] }

/** Counters that nothing may touch for a while. They are 0 from the start, so that nobody takes one for missing. */
const untouched = [
  Monitoring.meetings,
  repairsSent,
  duplicatesReceived,
  Metrics.messagesDropped,
  Metrics.linesSkipped,
  Metrics.errorsReplied,
  Metrics.repliesLate,
  ...types.in.flatMap((type) => [Metrics.messagesIn, Metrics.bytesIn].map(Metric.withAttributes({ type }))),
  ...types.out.flatMap((type) => [Metrics.messagesOut, Metrics.bytesOut].map(Metric.withAttributes({ type })))
]

const memory = Metric.gauge("process_resident_memory_bytes", { description: "Memory that the process has" })

/** Lets the memory of the process be read for as long as the scope is open. */
const registerMemory = Effect.gen(function* () {
  const { remove } = Metric.registerUnsafe(memory, yield* Effect.context<never>(), {
    // oxlint-disable-next-line no-restricted-globals -- Effect has no service for this
    get: () => ({ value: process.memoryUsage.rss() }),
    update: constVoid,
    modify: constVoid
  })
  yield* Effect.addFinalizer(() => Effect.sync(remove))
})

/** The variables that name a collector. */
const collectors = ["OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"]

const isCollected = Effect.map(
  Effect.forEach(collectors, (name) => Config.withDefault(Config.String(name), "")),
  (urls) => urls.some((url) => url !== "")
)

/** How long a node that ends waits for a collector to take its last metrics. */
const lastExportTimeout = "300 millis"

/** Shows the metrics of a node until the scope closes. */
const show = Effect.fnUntraced(function* (options: Options, node: string) {
  const context = yield* Effect.context<never>()
  yield* Monitoring.register
  yield* MapMonitoring.register
  yield* registerMemory
  for (const counter of untouched) counter.updateUnsafe(0, context)
  Monitoring.lateness.valueUnsafe(context)
  const metrics = yield* Metric.MetricRegistry
  const logLevel = yield* References.MinimumLogLevel
  const state = yield* NodeState
  const notReady = (): string | undefined => {
    const { health } = Ref.getUnsafe(state)
    return health === undefined ? "starting" : health.notCurrent
  }
  yield* Effect.acquireRelease(
    Effect.tryPromise({
      try: async () => (await import("./Exporters.ts")).open({ ...options, node, metrics, logLevel, notReady }),
      catch: (error) => new Process.UsageError({ message: Predicate.isError(error) ? error.message : String(error) })
    }),
    (close) => Effect.promise(close).pipe(Effect.interruptible, Effect.timeoutOption(lastExportTimeout))
  )
})

/** Runs a node that shows its metrics, if anybody wants them. `run` is given the part that does so. */
export const monitored = Effect.fnUntraced(function* <E, R>(
  options: Options,
  node: string,
  run: (monitor: Layer.Layer<never, Process.UsageError, NodeState | Self>) => Effect.Effect<void, E, R>
) {
  if (options.port === undefined && !(yield* isCollected)) return yield* run(Layer.empty)
  yield* Effect.flatMap(Effect.context<never>(), (context) =>
    Effect.provideService(run(Layer.effectDiscard(show(options, node))), Observer, Monitoring.observe(context))
  ).pipe(Effect.provideService(Metric.CurrentMetricAttributes, { node }))
})
