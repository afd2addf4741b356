/**
 * The browser script of a comparison's page: it plots each figure against the varied value, with a bar for its range.
 */
import uPlot from "uplot"
import { format } from "../../Figure.ts"
import type { Plot, PlotData } from "../PlotData.ts"
import { axis, colour, onChange, seriesColours } from "./Theme.ts"

const { labels, name, plots, positions }: PlotData = JSON.parse(document.getElementById("data")?.textContent ?? "")

const isNumeric = labels.every((label, index) => Number(label) === positions[index])

const strokeOf = (line: number): string => colour(`--series-${line % seriesColours}`)

/** Draws the range of each point as a vertical bar with two ends. */
const drawRanges =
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
        if (point === null || point.min === point.max) continue
        const x = valToPos(positions[index] ?? 0, "x", true)
        const [low, high] = [valToPos(point.min, "y", true), valToPos(point.max, "y", true)]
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

const draw = (plot: Plot, container: HTMLElement): uPlot => {
  const { lines, unit } = plot
  const [first = 0, last = 0] = [positions[0], positions.at(-1)]
  const margin = (last - first || 1) / (2 * positions.length)
  const top = lines.flatMap(({ points }) => points).reduce((most, point) => Math.max(most, point?.max ?? 0), 0)
  const options: uPlot.Options = {
    width: container.clientWidth,
    height: 240,
    cursor: { drag: { x: false } },
    scales: { x: { time: false, range: [first - margin, last + margin] }, y: { range: [0, 1.05 * top || 1] } },
    axes: [
      { ...axis(name), splits: () => [...positions], values: fitLabels },
      { ...axis(""), labelSize: 0, size: 72, values: (_, splits) => splits.map((value) => format({ unit, value })) }
    ],
    series: [
      { label: name, value: (_, __, ___, index) => labels[index ?? -1] ?? "" },
      ...lines.map(({ label, points }, line): uPlot.Series => ({
        label,
        stroke: strokeOf(line),
        // A line between named variants would suggest a trend. But it helps to tell several series apart.
        width: isNumeric || lines.length > 1 ? 2 : 0,
        dash: line < seriesColours ? [] : [3 * Math.floor(line / seriesColours), 4],
        points: { show: true, size: 7, fill: strokeOf(line) },
        value: (_, __, ___, index) => points[index ?? -1]?.text ?? ""
      }))
    ],
    hooks: { draw: [drawRanges(plot)] }
  }
  const means = lines.map(({ points }) => points.map((point) => point?.mean ?? null))
  return new uPlot(options, [[...positions], ...means], container)
}

const containers = document.querySelectorAll<HTMLElement>(".plot")
let drawn: ReadonlyArray<uPlot> = []

const drawAll = (): void => {
  for (const chart of drawn) chart.destroy()
  drawn = plots.flatMap((plot, index) => (containers[index] === undefined ? [] : [draw(plot, containers[index])]))
}

drawAll()
onChange(drawAll)
