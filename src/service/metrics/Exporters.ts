/**
 * Exports the metrics and the health of a node: on an HTTP port, and to an OpenTelemetry collector.
 *
 * This module is loaded lazily, only if an export is configured. In the executable it is a separate bundle with its own
 * copy of Effect, so only plain values and promises cross the boundary; the metric registry is a `Map`.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Logger from "effect/Logger"
import type * as LogLevel from "effect/LogLevel"
import type * as Metric from "effect/Metric"
import * as References from "effect/References"
import * as Scope from "effect/Scope"
import * as Http from "./Http.ts"
import * as OtelConfig from "./OtelConfig.ts"
import * as Otlp from "./Otlp.ts"

/** What is exported, and where. */
export interface Options {
  readonly metrics: Metric.MetricRegistry
  /** The name of the node. */
  readonly node: string
  /** The port for `/metrics`, `/healthz` and `/readyz`; undefined: none. */
  readonly port: number | undefined
  readonly host: string
  /** Why `/readyz` answers 503; undefined if the node is ready. It is called for each request. */
  readonly notReady: () => string | undefined
  readonly logLevel: LogLevel.LogLevel
}

const start = Effect.fnUntraced(function* ({ host, metrics, node, notReady, port }: Options) {
  if (port !== undefined) yield* Http.serve({ host, metrics, notReady, port })
  const config = yield* OtelConfig.load
  if (config !== undefined) yield* Otlp.start(config, metrics, node)
})

/** Starts exporting, and returns the function that stops it. Rejects with a message for users if the port is in use. */
export const open = async (options: Options): Promise<() => Promise<void>> => {
  const scope = Scope.makeUnsafe()
  await start(options).pipe(
    Effect.provide(Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])),
    Effect.provideService(References.MinimumLogLevel, options.logLevel),
    Scope.provide(scope),
    Effect.runPromise
  )
  return () => Effect.runPromise(Scope.close(scope, Exit.void))
}
