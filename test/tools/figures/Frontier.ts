/**
 * The trade-off between messages and latency: meetings at many intervals and the profiles, compared with
 * published results.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import { type Changes, profiles } from "../../../src/node/gossip/Settings.ts"
import * as Markdown from "../tables/Markdown.ts"
import * as Picture from "./Picture.ts"
import * as Rows from "./Rows.ts"
import * as Sample from "./Sample.ts"

/** Messages per request, median and maximum stable latency in ms, a label, and the side on which to put it. */
type Known = readonly [messages: number, median: number, slowest: number, name: string, side?: "left" | "right"]

/** The same results as in `docs/gossip/MEASUREMENTS.md`, which credits their authors. */
const published: ReadonlyArray<Known> = [
  [1.92, 764, 1087, "star, batches", "left"],
  [3.39, 738, 993, "tree, batches"],
  [10.7, 560, 1000, "random, p = 0.5"],
  [21.5, 350, 560, "all to all"],
  [23.4, 181, 207, "star"]
]

const intervals = [150, 200, 250, 300, 360, 420, 480, 540, 600, 800, 1000, 1300, 1700, 2200, 3000]

const settings = (meeting_ms: number): Changes => ({ ...profiles.fast, meeting_ms })

const known = (figure: "median" | "slowest", list: ReadonlyArray<Known>): ReadonlyArray<Picture.Point> =>
  list.map(([x, median, slowest, name, side = "right"]) => ({
    x,
    y: figure === "median" ? median : slowest,
    name,
    side
  }))

type Chosen = ReadonlyArray<{ readonly profile: string; readonly sample: Sample.Sample }>

/** Plots the samples of several intervals and the profiles, together with the published results. */
export const picture = (folder: string, tried: ReadonlyArray<Sample.Sample>, chosen: Chosen) =>
  Effect.forEach(["median", "slowest"] as const, (figure) => {
    const point = (sample: Sample.Sample, name = "") => ({ x: sample.messages.mean, y: sample[figure].mean, name })
    return Picture.write(`${folder}/frontier-${figure}.svg`, {
      title: `Messages per request against stable latency (${figure === "median" ? "median" : "maximum"})`,
      x: { name: "messages between nodes per request", log: true },
      y: { name: "ms", min: 0 },
      series: [
        { name: "published", as: "dots", points: known(figure, published) },
        { name: "meetings", as: "line", points: tried.map((sample) => point(sample)) },
        { name: "profiles", as: "dots", points: chosen.map(({ profile, sample }) => point(sample, profile)) }
      ]
    })
  })

/** Measures all intervals with a few seeds. Writes two charts and returns the table. */
export const draw = Effect.fnUntraced(function* (folder: string, chosen: Chosen) {
  const tried = yield* Effect.forEach(
    intervals,
    Effect.fnUntraced(function* (interval) {
      yield* Console.error(`meetings every ${interval} ms`)
      return { interval, sample: yield* Sample.take({ settings: settings(interval), seeds: 5 }) }
    })
  )
  yield* picture(
    folder,
    tried.map(({ sample }) => sample),
    chosen
  )
  return Markdown.table(
    ["T", ...Rows.costs, "bytes/op", Rows.verdict],
    tried.map(({ interval, sample }) => [
      String(interval),
      ...Rows.costsOf(sample),
      Rows.figure(sample.bytes),
      Rows.verdictOf(sample)
    ])
  )
})
