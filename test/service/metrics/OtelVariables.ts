/** Loads the exporter's configuration from OpenTelemetry's variables, and collects the warnings. */
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import * as OtelConfig from "../../../src/service/metrics/OtelConfig.ts"

export const load = Effect.fnUntraced(function* (env: Record<string, string>) {
  const warnings: Array<string> = []
  const config = yield* OtelConfig.load.pipe(
    Effect.provideService(
      ConfigProvider.ConfigProvider,
      ConfigProvider.fromEnv({ env: { OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector/base", ...env } })
    ),
    Effect.provide(Logger.layer([Logger.make(({ message }) => warnings.push(String(message)))]))
  )
  return { config, warnings }
})
