/**
 * `spread`: follows values through a large cluster, by forwarding alone.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Command from "effect/cli/Command"
import { defaultFanout, defaults, ranges, topologies } from "../../harness/epidemic/Options.ts"
import * as Validation from "../../harness/epidemic/Validation.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Range from "../../node/text/Range.ts"
import * as Flags from "../flags/Flags.ts"
import * as OutputFlags from "../flags/OutputFlags.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as Vary from "../flags/Vary.ts"
import * as Folder from "../output/Folder.ts"
import * as Process from "../Process.ts"
import * as Spreads from "../runs/Spreads.ts"

const { shared } = ScenarioFlags

const numeric = (name: keyof typeof ranges & keyof typeof defaults, description: string): Flags.Described<number> =>
  Flags.numeric(flagOf(name), description, ranges[name], defaults[name])

/** The flags, as the documentation shows them. */
export const described = {
  node_count: numeric("node_count", "The number of nodes"),
  values: numeric("values", "How many values are sent, one after another, each from a random live node"),
  fanout: ScenarioFlags.optionalNumeric(
    "fanout",
    "K, the number of peers to which a node forwards a new value. A fraction is a mean: with 2.3, K is 3 with a probability of 0.3, and else 2",
    ranges.fanout,
    `${defaultFanout}; on a graph, all neighbours`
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
  out: ScenarioFlags.out(`a page with the infection curves, and the CSV as ${Spreads.csvFile},`),
  force: shared.force,
  json: Flags.toggle("json", "Prints one JSON object per value, and then a summary object for each variant"),
  csv: Flags.toggle("csv", "Prints CSV with a row for each value, instead of the table")
}

const flags = Flags.parsers(described)

type ParsedFlags = Command.Command.Config.Infer<typeof flags>

/** Validates the flags of one variant. `--degree` may be meant for another variant. */
const plan = Effect.fnUntraced(function* (given: ParsedFlags) {
  const { dead, degree, fanout, latency, latency_dist, loss, node_count, seed, topology, values } = given
  const options = yield* Validation.resolve({
    dead,
    latency,
    latency_dist,
    loss,
    node_count,
    seed,
    topology,
    values,
    ...(yield* ScenarioFlags.zonesOf(given)),
    ...(fanout !== undefined && { fanout }),
    ...(degree !== undefined && topology === "random" && { degree })
  }).pipe(Effect.mapError(({ message }) => Process.usage(message.replace(/^\w+/, (name) => `--${flagOf(name)}`))))
  return { options, hasDegree: degree !== undefined }
})

const docs = Object.values(described)

const execute = Effect.fnUntraced(function* (given: ParsedFlags) {
  const { force, jobs, vary } = given
  const format = yield* OutputFlags.formatOf(given)
  const folder = Option.getOrUndefined(given.out)
  const { all, origin } = yield* Vary.plan(
    { command: "spread", config: flags, docs, given, vary, args: [], runs: 1, folder },
    plan
  )
  if (all.every(({ hasDegree, options }) => hasDegree && options.topology !== "random")) {
    return yield* Process.usage(`--degree: ${Validation.degreeNeedsRandom}`)
  }
  if (folder !== undefined) yield* Folder.prepare(folder, force, Spreads.csvFile)
  yield* Spreads.execute(all, { folder, format, jobs, origin })
})

/** The subcommand. */
export const spread = Command.make("spread", flags, (given) =>
  execute(given).pipe(
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`))
  )
).pipe(
  Command.withDescription(
    "Sends values through a cluster by forwarding alone, and measures how far they get. " +
      "It has no clients, meetings, repair or verdict, so the exit code is 0 even if a value dies out."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} spread --node-count 100000 --values 10 --vary fanout=1,1.5,2,3,5,14`,
      description: "The coverage for six values of K"
    },
    {
      command: `${Process.executablePath()} spread --fanout 3 --vary loss=0,0.3,0.6 --out run`,
      description: "The infection curves under loss, as a page in the folder run"
    }
  ])
)
