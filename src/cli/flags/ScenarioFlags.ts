/**
 * The flags for the settings of a scenario, shared by every command that runs one.
 */
import * as Effect from "effect/Effect"
import type * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as Flag from "effect/cli/Flag"
import * as Models from "../../harness/checker/txn/Models.ts"
import { flagOf, msPerUnit } from "../../node/text/FlagNames.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Validation from "../../harness/drivers/Validation.ts"
import type * as Zones from "../../harness/history/Zones.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import * as Range from "../../node/text/Range.ts"
import { quote } from "../../node/text/Shell.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"

const { defaults, ranges } = Scenario

/** The range of a setting, in the unit of its flag. */
const rangeOfFlag = (name: keyof typeof ranges): Range.Range => {
  const { isInteger, maximum, minimum } = ranges[name]
  const unit = msPerUnit[name] ?? 1
  return { minimum: minimum / unit, maximum: maximum / unit, isInteger }
}

/** The flag for a numeric setting of a scenario. */
export const numeric = (
  name: keyof typeof ranges,
  description: string,
  defaultValue: number = defaults[name]
): Flags.Described<number> => {
  const unit = msPerUnit[name] ?? 1
  return Flags.numeric(flagOf(name), description, rangeOfFlag(name), defaultValue / unit, unit)
}

/** A numeric flag that parses to undefined if it is absent. `defaultText` tells the user what happens then. */
export const optionalNumeric = (
  name: string,
  description: string,
  range: Range.Range,
  defaultText: string
): Flags.Described<number | undefined> => ({
  flag: `--${flagOf(name)}`,
  description,
  accepts: Range.describe(range),
  defaultText,
  parser: Flags.number(flagOf(name), range).pipe(
    Flag.map((value) => value * (msPerUnit[name] ?? 1)),
    Flag.withDefault(undefined),
    Flag.withDescription(`${description}. ${Range.describe(range)} (${defaultText})`)
  )
})

/** The flag for a setting with a fixed set of values. */
export const choice = <const Names extends ReadonlyArray<string>>(
  name: string,
  names: Names,
  defaultValue: Names[number],
  description: string
): Flags.Described<Names[number]> => ({
  flag: `--${flagOf(name)}`,
  description,
  accepts: Flags.codes(names),
  defaultText: Flags.code(defaultValue),
  parser: Flags.last(Flag.Literals(flagOf(name), names)).pipe(
    Flag.withDefault(defaultValue),
    Flag.withDescription(`${description} (${defaultValue})`)
  )
})

const none = "none"
const splitFaults = (text: string) => (text === none ? [] : text.split(",").flatMap((fault) => fault.trim() || []))

const adviseCommas = (texts: ReadonlyArray<string>): string =>
  `give it once, with commas between the faults: --nemesis ${quote([...new Set(texts.flatMap(splitFaults))].join())}`

/** The error messages for a fault of `test` that is given to `simulate`, and the reverse. */
const counterparts = new Map([
  ["kill", "kill is a fault of test; here it is crash, or amnesia if the nodes are to lose their disks too"],
  ["crash", "crash is a fault of simulate; here it is kill, which sends SIGKILL and leaves the node's files"],
  ["amnesia", "amnesia is a fault of simulate; here it is kill, after which a node has only the files that it wrote"],
  ["restore", "restore is a fault of simulate; test does not control the files of a process"],
  ["join", "join is a fault of simulate --publish; in test, init fixes the members for good"],
  ["leave", "leave is a fault of simulate --publish; in test, init fixes the members for good"],
  ...["hang", "split", "disconnect", "flap", "low-payload", "stall", "failover", "slow", "die", "scale-down"].map(
    (kind) => [kind, `${kind} is a fault of simulate --publish; in test, there is no broker`] as const
  )
])

/** `--nemesis`, accepting these kinds of fault. */
export const nemesis = <const Kind extends string>(
  kinds: ReadonlyArray<Kind>
): Flags.Described<ReadonlyArray<Kind>> => {
  const decode = Schema.decodeUnknownEffect(Schema.Array(Schema.Literals(kinds)))
  const description = "Faults to inject at random, separated by commas"
  const isKind = Schema.is(Schema.Literals(kinds))
  const explain = (text: string): string =>
    counterparts.get(splitFaults(text).find((fault) => !isKind(fault)) ?? "") ??
    `must be ${none}, or some of ${kinds.join(", ")}, separated by commas`
  return {
    flag: "--nemesis FAULTS",
    description,
    accepts: Flags.codes([none, ...kinds]),
    defaultText: Flags.code(none),
    parser: Flags.singleText("nemesis", "faults", adviseCommas).pipe(
      Flag.mapEffect((text = none) =>
        Effect.mapError(decode(splitFaults(text)), () => Flags.invalid("nemesis", explain(text)))
      ),
      Flag.withDescription(`${description}: ${kinds.join(", ")} (${none})`)
    )
  }
}

/**
 * Evaluates a ratio such as `1/2`, and leaves other text alone. Maelstrom accepts ratios in some flags, because it
 * parses their values as Clojure.
 */
const evaluateRatio = (text: string): string =>
  text.replace(/^(\d+)\/(\d+)$/, (_, dividend, divisor) => String(Number(dividend) / Number(divisor)))

const nemesisInterval = (): Flags.Described<number> => {
  const name = "nemesis_interval"
  const described = numeric(name, "With --nemesis: the mean duration of a fault, and of the gap after it, in seconds")
  const decode = Schema.decodeEffect(Range.fromText(rangeOfFlag(name)))
  const parser = Flags.last(Flag.String(flagOf(name))).pipe(
    Flag.withMetavar("number"),
    Flag.mapEffect((text) =>
      Effect.mapError(decode(evaluateRatio(text)), ({ issue }) =>
        Flags.invalidValue(flagOf(name), text, Issue.format(issue))
      )
    ),
    Flag.map((seconds) => 1000 * seconds),
    Flag.withDefault(defaults[name]),
    Flag.withDescription(`${described.description}. ${described.accepts} (${described.defaultText})`)
  )
  return { ...described, parser }
}

const decodeFraction = Schema.decodeEffect(Range.fromText(ranges.availability))

/** `--availability`: the fraction of requests that must succeed. */
export const availability = (): Flags.Described<number> => {
  const description = "The fraction of requests that must succeed for the run to be valid; the word total means 1"
  const accepts = Range.describe(ranges.availability)
  return {
    flag: "--availability",
    description,
    accepts: `${accepts}, ${Flags.code("total")}`,
    defaultText: Range.format(defaults.availability),
    parser: Flags.last(Flag.String("availability")).pipe(
      Flag.withMetavar("ratio"),
      Flag.withDefault(String(defaults.availability)),
      Flag.mapEffect((text) =>
        text === "total" || text === ":total"
          ? Effect.succeed(1)
          : Effect.mapError(decodeFraction(evaluateRatio(text)), () =>
              Flags.invalid("availability", "must be total or a number from 0 to 1, such as 0.5 or 1/2")
            )
      ),
      Flag.withDescription(`${description}. ${accepts} or total (${Range.format(defaults.availability)})`)
    )
  }
}

const decodeModels = Schema.decodeUnknownEffect(Schema.NonEmptyArray(Schema.Literals(Models.names)))

/** Elle's other names for the same models, most of them Adya's. */
const modelAliases = new Map<string, Models.Name>([
  ["PL-1", "read-uncommitted"],
  ["PL-2", "read-committed"],
  ["PL-CS", "cursor-stability"],
  ["PL-2.99", "repeatable-read"],
  ["PL-SI", "snapshot-isolation"],
  ["PL-3", "serializable"],
  ["conflict-serializable", "serializable"],
  ["PL-SS", "strict-serializable"],
  ["strong-serializable", "strict-serializable"],
  ["strong-session-PL-1", "strong-session-read-uncommitted"],
  ["strong-session-PL-2", "strong-session-read-committed"],
  ["strong-PL-1", "strong-read-uncommitted"],
  ["strong-PL-2", "strong-read-committed"]
])

/** `--consistency-models`: a comma-separated list of model names. */
export const consistencyModels = Flags.last(Flag.String("consistency-models")).pipe(
  Flag.withMetavar("models"),
  Flag.mapEffect((text) =>
    Effect.mapError(decodeModels(text.split(",").map((name) => modelAliases.get(name.trim()) ?? name.trim())), () =>
      Flags.invalid("consistency-models", `must be some of ${Models.names.join(", ")}, separated by commas`)
    )
  )
)

/** The most runs that one command makes. */
export const maxRuns = 1_000_000

/** The flags that `simulate` and `test` share. */
export const shared = {
  rate: numeric("rate", "Client requests per second, in total; in the broadcast workload, half of them are reads"),
  latency: numeric("latency", "The mean latency between nodes in ms"),
  latency_dist: choice(
    "latency_dist",
    Scenario.latencyDistributions,
    defaults.latency_dist,
    "With --latency above 0: the distribution of latencies; uniform ranges from 0 to twice --latency. With uniform and exponential, latencies are rounded down to whole ms"
  ),
  zones: optionalNumeric(
    "zones",
    "The number of zones; node i is in zone i mod this number, and --latency applies within a zone",
    ranges.node_count,
    "no zones"
  ),
  zone_latency: optionalNumeric(
    "zone_latency",
    "With --zones: the mean latency between zones in ms",
    ranges.latency,
    "none"
  ),
  network: choice(
    "network",
    Scenario.networks,
    defaults.network,
    "The network model: maelstrom gives each node one inbox, with head-of-line blocking; in ideal, no message waits for another"
  ),
  nemesis_interval: nemesisInterval(),
  loss_rate: numeric("loss_rate", "With --nemesis loss: the fraction of messages that are dropped during the fault"),
  duplicate_rate: numeric(
    "duplicate_rate",
    "With --nemesis duplicate: the fraction of messages that are delivered twice during the fault"
  ),
  service_faults: Flags.toggle(
    "service-faults",
    "With --nemesis: applies network faults also to the services seq-kv, lin-kv, lww-kv and lin-tso; in a partition, each service is on the side of one randomly chosen node"
  ),
  availability: availability(),
  seed: numeric("seed", "The random seed"),
  runs: Flags.numeric("runs", "The number of runs, with consecutive seeds", Range.integer(1, maxRuns), 1),
  force: Flags.toggle("force", "Overwrites earlier runs in the output folder")
}

/** `--topology`. `condition` says when the nodes use it. */
export const topology = (condition: string): Flags.Described<Scenario.Topology> =>
  choice(
    "topology",
    Scenario.topologies,
    defaults.topology,
    `${condition}: the topology that is suggested to the nodes`
  )

/** The settings of a scenario for `--zones` and `--zone-latency`. Fails if only one of the two is given. */
export const zonesOf = ({
  zone_latency,
  zones
}: Readonly<Record<keyof Zones.Zones, number | undefined>>): Effect.Effect<Zones.Zones, Process.UsageError> => {
  const settings = { ...(zones !== undefined && { zones }), ...(zone_latency !== undefined && { zone_latency }) }
  return Validation.validateZones(settings).pipe(
    Effect.mapBoth({ onFailure: ({ message }) => Process.usage(message), onSuccess: () => settings })
  )
}

/** `--out`. `files` describes its contents for the help. */
export const out = (files: string): Flags.Described<Option.Option<string>> =>
  Flags.describe(
    "--out DIR",
    `Writes ${files} into this folder`,
    Flags.last(Flag.String("out")).pipe(Flag.withMetavar("directory"), Flag.optional)
  )

/** `--workload`, accepting these names. */
export const workload = <const Names extends ReadonlyArray<string>>(
  names: Names,
  defaultValue: Names[number]
): Flags.Described<Names[number]> => {
  const described = choice(
    "workload",
    names,
    defaultValue,
    "The Maelstrom workload, which determines the requests and the checker"
  )
  return { ...described, flag: "-w, --workload", parser: Flag.withAlias(described.parser, "w") }
}

/** Flag names with their values. */
export type FlagValues = ReadonlyArray<readonly [name: string, value: unknown]>

/** The settings that differ from their defaults, converted to the units of their flags. */
export const nonDefault = (
  given: Readonly<Record<string, unknown>>,
  defaultValue: Readonly<Record<string, unknown>>
): FlagValues =>
  Record.toEntries(given)
    .filter(([name, value]) => defaultValue[name] !== value)
    .map(([name, value]) => [name, Predicate.isNumber(value) ? value / (msPerUnit[name] ?? 1) : value])

/** Joins an array with commas, as it is written on a command line. */
const asWritten = (value: unknown): unknown => (Array.isArray(value) ? value.join() : value)

/** The given values that differ from the defaults of their flags. */
export const changed = Effect.fnUntraced(function* <Name extends string>(
  described: Readonly<Record<NoInfer<Name>, Flags.Described<unknown>>>,
  given: Readonly<Record<Name, unknown>>
) {
  const unset: Record<string, unknown> = {}
  for (const name of Record.keys(given)) {
    const [, value] = yield* Effect.orDie(described[name].parser.parse({ flags: {}, arguments: [] }))
    unset[name] = asWritten(value)
  }
  return nonDefault(Record.map(given, asWritten), unset)
})

/** Refuses flags for settings, because a JSON script has its own. `--workload` is allowed if it matches the script. */
export const refuseBesideScript = (flags: FlagValues, scripted: string): Effect.Effect<void, Process.UsageError> => {
  const [name] = flags.find(([flag, value]) => flag !== "workload" || value !== scripted) ?? []
  return name === undefined
    ? Effect.void
    : Process.usage(`--${flagOf(name)}: a JSON script has its own settings; edit them there`)
}

/** Formats a shell command with these flags. */
export const formatCommand = (command: string, flags: FlagValues): string =>
  flags.reduce(
    (text, [name, value]) => `${text} --${flagOf(name)}${value === true ? "" : ` ${quote(String(value))}`}`,
    command
  )
