/**
 * The browser script that draws the charts of a run's page from its embedded data.
 *
 * It draws all charts when their section is opened, and again when the window's width or the colour scheme changes.
 */
import uPlot from "uplot"
import { evenTicks } from "../Axes.ts"
import type { Charts, Curves, Traffic } from "../PageData.ts"
import { axis, colour, dashed, drawMarkers, onChange, styleOf } from "./Theme.ts"
import * as Zoom from "./Zoom.ts"

const chartHeight = 300

const number = (value: number): string => value.toLocaleString("en-US", { maximumFractionDigits: 0 })
const percent = (share: number): string => `${(100 * share).toFixed(1)} %`
const milliseconds = (time: number): string => `${number(time)} ms`

/** A vertical axis from 0 to 100 %. */
const shareAxis = (label: string): uPlot.Axis => ({
  ...axis(label),
  size: 64,
  values: (_, splits) => splits.map((share) => `${Math.round(100 * share)} %`)
})

// Under faults some values take a hundred times longer than most. On a linear axis the curve would be a mere step.
const isLongTailed = (after: ReadonlyArray<number>, share: ReadonlyArray<number>): boolean => {
  const half = after[share.findIndex((reached) => reached >= 0.5)] ?? 0
  return half > 0 && (after.at(-1) ?? 0) > 20 * half
}

/** Builds a series' legend value: the value under the cursor, or a summary of the series while there is no cursor. */
const legend =
  (format: (value: number) => string, summarize: (values: uPlot.AlignedData[number]) => string): uPlot.Series.Value =>
  (chart, value, series, index) =>
    index === null || value === null ? summarize(chart.data[series] ?? []) : format(value)

/** Formats the final value of a curve. */
const reached = (values: uPlot.AlignedData[number]): string => percent(values.at(-1) ?? 0)

const share = (label: string, stroke: string, more: uPlot.Series = {}): uPlot.Series => ({
  label,
  stroke,
  width: 2,
  points: { show: false },
  ...(uPlot.paths.stepped === undefined ? {} : { paths: uPlot.paths.stepped({ align: 1 }) }),
  value: legend(percent, reached),
  ...more
})

/**
 * The ticks of a logarithmic axis, up to a day in ms. uPlot's own ticks continue below 0, and have no labels on a
 * narrow screen.
 */
const ticks = [
  0,
  ...Array.from({ length: 8 }, (_, power) =>
    [1, 2, 3, 4, 5, 6, 7, 8, 9].map((digit) => digit * 10 ** (power + 1))
  ).flat()
]

/** Whether a range of a logarithmic axis is so narrow that it may have none of the labelled {@link ticks}. */
const isNarrow = (min: number, max: number): boolean => max < Math.max(20, 5 * min)

/** A logarithmic axis. It labels the powers of ten, and some ticks between them when zoomed in. */
const logarithmic = (label: string): uPlot.Axis => ({
  ...axis(label),
  splits: (_, __, min, max) =>
    isNarrow(min, max) ? evenTicks(min, max) : ticks.filter((tick) => tick >= min && tick <= max),
  filter: ({ scales }, splits) => {
    const { max = 0, min = 0 } = scales["x"] ?? {}
    if (isNarrow(min, max)) return splits
    const labelled = max < 100 * min ? /^[125]/ : /^[01]/
    return splits.map((tick) => (labelled.test(String(tick)) ? tick : null))
  }
})

type Options = Omit<uPlot.Options, "width" | "height">
type Chart = readonly [options: Options, data: uPlot.AlignedData]

/** A chart of shares over the time since the first node had a value. */
const shares = (
  { after, mean }: Curves,
  label: string,
  series: ReadonlyArray<readonly [series: uPlot.Series, values: ReadonlyArray<number>]>,
  more: Partial<Options> = {}
): Chart => {
  const isLogarithmic = isLongTailed(after, mean)
  return [
    {
      scales: {
        // uPlot would extend the range to the next power of ten, and to −10 on the left. A constant range cannot zoom.
        x: { time: false, range: (_, min, max) => [min, max], ...(isLogarithmic ? { distr: 4, asinh: 10 } : {}) },
        y: { range: [0, 1.02] }
      },
      axes: [
        isLogarithmic ? logarithmic("ms after the first node (logarithmic)") : axis("ms after the first node"),
        shareAxis(label)
      ],
      series: [
        { label: "after", value: legend(milliseconds, (times) => milliseconds(times.at(-1) ?? 0)) },
        ...series.map(([options]) => options)
      ],
      ...more
    },
    [[...after], ...series.map(([, values]) => [...values])]
  ]
}

const coverage = (curves: Curves, isContradicted = false): Chart =>
  shares(
    curves,
    `nodes that ${isContradicted ? "received" : "know"} the value`,
    [
      [share("mean of all values", colour("--series-0")), curves.mean],
      [share("slowest 5 % of the values", colour("--series-0"), { width: 1, ...dashed(4, 4) }), curves.low],
      [share("quickest 5 %", colour("--series-0"), { width: 1, ...dashed(2, 4) }), curves.high]
    ],
    { bands: [{ series: [3, 2], fill: colour("--band") }] }
  )

const everywhere = (curves: Curves): Chart =>
  shares(curves, "values at every node", [
    [share("at every node", colour("--series-1"), { fill: colour("--fill") }), curves.everywhere]
  ])

const total = (counts: uPlot.AlignedData[number]): number => {
  let sum = 0
  for (const count of counts) sum += count ?? 0
  return sum
}

const lineHeight = 16

/** The kinds of fault in a run. Each has a lane above the chart of messages. */
const kindsOf = (faults: Charts["faults"]): ReadonlyArray<string> => [...new Set(faults.map(({ fault }) => fault))]

/** Shades the periods of faults, and draws each as a labelled bar in its lane. */
const shade =
  (faults: Charts["faults"]) =>
  ({ bbox, ctx, valToPos }: uPlot): void => {
    const kinds = kindsOf(faults)
    const px = devicePixelRatio
    // A single path, so that overlapping faults do not add up to a shade that hides the curves.
    const shaded = new Path2D()
    ctx.save()
    ctx.font = `${12 * px}px system-ui, sans-serif`
    // uPlot leaves the alignment of its last axis label in the context.
    ctx.textAlign = "left"
    ctx.textBaseline = "top"
    ctx.fillStyle = colour("--dropped")
    for (const { fault, from, to } of faults) {
      const [left, right] = [from, to].map((time) =>
        Math.min(Math.max(valToPos(time / 1000, "x", true), bbox.left), bbox.left + bbox.width)
      )
      if (left === undefined || right === undefined || left === right) continue
      const top = lineHeight * kinds.indexOf(fault) * px
      shaded.rect(left, top, right - left, (lineHeight - 2) * px)
      shaded.rect(left, bbox.top, right - left, bbox.height)
      // A label that does not fit is skipped; the table of faults has it.
      if (ctx.measureText(fault).width + 8 * px <= right - left) ctx.fillText(fault, left + 4 * px, top + px)
    }
    ctx.fillStyle = colour("--shade")
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- this fills a path, not an array
    ctx.fill(shaded)
    ctx.restore()
  }

const traffic = ({ dropped, from, types }: Traffic, faults: Charts["faults"]): Chart => {
  const series = (label: string, style: uPlot.Series): uPlot.Series => ({
    label,
    width: 1.5,
    points: { show: false },
    value: legend(number, (counts) => `${number(total(counts))} in all`),
    ...style
  })
  return [
    {
      scales: { x: { time: false }, y: { range: (_, __, most) => [0, Math.max(1, most) * 1.05] } },
      padding: [lineHeight * kindsOf(faults).length + 8, null, null, null],
      axes: [axis("s since the start"), { ...axis("messages"), size: 64 }],
      series: [
        {
          label: "from",
          value: legend(
            (time) => `${time.toFixed(1)} s`,
            () => "0 s on"
          )
        },
        ...types.map(({ type }, index) => series(type, styleOf(index))),
        series("dropped", { stroke: colour("--dropped"), ...dashed(4, 4) })
      ],
      hooks: { drawClear: [shade(faults)] }
    },
    [from.map((time) => time / 1000), ...types.map(({ counts }) => [...counts]), [...dropped]]
  ]
}

const charts: Charts = JSON.parse(document.getElementById("data")?.textContent ?? "")

/** The ids of the charts on each time axis, and the unit of that axis. */
const axes = {
  spread: { ids: ["coverage", "everywhere"], unitUs: 1000 },
  run: { ids: ["traffic"], unitUs: 1_000_000 }
}

const plots = new Map<string, uPlot>()
const ranges = new Map<Zoom.Axis, Zoom.Range>()

const applyZoom = (timeAxis: Zoom.Axis): void => {
  const { ids, unitUs } = axes[timeAxis]
  for (const plot of ids.flatMap((id) => plots.get(id) ?? [])) {
    const [times] = plot.data
    const [min = 0, max = 0] = ranges.get(timeAxis)?.map((time) => time / unitUs) ?? [times[0], times.at(-1)]
    plot.setScale("x", { min, max })
  }
}

const draw = (id: string, timeAxis: Zoom.Axis, [options, data]: Chart): void => {
  const container = document.getElementById(id)
  if (container === null) return
  plots.get(id)?.destroy()
  const timeAt = (x: number): number => plot.posToVal(x, "x") * axes[timeAxis].unitUs
  const publishDrag = ({ select: { left, width } }: uPlot): void => {
    if (width > 0) Zoom.publish(timeAxis, [timeAt(left), timeAt(left + width)])
  }
  const hooks = { ...options.hooks, init: [drawMarkers], setSelect: [publishDrag] }
  const height = chartHeight + Number(options.padding?.[0] ?? 0)
  const plot = new uPlot({ ...options, hooks, width: container.clientWidth, height }, data, container)
  plot.over.addEventListener("dblclick", () => Zoom.publish(timeAxis, undefined))
  plots.set(id, plot)
  applyZoom(timeAxis)
}

for (const timeAxis of ["spread", "run"] as const) {
  Zoom.subscribe(timeAxis, (range) => {
    ranges.set(timeAxis, range)
    applyZoom(timeAxis)
  })
}

const more = document.querySelector<HTMLDetailsElement>("#more")

/** Draws the charts, unless their section is closed: then they have no width. */
const drawAll = (): void => {
  if (more?.open !== true) return
  if (charts.curves !== undefined) {
    draw("coverage", "spread", coverage(charts.curves, charts.isCoverageContradicted))
    draw("everywhere", "spread", everywhere(charts.curves))
  }
  draw("traffic", "run", traffic(charts.traffic, charts.faults))
}

more?.addEventListener("toggle", drawAll)
onChange(drawAll)
