/**
 * `spread`: follows values through a large cluster, by forwarding or in rounds.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Struct from "effect/Struct"
import * as Command from "effect/cli/Command"
import * as Figures from "../../harness/epidemic/Figures.ts"
import * as Memory from "../../harness/epidemic/Memory.ts"
import { defaultFanout, defaults, modes, ranges, topologies } from "../../harness/epidemic/Options.ts"
import { maxActiveRounds } from "../../harness/epidemic/Resolved.ts"
import * as Validation from "../../harness/epidemic/Validation.ts"
import type { InvalidOptions } from "../../harness/world/ClusterError.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Range from "../../node/text/Range.ts"
import { list } from "../../node/text/Words.ts"
import * as Flags from "../flags/Flags.ts"
import * as OutputFlags from "../flags/OutputFlags.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as Vary from "../flags/Vary.ts"
import * as Folder from "../output/Folder.ts"
import * as RunFiles from "../output/RunFiles.ts"
import * as Process from "../Process.ts"
import * as Spreads from "../runs/Spreads.ts"

const { shared } = ScenarioFlags

const numeric = (name: keyof typeof ranges & keyof typeof defaults, description: string): Flags.Described<number> =>
  Flags.numeric(flagOf(name), description, ranges[name], defaults[name])

/** The flags, as the documentation shows them. */
export const described = {
  node_count: numeric("node_count", "The number of nodes"),
  values: numeric("values", "How many values are sent, one after another, each from a random live node"),
  mode: ScenarioFlags.choice(
    "mode",
    modes,
    defaults.mode,
    "With forward, a node forwards a new value once. The other modes run in rounds: active nodes push the value, nodes that lack it pull it, or both"
  ),
  fanout: ScenarioFlags.optionalNumeric(
    "fanout",
    "K, the number of peers that a node chooses for a new value, or in each round. A fraction is a mean: with 2.3, K is 3 with a probability of 0.3, and otherwise 2",
    ranges.fanout,
    `${defaultFanout}; with forward on a graph, all neighbours`
  ),
  round_ms: ScenarioFlags.optionalNumeric(
    "round_ms",
    "The length of a round in ms; not for forward",
    ranges.round_ms,
    String(defaults.round_ms)
  ),
  rounds: ScenarioFlags.optionalNumeric(
    "rounds",
    "For how many rounds a node is active; not for forward",
    ranges.rounds,
    `until the value ends, at most ${Range.format(maxActiveRounds)}`
  ),
  stop_after: ScenarioFlags.optionalNumeric(
    "stop_after",
    "With --mode push: a node stops after this many pushes in a row to peers that have the value",
    ranges.stop_after,
    "never"
  ),
  latency: numeric("latency", shared.latency.description),
  latency_dist: shared.latency_dist,
  zones: shared.zones,
  zone_latency: shared.zone_latency,
  loss: numeric("loss", "The share of the messages that are lost; they count as sent"),
  dead: numeric(
    "dead",
    "The share of the nodes that are dead, below 1; their number is rounded down. They are drawn anew for each value, and their peers still send to them"
  ),
  topology: ScenarioFlags.choice(
    "topology",
    topologies,
    defaults.topology,
    "The graph in which a node chooses its peers among its neighbours; random is drawn once from the seed"
  ),
  degree: ScenarioFlags.optionalNumeric(
    "degree",
    "With --topology random: the mean number of neighbours, which is even. Each node links to half as many others, and links are symmetric",
    ranges.degree,
    String(defaults.degree)
  ),
  seed: shared.seed,
  vary: Vary.described("a flag without its dashes"),
  jobs: Flags.numeric("jobs", "How many variants run in parallel, one per core", Range.integer(1, 256), 1),
  out: ScenarioFlags.out(
    `a page with the infection curves, their points as ${RunFiles.curveFile}, and the CSV as ${RunFiles.spreadFile},`
  ),
  force: shared.force,
  json: Flags.toggle("json", "Prints one JSON object per value, and then a summary object for each variant"),
  csv: Flags.toggle("csv", "Prints CSV with a row for each value, instead of the table"),
  show: Flags.describe(
    "--show KEY,KEY",
    `The figures of the table or the CSV, among ${Figures.definitions.map(({ key }) => key).join(", ")}`,
    OutputFlags.showFlag(Figures.parse)
  )
}

const flags = Flags.parsers(described)

type ParsedFlags = Command.Command.Config.Infer<typeof flags>

/** The message of an invalid option begins with its name, which becomes the name of its flag. */
const toUsageError = ({ message }: InvalidOptions): Process.UsageError =>
  Process.usage(message.replace(/^\w+/, (name) => `--${flagOf(name)}`))

/** Validates the flags of one variant. A flag that it does not use, such as `--degree`, may be for another variant. */
const plan = Effect.fnUntraced(function* (given: ParsedFlags) {
  const present = Validation.conditionals.filter(({ name }) => given[name] !== undefined)
  const used = present.filter(({ isUsed }) => isUsed(given))
  const options = yield* Validation.resolve({
    ...Struct.pick(given, [
      "dead",
      "latency",
      "latency_dist",
      "loss",
      "mode",
      "node_count",
      "seed",
      "topology",
      "values"
    ]),
    ...(yield* ScenarioFlags.zonesOf(given)),
    ...(given.fanout !== undefined && { fanout: given.fanout }),
    ...Object.fromEntries(used.map(({ name }) => [name, given[name]]))
  }).pipe(Effect.mapError(toUsageError))
  return { given, options, provided: {}, unused: present.filter((flag) => !used.includes(flag)) }
})

/** The heading has only what all variants share, so it cannot show a flag that some of them ignore. */
const warnOfIgnoredFlags = (all: ReadonlyArray<Effect.Success<ReturnType<typeof plan>>>): ReadonlyArray<string> =>
  Validation.conditionals.flatMap((flag) => {
    const using = all.filter(({ unused }) => !unused.includes(flag))
    if (using.length === all.length) return []
    const { dependsOn, name } = flag
    const values = Arr.dedupe(using.map(({ given }) => given[dependsOn]))
    return [`--${flagOf(name)} applies only to the variants whose ${dependsOn} is ${list(values, "or")}`]
  })

const docs = Object.values(described)

const execute = Effect.fnUntraced(function* (given: ParsedFlags) {
  const { force, jobs, show, vary } = given
  const format = yield* OutputFlags.formatOf(given)
  if (show !== undefined && format === "json") {
    return yield* Process.usage("--show: chooses the columns of the table or of --csv; --json always has all figures")
  }
  const folder = Option.getOrUndefined(given.out)
  const { all, origin } = yield* Vary.plan(
    { command: "spread", config: flags, docs, given, vary, args: [], runs: 1, folder },
    plan
  )
  const needless = Validation.conditionals.find((flag) => all.every(({ unused }) => unused.includes(flag)))
  if (needless !== undefined) return yield* toUsageError(Validation.refuse(needless.name, needless.reason))
  yield* Effect.mapError(Memory.check(all, { concurrentRunCount: jobs }), toUsageError)
  if (folder !== undefined) yield* Folder.prepare(folder, force, [RunFiles.spreadFile])
  yield* Spreads.execute(all, { folder, format, jobs, origin, show, warnings: warnOfIgnoredFlags(all) })
})

/** The subcommand. */
export const spread = Command.make("spread", flags, (given) =>
  execute(given).pipe(
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`))
  )
).pipe(
  Command.withDescription(
    "Sends values through a cluster by forwarding or in rounds, and measures how far they get. " +
      "It has no clients, meetings, repair or verdict, so the exit code is 0 even if a value dies out."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} spread --node-count 100000 --values 10 --vary fanout=1,1.5,2,3,5,14`,
      description: "The coverage for six values of K"
    },
    {
      command: `${Process.executablePath()} spread --node-count 100000 --values 10 --fanout 1 --vary mode=push,pull,push-pull`,
      description: "The rounds that push, pull and push-pull need"
    },
    {
      command: `${Process.executablePath()} spread --fanout 3 --vary loss=0,0.3,0.6 --out run`,
      description: "The infection curves under loss, as a page in the folder run"
    }
  ])
)
