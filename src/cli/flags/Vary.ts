/**
 * `--vary NAME=V1,V2,…`: turns one command line into one for each variant, and parses each with the command's parser.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import type * as Param from "effect/cli/Param"
import * as Variant from "../../harness/comparison/Variant.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import { quote } from "../../node/text/Shell.ts"
import * as Words from "../../node/text/Words.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"
import * as ScenarioFlags from "./ScenarioFlags.ts"
import * as Folder from "../output/Folder.ts"

/** The value of `--vary`. */
export interface Vary {
  /** The value of each occurrence of the flag. */
  readonly texts: ReadonlyArray<string>
  /** The command's flags as they were written, because a parsed value does not tell whether it was given. */
  readonly written: Param.Flags
}

/** The names of the flags that the command line has. */
export const writtenNames = ({ written }: Vary): ReadonlyArray<string> =>
  Object.keys(written).filter((name) => written[name]?.length !== 0)

const occurrences = Flag.String("vary").pipe(Flag.withMetavar("name=values"), Flag.atLeast(0))

/** `--vary`. `names` says what can be varied. */
export const described = (names: string): Flags.Described<Vary> => {
  const description = `Runs every one of these values on the same seeds, and compares the results. NAME is ${names}. Repeat it for a grid`
  const { parser, ...doc } = Flags.describe("--vary NAME=V1,V2", description, occurrences)
  // Effect's combinators give a flag only its own values. Its method `parse` gets all flags, so this overrides it.
  const parse: Param.Parse<Vary> = (args) =>
    Effect.map(parser.parse(args), ([rest, texts]) => [rest, { texts, written: args.flags }] as const)
  return { ...doc, parser: Object.create(parser, { parse: { value: parse } }) }
}

/** The flags that say how runs are executed and shown, rather than what is run. */
const executionFlags = ["jobs", "out", "force", "json", "csv", "log-stderr", "log-net-send", "log-net-recv"]

/** The flags that are the same for all variants. */
const fixedFlags = new Set(
  executionFlags.concat(
    "seed",
    "runs",
    "test-count",
    "tries",
    "workload",
    "challenge",
    "script",
    "shrink",
    "explain",
    "vary",
    "show"
  )
)

const refuse = (message: string): Process.UsageError => Process.usage(`--vary ${message}`)

const firstRepeat = (texts: ReadonlyArray<string>): string | undefined =>
  texts.toSorted().find((text, index, sorted) => text === sorted[index + 1])

const parseParameter = Effect.fnUntraced(function* (text: string) {
  const [, name, list] = /^([a-z][\w-]*)=(.*)$/is.exec(text) ?? []
  if (name === undefined || list === undefined) {
    return yield* refuse(`${quote(text)}: write a name without dashes in front, and its values, as in latency=10,100`)
  }
  const values = list.split(",")
  const repeat = firstRepeat(values)
  if (values.includes("")) return yield* refuse(`${name}: has an empty value; write one value between two commas`)
  if (repeat !== undefined) return yield* refuse(`${name}: has the value ${quote(repeat)} twice`)
  return { name, values }
})

/** What `--vary` needs to know of a command. */
export interface Options<Config extends Command.Command.Config> {
  readonly command: "simulate" | "spread" | "test"
  readonly config: Config
  /** The documentation of the flags in `config`, which has their names. */
  readonly docs: ReadonlyArray<Flags.Doc>
  /** The arguments for the nodes, in which `{NAME}` stands for a value. */
  readonly args: ReadonlyArray<string>
  readonly runs: number
  /** The parsed flags, and among them the value of `--vary`. */
  readonly given: Command.Command.Config.Infer<Config>
  readonly vary: Vary
  /** The parameters that another flag varies, as `--challenge 3` does. They come first. Default: none. */
  readonly implied?: ReadonlyArray<Variant.Parameter>
  /** The output folder; undefined if no files are wanted. */
  readonly folder: string | undefined
}

type CommandLine = Omit<Options<never>, "config" | "given">

const namesOf = (docs: ReadonlyArray<Flags.Doc>): ReadonlyArray<string> =>
  docs.flatMap(({ flag }) => Array.from(flag.matchAll(/(?<=--)[\w-]+/g), ([name]) => name))

/** Why a parameter cannot vary; undefined if it can. */
const whyInvalid = (name: string, { args, command, docs, vary }: CommandLine): string | undefined => {
  const names = namesOf(docs)
  if (names.includes(name) && fixedFlags.has(name)) return `--${name} is the same for all variants, and cannot vary`
  if (writtenNames(vary).includes(name)) return `--${name} is given too; leave out one of the two`
  if (names.includes(name) || args.some((arg) => arg.includes(`{${name}}`))) return undefined
  const dashed = flagOf(name)
  if (names.includes(dashed)) return `write it as its flag, ${dashed}`
  const placeholder = command === "test" ? `, and no argument after -- has {${name}}` : ""
  return `${command} has no flag --${name}${placeholder} (see --help)`
}

/** The flags as arguments of a command line, without those that are `omitted`. */
const toArguments = (written: Param.Flags, omitted: ReadonlyArray<string>): ReadonlyArray<string> =>
  Object.entries(written).flatMap(([name, values]) =>
    omitted.includes(name) ? [] : values.map((value) => `--${name}=${value}`)
  )

const parseArguments = Effect.fnUntraced(function* <Config extends Command.Command.Config>(
  { command, config }: Options<Config>,
  args: ReadonlyArray<string>
) {
  const parsed = yield* Deferred.make<Command.Command.Config.Infer<Config>>()
  const capture = Command.make(command, config, (given) => Effect.asVoid(Deferred.succeed(parsed, given)))
  yield* Command.runWith(capture, { version: "" })(args)
  return yield* Deferred.await(parsed)
})

/** The parameters of all `--vary`. Fails if one of them is invalid, or if they make too many runs. */
const parseParameters = Effect.fnUntraced(function* (line: CommandLine) {
  const { implied = [], runs, vary } = line
  if (vary.written["shrink"]?.at(-1) === "true") return yield* refuse("and --shrink: shrink one variant alone")
  const parameters = yield* Effect.forEach(vary.texts, parseParameter)
  const repeat = firstRepeat(parameters.map(({ name }) => name))
  if (repeat !== undefined) return yield* refuse(`${repeat}: is given twice; list all its values in one --vary`)
  for (const { name } of parameters) {
    const reason = whyInvalid(name, line)
    if (reason !== undefined) return yield* refuse(`${name}: ${reason}`)
  }
  const all = [...implied, ...parameters]
  const total = all.reduce((count, { values }) => count * values.length, runs)
  if (total <= ScenarioFlags.maxRuns) return all
  return yield* refuse(
    `${runs === 1 ? "makes" : "and --runs make"} ${Words.number(total)} runs; the limit is ${Words.number(ScenarioFlags.maxRuns)}`
  )
})

/** The arguments of the single command that runs a variant. */
const argumentsOf = ({ args, docs, vary }: CommandLine, { texts }: Variant.Combination): ReadonlyArray<string> => [
  ...toArguments(vary.written, ["vary"]),
  ...[...texts].flatMap(([name, text]) => (namesOf(docs).includes(name) ? [`--${name}=${text}`] : [])),
  "--",
  ...args.map((arg) => arg.replaceAll(/\{([\w-]+)\}/g, (placeholder, name) => texts.get(name) ?? placeholder))
]

/** The command that repeats all variants. */
const formatCommand = ({ args, command, vary }: CommandLine): string => {
  const words = [...toArguments(vary.written, executionFlags), ...(args.length === 0 ? [] : ["--", ...args])]
  return `${Process.executablePath()} ${command} ${words.map(quote).join(" ")}`
}

/** The command line of a comparison. */
export interface Origin {
  /** The command that repeats all variants. */
  readonly command: string
  /** The description of each flag, by its name. */
  readonly descriptions: ReadonlyMap<string, string>
  /** The parameters that another flag implies, as `--challenge 3` does. Their variants are not meant to be compared. */
  readonly impliedNames: ReadonlyArray<string>
}

const originOf = (line: CommandLine): Origin => ({
  command: formatCommand(line),
  descriptions: new Map(line.docs.flatMap((doc) => namesOf([doc]).map((name) => [name, doc.description]))),
  impliedNames: line.implied?.map(({ name }) => name) ?? []
})

const isRefusal = (error: unknown): error is Process.UsageError | Process.NoResult =>
  error instanceof Process.UsageError || error instanceof Process.NoResult

/**
 * Plans the runs of a command line with `planOne`: once, or with `--vary` for each variant. So a value that is invalid
 * in any variant is refused before the first run.
 */
export const plan = Effect.fnUntraced(function* <Config extends Command.Command.Config, Planned, E, R>(
  options: Options<Config>,
  planOne: (given: Command.Command.Config.Infer<Config>, folder: string | undefined) => Effect.Effect<Planned, E, R>
) {
  const { folder, given, implied = [], vary } = options
  const planVariant = (combination: Variant.Combination, index: number) =>
    parseArguments(options, argumentsOf(options, combination)).pipe(
      Effect.flatMap((parsed) => planOne(parsed, folder && `${folder}/${Folder.nameOfVariant(index)}`)),
      Effect.mapBoth({
        onSuccess: (planned) => ({ ...planned, variant: combination.variant }),
        onFailure: (error) =>
          isRefusal(error) && vary.texts.length > 0
            ? refuse(`${Variant.format(combination.variant)}: ${error.message}`)
            : error
      })
    )
  const all: ReadonlyArray<Planned & { readonly variant: Variant.Variant | undefined }> =
    vary.texts.length + implied.length === 0
      ? [{ ...(yield* planOne(given, folder)), variant: undefined }]
      : yield* Effect.forEach(Variant.grid(yield* parseParameters(options)), planVariant)
  return { all, origin: originOf(options) }
})
