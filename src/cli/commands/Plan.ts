/**
 * `plan`: finds the settings that meet latency limits with the fewest messages, predicts their cost, and optionally
 * verifies them by simulation.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { isPassed } from "../../harness/checker/Judgement.ts"
import * as Columns from "../../node/text/Columns.ts"
import { mean } from "../../harness/checker/propagation/Spread.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import * as Plan from "../../harness/planning/Plan.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Range from "../../node/text/Range.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Simulation from "../../harness/drivers/simulation/Simulation.ts"
import * as Flags from "../flags/Flags.ts"
import * as Memory from "../runs/Memory.ts"
import * as Node from "../node/Node.ts"
import * as Process from "../Process.ts"
import * as Runs from "../runs/Runs.ts"
import { nodeDefaults } from "../runs/SimulatedSubject.ts"
import * as Simulate from "./Simulate.ts"

const { number } = Words

/** The number of seeds that `--check` simulates. */
const checkedSeeds = 3

const limitFlag = (name: string, description: string): Flags.Described<number> => {
  const range = Range.number(1, Settings.descriptions.meeting_ms.range.maximum)
  const accepts = Range.describe(range)
  const parser = Flags.number(name, range).pipe(Flag.withDescription(`${description}. ${accepts}`))
  return { flag: `--${name}`, description, accepts, defaultText: "", parser }
}

const { latency, latency_dist, rate, seed } = Simulate.described

/** The flags of the command. */
export const described = {
  node_count: Flags.numeric("node-count", "The number of nodes", { ...Scenario.ranges.node_count, minimum: 2 }, 25),
  rate,
  latency,
  latency_dist,
  time_limit: Flags.numeric(
    "time-limit",
    "The duration of the workload, in seconds",
    Range.number(1, 86_400),
    20,
    1000
  ),
  median: limitFlag(
    "median-ms",
    "The limit on the median stable latency (the time from a value's acknowledgement to the last read that misses it), in ms"
  ),
  maximum: limitFlag("max-ms", "The limit on the maximum stable latency, in ms"),
  down: Flags.numeric("down", "How many nodes may be down at once", Range.integer(0, 9999), 0),
  check: Flags.toggle(
    "check",
    `Simulates the plan with ${checkedSeeds} seeds, and prints the measured figures next to the predicted ones`
  ),
  seed
}

const flagsOf = (settings: Plan.Plan["settings"]): string =>
  Object.entries(settings)
    .map(([name, value]) => `--${flagOf(name)} ${value}`)
    .join(" ")

/** Messages per request, and stable latencies in ms. */
type Figures = Pick<Plan.Plan["forecast"], "messages" | "median" | "maximum">

/** Simulates the plan with several seeds, and returns the means. */
const measure = Effect.fnUntraced(function* (scenario: Scenario.Scenario, settings: Plan.Plan["settings"]) {
  const node: Node.Options = { profile: "default", settings, peers: "all" }
  const seeds = Array.from({ length: checkedSeeds }, (_, index) => scenario.seed + index)
  const verdicts = yield* Effect.forEach(seeds, (each) =>
    Effect.gen(function* () {
      const run = { ...scenario, seed: each }
      const { verdict } = yield* Simulation.simulate({ scenario: run, parts: Node.parts(node) })
      if (isPassed(verdict)) return verdict
      const command = Simulate.reproCommand(run, node, "broadcast", yield* nodeDefaults)
      const message = `a run is not valid and complete; this repeats it:\n  ${command}`
      yield* Console.error(message)
      return yield* new Runs.RunFailed({ message })
    })
  )
  const quantile = (name: "0.5" | "1") => mean(verdicts.map(({ set }) => set.stable_latencies?.[name] ?? 0))
  return {
    messages: mean(verdicts.map(({ net }) => net.servers.msgs_per_op)),
    median: quantile("0.5"),
    maximum: quantile("1")
  }
})

const row = (label: string, cells: ReadonlyArray<string>): string =>
  Columns.formatRow([Columns.left(22), Columns.right(12)], [label, ...cells])

/** A table of the limits beside the predicted and measured figures. */
const table = (limits: Plan.Limits, predicted: Figures, measured: Figures | undefined): ReadonlyArray<string> => {
  const columns = measured === undefined ? [predicted] : [predicted, measured]
  const cells = (decimals: number, name: keyof Figures) => columns.map((figures) => number(figures[name], decimals))
  return [
    row("", ["limit", "predicted", ...(measured === undefined ? [] : ["measured"])]),
    row("messages per request", ["", ...cells(2, "messages")]),
    row("stable, median ms", [number(limits.median), ...cells(0, "median")]),
    row("stable, at most ms", [number(limits.maximum), ...cells(0, "maximum")])
  ]
}

/** The heading, which depends on whether the forecast and the measurement meet the limits. */
const titleOf = (meetsLimits: boolean, isWithin: boolean): string => {
  if (meetsLimits) {
    return isWithin
      ? "the fewest messages within the limits:"
      : "the fewest messages within the limits by the forecast; a simulation exceeds them:"
  }
  return isWithin
    ? "the nearest to the limits by the forecast; a simulation is within them:"
    : "no settings meet the limits; the nearest are:"
}

/** Explains the plan: the timing of a meeting, the load on its hosts, and the delay if they are down. */
const explanation = (nodes: number, { forecast, settings }: Plan.Plan): ReadonlyArray<string> => {
  const { delayIfDown, guests, wait } = forecast
  const { hosts, meeting_ms } = settings
  const busy = Words.percent((hosts * wait) / nodes / meeting_ms)
  const each = hosts === 1 ? "its host waits" : `its ${hosts} hosts wait`
  return [
    ...Terminal.entry(
      "meeting     ",
      `every ${number(meeting_ms)} ms; ${each} ${number(wait)} ms for ${number(guests, 1)} nodes on average`
    ),
    ...Terminal.entry(
      "host        ",
      `receives ${number(guests, 1)} and sends ${number(nodes - 1)} messages per meeting; ` +
        `each node is a host in ${number(hosts)} of ${number(nodes)} meetings, ${busy} of the time`
    ),
    ...Terminal.entry(
      "host down   ",
      hosts === 1
        ? `the values of its meeting come ${number(delayIfDown)} ms later`
        : `no value comes later while one of the ${number(hosts)} hosts of a meeting is up; ` +
            `otherwise its values come ${number(delayIfDown)} ms later`
    )
  ]
}

/** The subcommand. */
export const plan = Command.make(
  "plan",
  Flags.parsers(described),
  Effect.fnUntraced(function* ({ check, down, maximum, median, ...given }) {
    if (down >= given.node_count) {
      return yield* Process.usage(`--down: must be less than the ${given.node_count} nodes`)
    }
    const limits = { median, maximum, down }
    const found = Plan.make(given, limits)
    const { forecast, meetsLimits, settings } = found
    const scenario = { ...Scenario.defaults, ...given }
    if (check) yield* Memory.ensureEnough(scenario, Settings.change(Settings.defaults, settings))
    const measured = check ? yield* measure(scenario, settings) : undefined
    const isWithin = measured === undefined ? meetsLimits : measured.median <= median && measured.maximum <= maximum
    yield* Console.log(
      [
        ...Terminal.paragraph(titleOf(meetsLimits, isWithin)),
        "",
        `  ${flagsOf(settings)}`,
        "",
        ...table(limits, forecast, measured),
        "",
        ...explanation(given.node_count, found)
      ].join("\n")
    )
    if (isWithin) return
    const asked = `a median of ${number(median)} ms and a maximum of ${number(maximum)} ms`
    const message = meetsLimits
      ? `${checkedSeeds} simulated runs exceed ${asked}, though the forecast meets them. Plan for lower limits to leave a margin`
      : `meetings cannot achieve ${asked}: a value waits for the next meeting, and then ${number(forecast.wait)} ms for the ` +
        "host. Raise the limits"
    yield* Console.error(Terminal.paragraph(message).join("\n"))
    return yield* new Runs.RunFailed({ message })
  })
).pipe(
  Command.withDescription(
    "Finds the settings that meet latency limits with the fewest messages, and predicts their cost. " +
      "Exit code 0 if the limits are met (as measured, with --check), 1 if not."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} plan --latency 100 --median-ms 400 --max-ms 600`,
      description: "25 nodes, 100 ms apart"
    }
  ])
)
