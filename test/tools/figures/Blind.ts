/**
 * Blind gossip: each node picks its own random peers. It pushes a new value for several rounds, and each message also
 * pulls what the sender lacks.
 *
 * Its figures are constants, measured on this simulator with a program that is not part of the package.
 */
import * as Markdown from "../tables/Markdown.ts"
import type { Sample } from "./Sample.ts"

/** Messages per request, median and maximum of the stable latency in ms. */
export type Costs = readonly [messages: number, median: number, slowest: number]

/** The run with meetings that a run of blind gossip is compared with. */
interface Beside {
  readonly run: string
  readonly settings: string
}

interface Run extends Beside {
  /** The fanout, the interval and the number of rounds. */
  readonly way: string
  readonly costs: Costs
}

const [often, rarely] = ["1 every 70 ms, 10 rounds", "1 every 310 ms, 6 rounds"]

/** The standard run under three configurations of blind gossip. */
export const standard: ReadonlyArray<Run> = [
  { run: "25 nodes", way: "2 at once, every 200 ms, 5 rounds", costs: [15.6, 345, 618], settings: "default" },
  { run: "25 nodes", way: often, costs: [7.3, 348, 555], settings: "fast" },
  { run: "25 nodes", way: rarely, costs: [1.8, 956, 1663], settings: "frugal" }
]

const others: ReadonlyArray<Run> = [
  { run: "100 nodes", way: often, costs: [27.5, 493, 678], settings: "fast" },
  { run: "100 nodes", way: rarely, costs: [7.3, 1288, 2010], settings: "frugal" },
  { run: "500 nodes", way: often, costs: [80.4, 661, 852], settings: "fast" },
  { run: "500 nodes", way: rarely, costs: [24.4, 1651, 2367], settings: "frugal" },
  { run: "exponential latency", way: often, costs: [7.5, 338, 648], settings: "the quicker ones" },
  { run: "exponential latency", way: rarely, costs: [1.8, 1010, 1826], settings: "the cheaper ones" }
]

const costs = ["msgs/op", "median ms", "max ms"]

/** The table of blind gossip compared with meetings. */
export const table = (samples: ReadonlyArray<Beside & { readonly sample: Sample }>): string =>
  Markdown.table(
    ["run", "blind gossip: peers", ...costs, "meetings: settings", ...costs],
    [...standard, ...others].map((blind) => {
      const beside = samples.find(({ run, settings }) => run === blind.run && settings === blind.settings)
      if (beside === undefined) throw new Error(`${blind.run}, ${blind.settings}: not measured`)
      const { median, messages, slowest } = beside.sample
      return [
        blind.run,
        blind.way,
        ...blind.costs.map(String),
        blind.settings,
        messages.mean.toFixed(2),
        median.mean.toFixed(),
        slowest.mean.toFixed()
      ]
    })
  )
