/**
 * The browser script of a comparison's page. It plots the infection curves, and each figure against the varied value,
 * with a bar for its interval.
 */
import uPlot from "uplot"
import { number } from "../../../../node/text/Words.ts"
import { format, type Unit } from "../../Figure.ts"
import type { Plot, PlotData } from "../PlotData.ts"
import { axis, colour, onChange, seriesColours } from "./Theme.ts"

const { curves, labels, name, plots, positions }: PlotData = JSON.parse(
  document.getElementById("data")?.textContent ?? ""
)

const isNumeric = labels.every((label, index) => Number(label) === positions[index])

const strokeOf = (line: number): string => colour(`--series-${line % seriesColours}`)

/** When the colours run out, dashes tell the lines apart. */
const styleOf = (line: number): uPlot.Series => ({
  stroke: strokeOf(line),
  dash: line < seriesColours ? [] : [3 * Math.floor(line / seriesColours), 4]
})

const legend: uPlot.Legend = { markers: { dash: (_, series) => (series > seriesColours ? "dotted" : "solid") } }

/** Draws the interval of each point as a vertical bar with two ends. */
const drawBars =
  ({ lines }: Plot) =>
  ({ ctx, series, valToPos }: uPlot): void => {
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
        const [low, high] = [valToPos(point.low, "y", true), valToPos(point.high, "y", true)]
        bars.addPath(new Path2D(`M${x} ${low}V${high}m${-4 * px} 0h${8 * px}M${x - 4 * px} ${low}h${8 * px}`))
      }
      ctx.strokeStyle = strokeOf(line)
      ctx.stroke(bars)
    }
    ctx.restore()
  }

const charWidth = 8

/** The labels of the horizontal axis. A label keeps its end, where paths differ, and is left out if it has no room. */
const fitLabels = ({ bbox, valToPos }: uPlot): Array<string | null> => {
  const maxChars = Math.max(6, Math.floor(bbox.width / devicePixelRatio / positions.length / charWidth))
  let freeFrom = -Infinity
  return labels.map((label, index) => {
    const text = label.length > maxChars ? `…${label.slice(1 - maxChars)}` : label
    const [x, halfWidth] = [valToPos(positions[index] ?? 0, "x"), (text.length * charWidth) / 2]
    if (x - halfWidth < freeFrom) return null
    freeFrom = x + halfWidth + charWidth / 2
    return text
  })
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
  const [first = 0, last = 0] = [positions[0], positions.at(-1)]
  const margin = (last - first || 1) / (2 * positions.length)
  const options: uPlot.Options = {
    width: container.clientWidth,
    height: 240,
    legend,
    cursor: { drag: { x: false } },
    scales: { x: { time: false, range: [first - margin, last + margin] }, y: { range: rangeOf(plot) } },
    axes: [{ ...axis(name), splits: () => [...positions], values: fitLabels }, valueAxis(unit)],
    series: [
      { label: name, value: (_, __, ___, index) => labels[index ?? -1] ?? "" },
      ...lines.map(({ label, points }, line): uPlot.Series => ({
        label,
        ...styleOf(line),
        // A line between named variants would suggest a trend. But it helps to tell several series apart.
        width: isNumeric || lines.length > 1 ? 2 : 0,
        points: { show: true, size: 7, fill: strokeOf(line) },
        value: (_, __, ___, index) => points[index ?? -1]?.text ?? ""
      }))
    ],
    hooks: { draw: [drawBars(plot)] }
  }
  const means = lines.map(({ points }) => points.map((point) => point?.mean ?? null))
  return new uPlot(options, [[...positions], ...means], container)
}

const formatCursor =
  (unit: Unit) =>
  (_: uPlot, value: number | null): string =>
    value === null ? "" : format({ unit, value })

const drawCurves = (container: HTMLElement): uPlot => {
  const options: uPlot.Options = {
    width: container.clientWidth,
    height: 320,
    legend,
    scales: { x: { time: false }, y: { range: (_, __, top) => [0, Math.min(1, 1.05 * top) || 1] } },
    axes: [{ ...axis("time since the first node"), space: 90, values: tickLabels("ms") }, valueAxis("share")],
    series: [
      { label: "after", value: formatCursor("ms") },
      ...curves.map(({ label }, line) => ({ label, ...styleOf(line), width: 2, value: formatCursor("share") }))
    ]
  }
  const times = curves.slice(0, 1).flatMap(({ shares, stepMs }) => shares.map((_, step) => step * stepMs))
  return new uPlot(options, [times, ...curves.map(({ shares }) => [...shares])], container)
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
