/**
 * Flags whose values are those of a scenario, for every command that runs one.
 */
import * as Effect from "effect/Effect"
import type * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as Flag from "effect/cli/Flag"
import * as Models from "../../harness/checker/txn/Models.ts"
import { flagOf, msPerUnit } from "../../harness/playground/Flags.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Range from "../../text/Range.ts"
import { quote } from "../../text/Shell.ts"
import * as Flags from "../Flags.ts"

const { defaults, ranges } = Scenario

/** The flag of a number in a scenario. */
export const numeric = (
  name: keyof typeof ranges,
  meaning: string,
  usual: number = defaults[name]
): Flags.Described<number> => {
  const { isInteger, maximum, minimum } = ranges[name]
  const unit = msPerUnit[name] ?? 1
  return Flags.counted(
    flagOf(name),
    meaning,
    { minimum: minimum / unit, maximum: maximum / unit, isInteger },
    usual / unit,
    unit
  )
}

/** The flag of a choice in a scenario. */
export const choice = <const Names extends ReadonlyArray<string>>(
  name: string,
  names: Names,
  usual: Names[number],
  meaning: string
): Flags.Described<Names[number]> => ({
  flag: `--${flagOf(name)}`,
  meaning,
  takes: Flags.codes(names),
  usual: Flags.code(usual),
  parser: Flags.last(Flag.Literals(flagOf(name), names)).pipe(
    Flag.withDefault(usual),
    Flag.withDescription(`${meaning} (${usual})`)
  )
})

const none = "none"
const splitFaults = (text: string) => (text === none ? [] : text.split(",").flatMap((fault) => fault.trim() || []))

/** The flag that names some of these kinds of faults. */
export const nemesis = <const Kind extends string>(
  kinds: ReadonlyArray<Kind>
): Flags.Described<ReadonlyArray<Kind>> => {
  const decode = Schema.decodeUnknownEffect(Schema.Array(Schema.Literals(kinds)))
  const meaning = "Faults to switch on and off, separated by commas"
  return {
    flag: "--nemesis FAULTS",
    meaning,
    takes: Flags.codes([none, ...kinds]),
    usual: Flags.code(none),
    parser: Flags.last(Flag.String("nemesis")).pipe(
      Flag.withMetavar("faults"),
      Flag.withDefault(none),
      Flag.mapEffect((text) =>
        Effect.mapError(decode(splitFaults(text)), () =>
          Flags.invalid("nemesis", `must be ${none}, or some of ${kinds.join(", ")}, separated by commas`)
        )
      ),
      Flag.withDescription(`${meaning}: ${kinds.join(", ")} (${none})`)
    )
  }
}

const decodeShare = Schema.decodeEffect(Range.fromText(ranges.availability))

/** The flag that says how many requests must succeed. */
export const availability = (): Flags.Described<number> => {
  const meaning = "The share of requests that must succeed for the run to be valid; total is 1"
  const takes = Range.describe(ranges.availability)
  return {
    flag: "--availability",
    meaning,
    takes: `${takes}, ${Flags.code("total")}`,
    usual: Range.format(defaults.availability),
    parser: Flags.last(Flag.String("availability")).pipe(
      Flag.withMetavar("share"),
      Flag.withDefault(String(defaults.availability)),
      Flag.mapEffect((text) =>
        text === "total"
          ? Effect.succeed(1)
          : Effect.mapError(decodeShare(text), () =>
              Flags.invalid("availability", "must be total or a number from 0 to 1")
            )
      ),
      Flag.withDescription(`${meaning}. ${takes} or total (${Range.format(defaults.availability)})`)
    )
  }
}

const decodeModels = Schema.decodeUnknownEffect(Schema.NonEmptyArray(Schema.Literals(Models.names)))

/** Takes the names of consistency models. */
export const consistencyModels = Flags.last(Flag.String("consistency-models")).pipe(
  Flag.withMetavar("models"),
  Flag.mapEffect((text) =>
    Effect.mapError(decodeModels(text.split(",").map((name) => name.trim())), () =>
      Flags.invalid("consistency-models", `must be some of ${Models.names.join(", ")}, separated by commas`)
    )
  )
)

/** Flags that every command that runs a scenario has. */
export const shared = {
  rate: numeric("rate", "Client requests a second in all; with the workload broadcast, half of them are reads"),
  latency: numeric("latency", "The mean latency between nodes in ms"),
  latency_dist: choice(
    "latency_dist",
    Scenario.latencyDistributions,
    defaults.latency_dist,
    "How latencies are distributed; uniform is from 0 to twice the mean, and all but constant are whole ms"
  ),
  topology: choice("topology", Scenario.topologies, defaults.topology, "The neighbours that clients suggest"),
  nemesis_interval: numeric("nemesis_interval", "The mean time for which a fault is on, and then off, in seconds"),
  loss_rate: numeric("loss_rate", "The share of messages that the fault loss loses"),
  duplicate_rate: numeric("duplicate_rate", "The share of messages that the fault duplicate delivers twice"),
  availability: availability(),
  seed: numeric("seed", "The seed of all chance"),
  runs: Flags.counted("runs", "How many runs, each with the next seed", Range.integer(1, 1_000_000), 1),
  force: Flags.toggle("force", "Replaces the run, or the runs, that the folder holds already"),
  json: Flags.toggle(
    "json",
    "Prints one JSON object a run, and a last one with the mean, minimum and maximum of each figure"
  )
}

/** The flag that names a folder for these files. */
export const out = (files: string): Flags.Described<Option.Option<string>> =>
  Flags.free(
    "--out DIR",
    `Writes ${files} into this folder`,
    Flags.last(Flag.String("out")).pipe(Flag.withMetavar("directory"), Flag.optional)
  )

/** The flag that names a workload. */
export const workload = <const Names extends ReadonlyArray<string>>(
  names: Names,
  usual: Names[number]
): Flags.Described<Names[number]> => {
  const described = choice(
    "workload",
    names,
    usual,
    "Maelstrom's workload of this name: what clients ask for, and the rules by which the run is judged"
  )
  return { ...described, flag: "-w, --workload", parser: Flag.withAlias(described.parser, "w") }
}

/** The names of flags with their values. */
export type Words = ReadonlyArray<readonly [name: string, value: unknown]>

/** The values that are not the usual ones, each with its name, as flags take them. */
export const unusual = (given: Readonly<Record<string, unknown>>, usual: Readonly<Record<string, unknown>>): Words =>
  Record.toEntries(given)
    .filter(([name, value]) => usual[name] !== value)
    .map(([name, value]) => [name, Predicate.isNumber(value) ? value / (msPerUnit[name] ?? 1) : value])

/** A command with these flags. */
export const line = (command: string, flags: Words): string =>
  flags.reduce((text, [name, value]) => `${text} --${flagOf(name)} ${quote(String(value))}`, command)
