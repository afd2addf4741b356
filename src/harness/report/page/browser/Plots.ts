/**
 * The browser script of a comparison's page. It plots the infection curves, and each figure against the varied value,
 * with a bar for its interval.
 */
import uPlot from "uplot"
import { number } from "../../../../node/text/Words.ts"
import { fineSharesOf, fineTimeMsOf } from "../../../checker/propagation/Curve.ts"
import { format, type Unit } from "../../Figure.ts"
import { evenTicks, minPositiveOf, shortenLabels, spansMagnitudes } from "../Axes.ts"
import type { Plot, PlotData } from "../PlotData.ts"
import { axis, drawMarkers, onChange, strokeOf, styleOf } from "./Theme.ts"

const { curves, labels, name, plots, positions, scale }: PlotData = JSON.parse(
  document.getElementById("data")?.textContent ?? ""
)

/** Draws the interval of each point as a vertical bar with two ends. */
const drawBars =
  ({ lines }: Plot) =>
  ({ ctx, scales, series, valToPos }: uPlot): void => {
    const px = devicePixelRatio
    ctx.save()
    ctx.lineWidth = px
    ctx.setLineDash([])
    for (const [line, { points }] of lines.entries()) {
      if (series[line + 1]?.show === false) continue
      const bars = new Path2D()
      for (const [index, point] of points.entries()) {
        if (point === null || point.low === point.high) continue
        const x = valToPos(positions[index] ?? 0, "x", true)
        // A logarithmic axis has no 0.
        const low = valToPos(Math.max(point.low, scales["y"]?.min ?? 0), "y", true)
        const high = valToPos(point.high, "y", true)
        bars.addPath(new Path2D(`M${x} ${low}V${high}m${-4 * px} 0h${8 * px}M${x - 4 * px} ${low}h${8 * px}`))
      }
      ctx.strokeStyle = strokeOf(line)
      ctx.stroke(bars)
    }
    ctx.restore()
  }

const charWidth = 8

/** Leaves out each label of the horizontal axis that would overlap the label before it. */
const dropOverlaps = (
  { valToPos }: uPlot,
  ticks: ReadonlyArray<number>,
  texts: ReadonlyArray<string>
): Array<string | null> => {
  let freeFrom = -Infinity
  return texts.map((text, index) => {
    const x = valToPos(ticks[index] ?? 0, "x")
    const halfWidth = (text.length * charWidth) / 2
    if (x - halfWidth < freeFrom) return null
    freeFrom = x + halfWidth + charWidth / 2
    return text
  })
}

/** The labels of the varied values. Only names are shortened, because a shortened number would be another. */
const fitLabels = (chart: uPlot): Array<string | null> => {
  const maxChars = Math.max(6, Math.floor(chart.bbox.width / devicePixelRatio / positions.length / charWidth))
  return dropOverlaps(chart, positions, scale === "named" ? shortenLabels(labels, maxChars) : labels)
}

const suffixes: Readonly<Record<Unit, string>> = { count: "", ratio: "", share: " %", ms: " ms", bytes: " B" }

/** Labels the ticks of an axis, with as many decimals as tell them apart. */
const tickLabels =
  (unit: Unit) =>
  (_: uPlot, ticks: ReadonlyArray<number>): Array<string> => {
    const values = ticks.map((tick) => (unit === "share" ? 100 * tick : tick))
    const isExact = (decimals: number): boolean =>
      values.every((value) => Math.abs(value - Number(value.toFixed(decimals))) < 1e-9)
    const decimals = [0, 1, 2, 3, 4, 5].find(isExact) ?? 6
    return values.map((value) => number(value, decimals) + suffixes[unit])
  }

/** A vertical axis that is as wide as its longest label. */
const valueAxis = (unit: Unit): uPlot.Axis => ({
  ...axis(""),
  labelSize: 0,
  values: tickLabels(unit),
  size: (_, texts: ReadonlyArray<string> | null) =>
    20 + charWidth * Math.max(0, ...(texts ?? []).map(({ length }) => length))
})

/**
 * The options of an axis whose scale has `distr: logarithmic`. Its ticks are 10, 100, …, or 10, 30, 100, …, or evenly
 * spaced if a zoom leaves too few of those.
 */
const logTicks = (label: string): uPlot.Axis => ({
  label: `${label} (logarithmic)`.trim(),
  labelSize: 20,
  filter: (_, ticks) => ticks,
  splits: ({ bbox }, axisIndex, min, max) => {
    const lengthPx = (axisIndex === 0 ? bbox.width : bbox.height) / devicePixelRatio
    const factors = lengthPx / Math.log10(max / min) > (axisIndex === 0 ? 160 : 50) ? [1, 3] : [1]
    const first = Math.floor(Math.log10(min))
    const powers = Array.from({ length: Math.ceil(Math.log10(max)) - first + 1 }, (__, index) => 10 ** (first + index))
    const ticks = powers.flatMap((power) => factors.map((factor) => factor * power))
    const visible = ticks.filter((tick) => tick >= min && tick <= max)
    return visible.length < 2 && axisIndex === 0 ? evenTicks(min, max) : visible
  }
})

/** uPlot's number for a logarithmic scale. */
const logarithmic = 3

/** The range of a logarithmic axis for these times. Undefined if a linear axis suits them, or must show a 0. */
const logRangeOf = ({ lines, unit }: Plot): [number, number] | undefined => {
  const points = lines.flatMap((line) => line.points).filter((point) => point !== null)
  const means = points.map(({ mean }) => mean)
  if (unit !== "ms" || !spansMagnitudes(means) || means.some((mean) => mean <= 0)) return undefined
  return [minPositiveOf(means) / 2, 1.2 * points.reduce((most, { high }) => Math.max(most, high), 0)]
}

/** The range of the data with a margin, so that 98.9 % and 99.7 % look different. A share stays within 0 and 1. */
const rangeOf = ({ lines, unit }: Plot): [number, number] => {
  const points = lines.flatMap((line) => line.points).filter((point) => point !== null)
  if (points.length === 0) return [0, 1]
  const low = points.reduce((least, point) => Math.min(least, point.low), Infinity)
  const high = points.reduce((most, point) => Math.max(most, point.high), -Infinity)
  const margin = (high - low || Math.abs(high) || 1) / 20
  return [low < 0 ? low - margin : Math.max(0, low - margin), Math.min(high + margin, unit === "share" ? 1 : Infinity)]
}

const drawPlot = (plot: Plot, container: HTMLElement): uPlot => {
  const { lines, unit } = plot
  const first = positions[0] ?? 0
  const last = positions.at(-1) ?? 0
  const logRange = logRangeOf(plot)
  const margin = (last - first || 1) / (2 * positions.length)
  const options: uPlot.Options = {
    width: container.clientWidth,
    height: 240,
    cursor: { drag: { x: false } },
    scales: {
      x: { time: false, range: [first - margin, last + margin] },
      y: logRange === undefined ? { range: rangeOf(plot) } : { distr: logarithmic, range: () => logRange }
    },
    axes: [
      {
        ...axis(scale === "logarithmic" ? `${name} (logarithmic)` : name),
        splits: () => [...positions],
        values: fitLabels
      },
      { ...valueAxis(unit), ...(logRange && logTicks("")) }
    ],
    series: [
      { label: name, value: (_, __, ___, index) => labels[index ?? -1] ?? "" },
      ...lines.map(({ label, points }, line): uPlot.Series => ({
        label,
        ...styleOf(line),
        // A line between named variants would suggest a trend. But it helps to tell several series apart.
        width: scale !== "named" || lines.length > 1 ? 2 : 0,
        points: { show: true, size: 7, fill: strokeOf(line) },
        value: (_, __, ___, index) => points[index ?? -1]?.text ?? ""
      }))
    ],
    hooks: { init: [drawMarkers], draw: [drawBars(plot)] }
  }
  const means = lines.map(({ points }) => points.map((point) => point?.mean ?? null))
  return new uPlot(options, [[...positions], ...means], container)
}

const formatCursor =
  (unit: Unit) =>
  (_: uPlot, value: number | null): string =>
    value === null ? "" : format({ unit, value })

/** The time of a curve's last point before it first rises, and at least 1 ms. */
const riseMsOf = (shares: ReadonlyArray<number>): number =>
  fineTimeMsOf(Math.max(1, shares.findIndex((share) => share !== shares[0]) - 1))

const drawCurves = (container: HTMLElement): uPlot => {
  // All lines of a chart share their times. Only at the fine points is the share of every curve known.
  const lines = curves.map(fineSharesOf)
  const isLog = spansMagnitudes(lines.map(({ length }) => fineTimeMsOf(length - 1)))
  const startMs = isLog ? minPositiveOf(lines.map(riseMsOf)) : 0
  const longest = lines.reduce((most, shares) => (shares.length > most.length ? shares : most), [])
  const points = [...longest.keys()].filter((index) => fineTimeMsOf(index) >= startMs)
  const title = "time since the first node"
  const options: uPlot.Options = {
    width: container.clientWidth,
    height: 320,
    scales: {
      x: { time: false, ...(isLog && { distr: logarithmic, range: (_, min, max) => [min, max] }) },
      y: { range: (_, __, top) => [0, Math.min(1, 1.05 * top) || 1] }
    },
    axes: [
      {
        ...axis(title),
        space: 90,
        values: (chart, ticks) => dropOverlaps(chart, ticks, tickLabels("ms")(chart, ticks)),
        ...(isLog && logTicks(title))
      },
      valueAxis("share")
    ],
    series: [
      { label: "after", value: formatCursor("ms") },
      ...curves.map(({ label }, line) => ({ label, ...styleOf(line), width: 2, value: formatCursor("share") }))
    ],
    hooks: { init: [drawMarkers] }
  }
  const data = lines.map((shares) => points.map((index) => shares[index] ?? shares.at(-1) ?? 0))
  return new uPlot(options, [points.map(fineTimeMsOf), ...data], container)
}

const containers = document.querySelectorAll<HTMLElement>(".plot")
let drawn: ReadonlyArray<uPlot> = []

const drawAll = (): void => {
  for (const chart of drawn) chart.destroy()
  drawn = [
    ...Array.from(document.querySelectorAll<HTMLElement>("#curves"), drawCurves),
    ...plots.flatMap((plot, index) => (containers[index] === undefined ? [] : [drawPlot(plot, containers[index])]))
  ]
}

drawAll()
onChange(drawAll)
