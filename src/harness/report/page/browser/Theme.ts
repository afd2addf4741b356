/**
 * What all charts share: the page's colours and font, and when to draw again.
 */
import type uPlot from "uplot"

/** The present value of one of the page's colours, such as `--text`. */
export const colour = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name)

/** How many colours there are for series. */
export const seriesColours = 5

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
