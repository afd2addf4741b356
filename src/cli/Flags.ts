/**
 * Flags with their descriptions, and the flags of a node. The help and the tables in the documentation are made from them.
 */
import * as Arr from "effect/Array"
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import * as CliError from "effect/cli/CliError"
import * as Flag from "effect/cli/Flag"
import * as Settings from "../gossip/Settings.ts"
import { durabilities } from "../journal/FileJournal.ts"
import * as Issue from "../protocol/Issue.ts"
import * as Range from "../text/Range.ts"
import * as Node from "./Node.ts"
import * as Process from "./Process.ts"

/** What is said of a flag. */
export interface Description {
  /** As it is written on the command line, with what stands for its value if that is free text: `--out DIR`. */
  readonly flag: string
  readonly meaning: string
  /** The values that it takes; empty if it is a switch or takes free text. */
  readonly takes: string
  /** Its default; empty if it has none. */
  readonly usual: string
}

/** A flag with its description. */
export interface Described<A> extends Description {
  readonly parser: Flag.Flag<A>
}

/** The error for a value that a flag does not take. */
export const invalid = (name: string, reason: string) =>
  new CliError.ValidationError({ message: Issue.withPath([`--${name}`], reason) })

/** A flag that may be given several times, for instance where a script adds flags of its own. The last one counts. */
export const last = <A>(flag: Flag.Flag<A>): Flag.Flag<A> =>
  Flag.atLeast(flag, 1).pipe(Flag.filterMap(Arr.last, () => "a value"))

/** A flag that takes a number within a range. */
export const number = (name: string, range: Range.Range): Flag.Flag<number> => {
  const decode = Schema.decodeEffect(Range.fromText(range))
  return last(Flag.String(name)).pipe(
    Flag.withMetavar("number"),
    Flag.mapEffect((text) => Effect.mapError(decode(text), ({ issue }) => invalid(name, Issue.format(issue))))
  )
}

/** A flag that takes a port, and may be left out. */
export const optionalPort = (name: string): Flag.Flag<number | undefined> =>
  Flag.withDefault(number(name, { minimum: 1, maximum: 65_535, isInteger: true }), undefined)

/** A flag that takes free text, and may be left out. */
export const optionalText = (name: string, metavar: string): Flag.Flag<string | undefined> =>
  last(Flag.String(name)).pipe(Flag.withMetavar(metavar), Flag.withDefault(undefined))

/** A flag that takes a number, which is multiplied by `unit`. */
export const counted = (
  name: string,
  meaning: string,
  range: Range.Range,
  usual: number,
  unit = 1
): Described<number> => {
  const takes = Range.describe(range)
  return {
    flag: `--${name}`,
    meaning,
    takes,
    usual: Range.format(usual),
    parser: number(name, range).pipe(
      Flag.withDefault(usual),
      Flag.map((value) => value * unit),
      Flag.withDescription(`${meaning}. ${takes} (${Range.format(usual)})`)
    )
  }
}

/** A flag without a default, that takes free text. */
export const free = <A>(flag: string, meaning: string, parser: Flag.Flag<A>): Described<A> => ({
  flag,
  meaning,
  takes: "",
  usual: "",
  parser: Flag.withDescription(parser, meaning)
})

/** A flag that takes nothing. */
export const toggle = (name: string, meaning: string): Described<boolean> =>
  free(`--${name}`, meaning, last(Flag.Boolean(name)).pipe(Flag.withDefault(false)))

interface ParserOf extends Struct.Lambda {
  <A>(flag: Described<A>): Flag.Flag<A>
  readonly "~lambda.out": this["~lambda.in"] extends Described<infer A> ? Flag.Flag<A> : never
}

/** The parsers of flags, by the same names. */
export const parsers = <const Flags extends Record<string, Described<unknown>>>(flags: Flags) =>
  Struct.map(
    flags,
    Struct.lambda<ParserOf>(({ parser }) => parser)
  )

/** A name as code in Markdown. */
export const code = (text: string): string => `\`${text}\``

/** Names as code in Markdown, separated by commas. */
export const codes = (names: ReadonlyArray<string>): string => names.map(code).join(", ")

/** A flag's value, or else its variable's. Unlike `Flag.withFallbackConfig`, an error names the variable. */
export const orVariable =
  <A>(config: Config.Config<A>) =>
  (flag: Flag.Flag<A>): Flag.Flag<A> =>
    flag.pipe(
      Flag.optional,
      Flag.mapEffect(
        Option.match({
          onSome: (value) => Effect.succeed(value),
          onNone: () =>
            Effect.mapError(config, (error) => new CliError.ValidationError({ message: Process.wrongVariable(error) }))
        })
      )
    )

/** A flag whose value may come from an environment variable instead. */
export interface NodeFlag<A> extends Described<A> {
  readonly variable: string
}

const choice = <const Names extends ReadonlyArray<string>>(
  name: string,
  names: Names,
  config: Config.Config<Names[number]>,
  { meaning, usual, variable }: Pick<NodeFlag<unknown>, "meaning" | "usual" | "variable">
): NodeFlag<Names[number]> => ({
  flag: `--${name}`,
  meaning,
  takes: codes(names),
  usual: code(usual),
  variable,
  parser: last(Flag.Literals(name, names)).pipe(
    orVariable(config),
    Flag.withDescription(`${meaning} (${variable}; ${usual})`)
  )
})

/** The flag that sets a setting; undefined if neither it nor its variable is given. */
const setting = ({ meaning, range, values, variable }: Settings.Description, name: Settings.Name) => {
  const flag = name.replaceAll("_", "-")
  const takes = Range.describe(range)
  const usual = Range.format(values.default)
  return {
    flag: `--${flag}`,
    meaning,
    takes,
    usual,
    variable,
    parser: number(flag, range).pipe(
      Flag.map((value): number | undefined => value),
      orVariable(Settings.config[name]),
      Flag.withDescription(`${meaning}. ${takes} (${variable}; ${usual})`)
    )
  }
}

/** Which profile a node has. */
export const profile = choice("profile", Settings.profileNames, Node.config.profile, {
  meaning: "The values of all settings that are not given",
  usual: "default",
  variable: Settings.profileVariable
})

/** The profile if a flag or its variable names one. Naming one, even `default`, turns publishing off. */
export const givenProfile = last(Flag.Literals("profile", Settings.profileNames)).pipe(
  Flag.map((name): Settings.Profile | undefined => name),
  orVariable(Config.withDefault(Config.Literals(Settings.profileNames, Settings.profileVariable), undefined)),
  Flag.withDescription(
    `Spreads values as this profile does under Maelstrom. Without it and without --fanout, the node publishes each value once to all (${Settings.profileVariable})`
  )
)

/** Each setting. */
export const settings = Record.map(Settings.descriptions, setting)

/** Whom a node sends to. */
export const peers = choice("peers", Node.peerChoices, Node.config.peers, {
  meaning: "Whom a node sends to: all nodes, or only the neighbours that the message topology names",
  usual: "all",
  variable: Node.peersVariable
})

/** The environment variable that says where a node keeps what it learns. */
export const dataVariable = "MAELSTROM_GOSSIP_DATA"

const data: NodeFlag<string | undefined> = {
  ...free(
    "--data DIR",
    "Keeps what the node learns in this folder, one folder a node; a node that starts again goes on from there",
    last(Flag.String("data")).pipe(
      Flag.withMetavar("dir"),
      Flag.map((folder): string | undefined => folder),
      orVariable(Config.withDefault(Config.String(dataVariable), undefined)),
      Flag.filterMap(
        (folder) => (folder === "" ? Option.none() : Option.some(folder)),
        () => "the name of a folder"
      )
    )
  ),
  variable: dataVariable
}

const durabilityVariable = "MAELSTROM_GOSSIP_DURABILITY"

const durability = choice(
  "durability",
  durabilities,
  Config.Literals(durabilities, durabilityVariable).pipe(Config.withDefault("disk")),
  {
    meaning:
      "What a value survives that was acknowledged with --data: disk, a power cut; process, the death of the process",
    usual: "disk",
    variable: durabilityVariable
  }
)

/** Whether and how a node keeps what it learns. Only a node that is a process has these flags. */
export const kept = { data, durability }

const maxMemoryMeaning =
  "How many MB of the heap the set and the map may take, each; beyond that, clients' writes are refused"

const maxMemoryMb: NodeFlag<number | undefined> = {
  flag: "--max-memory-mb",
  meaning: maxMemoryMeaning,
  takes: Range.describe(Settings.maxMemoryRange),
  usual: "a quarter of the heap",
  variable: Node.maxMemoryVariable,
  parser: number("max-memory-mb", Settings.maxMemoryRange).pipe(
    Flag.map((mb): number | undefined => mb),
    orVariable(Node.config.maxMemoryMb),
    Flag.withDescription(`${maxMemoryMeaning} (${Node.maxMemoryVariable}; a quarter of the heap)`)
  )
}

const refuseConfigure: NodeFlag<boolean> = {
  ...free(
    "--refuse-configure",
    "Answers the message configure with an error, so that no client changes the settings",
    last(Flag.Boolean("refuse-configure")).pipe(orVariable(Node.config.refuseConfigure))
  ),
  variable: Node.refuseConfigureVariable
}

/** What protects a node from its clients. Only a node that is a process has these flags. */
export const guards = { maxMemoryMb, refuseConfigure }

/** The options of a node: each is its flag's value, else its variable's, else its default. */
export const node = {
  profile: profile.parser,
  settings: Record.map(settings, ({ parser }) => parser),
  peers: peers.parser
}
