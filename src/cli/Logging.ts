/**
 * The level and the format of the log, from flags or variables. The log is on standard error.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import type * as LogLevel from "effect/LogLevel"
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import { printable } from "../node/text/Untrusted.ts"

/** The values of `--log-format`. */
export const formats = ["logfmt", "json"] as const

/** A value of `--log-format`. */
export type Format = (typeof formats)[number]

/** The variables of `--log-level` and `--log-format`. */
export const variables = { level: "MAELSTROM_GOSSIP_LOG_LEVEL", format: "MAELSTROM_GOSSIP_LOG_FORMAT" } as const

const levelNames = ["all", "trace", "debug", "info", "warn", "warning", "error", "fatal", "none"] as const

const levels: Readonly<Record<(typeof levelNames)[number], LogLevel.LogLevel>> = {
  all: "All",
  trace: "Trace",
  debug: "Debug",
  info: "Info",
  warn: "Warn",
  warning: "Warn",
  error: "Error",
  fatal: "Fatal",
  none: "None"
}

/** A variable with one of these names, in any case. */
const choice = <const Names extends ReadonlyArray<string>>(names: Names, variable: string) =>
  Config.schema(
    Schema.String.pipe(Schema.decode(SchemaTransformation.toLowerCase()), Schema.decodeTo(Schema.Literals(names))),
    variable
  )

/** The value of a flag. It is read ahead of the parser, whose own errors must already have the log's format. */
const peek = (args: ReadonlyArray<string>, flag: string): string | undefined => {
  const own = args.includes("--") ? args.slice(0, args.indexOf("--")) : args
  const index = own.findLastIndex((arg) => arg === flag || arg.startsWith(`${flag}=`))
  return own[index] === flag ? own[index + 1] : own[index]?.slice(flag.length + 1)
}

/** The format that the arguments name, or else the variable. */
export const formatOf = (args: ReadonlyArray<string>): Effect.Effect<Format, Config.ConfigError> => {
  const given = peek(args, "--log-format")
  if (given !== undefined) return Effect.succeed(given === "json" ? "json" : "logfmt")
  return Config.withDefault(choice(formats, variables.format), "logfmt")
}

/**
 * The level that the arguments name, or else the variable. An invalid `--log-level` is left for the parser to report.
 */
export const levelOf = (args: ReadonlyArray<string>): Effect.Effect<LogLevel.LogLevel, Config.ConfigError> => {
  const given = peek(args, "--log-level")
  if (given !== undefined) return Effect.succeed(levels[levelNames.find((name) => name === given) ?? "info"])
  return Effect.map(Config.withDefault(choice(levelNames, variables.level), "info"), (name) => levels[name])
}

/**
 * Writes the log to standard error, with control characters escaped. Log lines include names that peers choose, and
 * Effect's formatters do not escape C1 and bidi controls.
 */
export const layer = (format: Format) =>
  Logger.layer([
    Logger.withConsoleError(Logger.map(format === "json" ? Logger.formatJson : Logger.formatLogFmt, printable))
  ])
