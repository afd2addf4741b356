/**
 * What all charts share: the page's colours and font, the styles of lines, and when to draw again.
 */
import type uPlot from "uplot"

/** The present value of one of the page's colours, such as `--text`. */
export const colour = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name)

const colourCount = 5

/** The colour of a chart's line with this index. */
export const strokeOf = (line: number): string => colour(`--series-${line % colourCount}`)

/** A line's pattern, from the lengths of a stroke, a gap, and so on. uPlot wants them in pixels of the device. */
export const dashed = (...lengthsPx: ReadonlyArray<number>): uPlot.Series => ({
  dash: lengthsPx.map((lengthPx) => lengthPx * devicePixelRatio)
})

/** When the colours run out, patterns tell the lines apart: dots, dashes, and then a dash with ever more dots. */
export const styleOf = (line: number): uPlot.Series => {
  const pattern = Math.floor(line / colourCount)
  const dot = [2, 3]
  const dashWithDots = [9, 3, ...Array.from({ length: pattern - 2 }, () => dot).flat()]
  return { stroke: strokeOf(line), ...dashed(...([[], dot][pattern] ?? dashWithDots)) }
}

/** Turns each marker of the legend into a piece of its line. uPlot's markers are boxes, which show no pattern. */
export const drawMarkers = (chart: uPlot): void => {
  for (const [index, { style }] of chart.root.querySelectorAll<HTMLElement>(".u-marker").entries()) {
    const { dash = [], stroke } = chart.series[index] ?? {}
    const paint = typeof stroke === "function" ? stroke(chart, index) : stroke
    // The horizontal axis has a row in the legend, but no line.
    if (typeof paint !== "string") continue
    let endPx = 0
    const stops = dash.map((length, at) => {
      endPx += length / devicePixelRatio
      return `${at % 2 === 0 ? paint : "transparent"} 0 ${endPx}px`
    })
    style.width = `${Math.max(24, endPx + 9)}px`
    style.height = "3px"
    style.border = "none"
    style.background = stops.length === 0 ? paint : `repeating-linear-gradient(to right, ${stops.join()})`
  }
}

const font = "13px system-ui, sans-serif"

/** An axis in the page's colours. */
export const axis = (label: string): uPlot.Axis => ({
  label,
  font,
  labelFont: font,
  stroke: colour("--text"),
  grid: { stroke: colour("--line"), width: 1 },
  ticks: { stroke: colour("--line"), width: 1 }
})

/** Calls `draw` whenever the window's width or the colour scheme changes. */
export const onChange = (draw: () => void): void => {
  let width = innerWidth
  addEventListener("resize", () => {
    // A phone changes its height whenever it hides the address bar.
    if (innerWidth !== width) draw()
    width = innerWidth
  })
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw)
}
