/** Captures a log with its levels. */
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import type * as LogLevel from "effect/LogLevel"
import * as References from "effect/References"

/** Captures the lines from this level on in `log`, as in "Warn: the disk has stalled". */
export const layerLogFrom = (level: LogLevel.LogLevel, log: Array<string>): Layer.Layer<never> =>
  Layer.merge(
    Logger.layer([Logger.make(({ logLevel, message }) => log.push(`${logLevel}: ${String(message)}`))]),
    Layer.succeed(References.MinimumLogLevel, level)
  )
