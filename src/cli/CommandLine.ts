/**
 * What every command line goes through: the root command, which starts a node, the normalization of arguments, and
 * usage errors.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Stdio from "effect/Stdio"
import * as CliError from "effect/cli/CliError"
import * as CliOutput from "effect/cli/CliOutput"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as GlobalFlag from "effect/cli/GlobalFlag"
import manifest from "../../package.json" with { type: "json" }
import * as Words from "../node/text/Words.ts"
import * as Completion from "./flags/Completion.ts"
import * as Flags from "./flags/Flags.ts"
import * as Help from "./flags/Help.ts"
import * as NodeFlags from "./flags/NodeFlags.ts"
import * as Logging from "./Logging.ts"
import * as Storage from "./node/Storage.ts"
import * as Process from "./Process.ts"

/** Declares `--log-format` only for the help and for validation. `Logging` reads its value before the parser runs. */
const logFormat = GlobalFlag.Setting("log-format")({
  flag: Flags.last(Flag.Literals("log-format", Logging.formats)).pipe(
    Flag.optional,
    Flag.withDescription(
      `The format of the log: logfmt, or json for one object a line (${Logging.variables.format}; the level is ${Logging.variables.level})`
    )
  )
})

/** Without a subcommand, the executable is a node on standard input and output. Its flags are that node's settings. */
export const root = Command.make(
  "maelstrom-gossip",
  { ...NodeFlags.options, ...Flags.parsers({ ...NodeFlags.storage, ...NodeFlags.guards }) },
  Storage.serve
).pipe(
  Command.withGlobalFlags([logFormat]),
  Command.withDescription(
    "Gossip for people who write, test and run distributed systems. " +
      "Without a command it is a gossip node that speaks Maelstrom's protocol on standard input and output."
  )
)

// Print the help on stdout only if it was asked for: after a usage error, a peer may be reading there.
const presenter = CliOutput.layerPresenter({
  present: (event) => (event._tag === "InvalidInvocation" ? Effect.void : CliOutput.defaultPresenter.present(event))
})

const isShowHelp = (error: unknown): error is CliError.ShowHelp => error instanceof CliError.ShowHelp

/** What `spread` has in place of these flags of other commands. The parser would suggest `--rounds` for `--runs`. */
const spreadCounterparts = new Map([
  ["--runs", "--values"],
  ["--test-count", "--values"],
  ["--node", "--node-count"],
  ["--nodes", "--node-count"]
])

const suggestionsOf = (error: CliError.CliError): ReadonlyArray<string> => {
  const isSpreadFlag = error._tag === "UnrecognizedOption" && error.command?.at(-1) === "spread"
  const counterpart = isSpreadFlag ? spreadCounterparts.get(error.option) : undefined
  if (counterpart !== undefined) return [counterpart]
  return "suggestions" in error ? error.suggestions : []
}

/** Formats a parse error as one line. */
const formatParseError = (error: CliError.CliError): string => {
  if (error._tag === "UnrecognizedOption" && error.option === "--bin") {
    return "--bin: only test and search take it, as in maelstrom-gossip test --bin FILE; other commands run built-in nodes"
  }
  const suggestions = suggestionsOf(error)
  if (suggestions.length === 0) return error.message
  // The parser puts its suggestions on lines of their own.
  const [what] = error.message.split("\n")
  return `${what}; did you mean ${Words.list(suggestions, "or")}?`
}

/**
 * Whether the arguments look like Maelstrom's `serve`, which takes only a host and a port. A `serve` without flags does
 * not count, because our `serve` may be configured by variables alone, as in a container.
 */
const isMaelstromServe = ([name, ...flags]: ReadonlyArray<string>): boolean =>
  name === "serve" &&
  flags.some((arg) => arg.startsWith("-")) &&
  flags.every((arg) => !arg.startsWith("-") || /^(-[bp]|--(host|port)(=|$))/.test(arg))

/** A sentence to append that points from a Maelstrom command to its counterpart here; empty for other arguments. */
const maelstromHint = (args: ReadonlyArray<string>): string => {
  if (isMaelstromServe(args)) {
    return ". Here serve runs a node; to see the results of a test, run it with --out DIR and open DIR/index.html"
  }
  return args[0] === "analyze" ? ". To check a saved run again, use judge" : ""
}

/**
 * Turns a typographic dash back into `--`. Some web pages print flags that way, and exercises are copied from there.
 */
const fixDashes = (arg: string): string => arg.replace(/^[–—]-?(?=[a-z]{2})/, "--")

/**
 * Splits a short flag from its attached value, as in Maelstrom's `-wecho`; Effect would read each letter as a flag.
 * `-nemesis` and its like are long flags that lack a dash, not `-n` with a node's name.
 */
const splitShortFlag = (arg: string): string =>
  /^-(nemesis|network|no-ssh|nodes?|workload)\b/.test(arg) ? `-${arg}` : arg.replace(/^(-[wn])(?=[^=])/, "$1=")

/** The commands whose arguments are normalized. The others take keys and values, which must not be altered. */
const normalizedCommands = new Set(["simulate", "spread", "play", "plan", "test", "search", "judge", "serve"])

/**
 * Normalizes the arguments before `--`. Maelstrom's command lines put node flags after `--`: `simulate` accepts them
 * there too, and `test` passes them on to its nodes.
 */
const normalizeArgs = (given: ReadonlyArray<string>, { subcommands }: Command.Command.Any): ReadonlyArray<string> => {
  const names = new Set(subcommands.flatMap(({ commands }) => commands.map((command) => command.name)))
  const name = given.find((arg) => names.has(arg))
  if (name !== undefined && !normalizedCommands.has(name)) return given
  const end = given.indexOf("--")
  const normalize = (arg: string) =>
    ["test", "simulate", "search"].includes(given[0] ?? "") ? splitShortFlag(fixDashes(arg)) : fixDashes(arg)
  const args = given.map((arg, index) => (end === -1 || index < end ? normalize(arg) : arg))
  const isSimulated = args[0] !== "test" && args[0] !== "search" && args.slice(0, Math.max(0, end)).includes("simulate")
  return isSimulated ? args.toSpliced(end, 1) : args
}

/** Runs the command that the arguments name. */
export const run =
  <Name extends string, Input, E, R, ContextInput>(commands: Command.Command<Name, Input, ContextInput, E, R>) =>
  (args: ReadonlyArray<string>) =>
    Command.runWith(commands, { version: manifest.version })(normalizeArgs(args, commands)).pipe(
      Effect.catchIf(isShowHelp, ({ errors: [error] }) =>
        // Report only the first error. The parser mistakes the word after an unknown flag for a subcommand.
        error === undefined ? Effect.void : Process.usage(`${formatParseError(error)} (see --help)`)
      ),
      Effect.mapError((error) =>
        error instanceof Process.UsageError ? Process.usage(error.message + maelstromHint(args)) : error
      ),
      Effect.provide([presenter, Completion.layer, Layer.sync(CliOutput.Formatter, Help.formatter)])
    )

/** Runs a command line as this process. */
export const runAsProcess = <E>(
  command: (args: ReadonlyArray<string>) => Effect.Effect<void, E, NodeServices.NodeServices>
): void =>
  Stdio.Stdio.use(({ args }) => Effect.flatMap(args, command)).pipe(Effect.provide(NodeServices.layer), Process.run)
