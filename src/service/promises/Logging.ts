/**
 * Where the node of `join` logs: to the application's logger, or else to standard error.
 */
import * as Cause from "effect/Cause"
import * as Context from "effect/Context"
import * as EffectLogger from "effect/Logger"
import * as LogLevel from "effect/LogLevel"
import * as Predicate from "effect/Predicate"
import * as References from "effect/References"
import * as Result from "effect/Result"
import * as OptionNames from "./OptionNames.ts"

/**
 * An application's logger, such as `console` or a logger of pino. Each call has one text as its only argument.
 *
 * @category models
 * @since 0.10.0
 */
export interface Logger {
  /** Gets ordinary events, such as a peer that joins. Default: they are not logged. */
  readonly info?: ((message: string) => void) | undefined
  readonly warn: (message: string) => void
  readonly error: (message: string) => void
}

/** Whether a value has the methods of a {@link Logger}. */
export const isLogger = (value: unknown): value is Logger =>
  ["warn", "error"].every((name) => Predicate.hasProperty(value, name) && Predicate.isFunction(value[name]))

/** Standard output belongs to the application. */
const toStderr = EffectLogger.withConsoleError(EffectLogger.formatLogFmt)

const write = (logger: Logger, text: string, { cause, logLevel }: EffectLogger.Options<unknown>): void => {
  const method = LogLevel.isGreaterThan(logLevel, "Warn") ? "error" : logLevel === "Warn" ? "warn" : "info"
  logger[method]?.(cause.reasons.length === 0 ? text : `${text}\n${Cause.pretty(cause)}`)
}

/** The context in which Effect logs to `logger`. Without a logger, warnings and errors go to standard error. */
export const contextOf = (logger: Logger | undefined): Context.Context<never> => {
  const adapter = EffectLogger.make((entry) => {
    const text = OptionNames.replaceIn([entry.message].flat().join(" "))
    // A logger that throws, as one whose stream is closed does, must neither stop the node nor hide the line.
    if (logger === undefined || Result.isFailure(Result.try(() => write(logger, text, entry))))
      toStderr.log({ ...entry, message: text })
  })
  return Context.make(EffectLogger.CurrentLoggers, new Set([adapter])).pipe(
    Context.add(References.MinimumLogLevel, logger?.info === undefined ? "Warn" : "Info")
  )
}
