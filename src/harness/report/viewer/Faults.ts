/**
 * Faults in a picture: bars with their names, one below the other where they overlap.
 */
import type { FaultSpan } from "../recording/Recording.ts"
import { label, svg, widthOf } from "./Svg.ts"
import { seconds } from "./Time.ts"

const height = 18

/** More lanes than this would leave no room for the picture. */
const maxLanes = 5

/** A fault in a picture. Its name may be longer than its bar. */
interface Bar {
  readonly fault: FaultSpan
  readonly left: number
  readonly right: number
  /** Where its name begins and ends. */
  readonly name: readonly [from: number, to: number]
}

/** Puts bars into lanes, one below the other where they overlap. `areaOf` is what a bar takes up. */
const lanesOf = (
  bars: ReadonlyArray<Bar>,
  areaOf: (bar: Bar) => readonly [from: number, to: number]
): ReadonlyArray<ReadonlyArray<Bar>> => {
  const found: Array<{ readonly bars: Array<Bar>; until: number }> = []
  for (const bar of bars) {
    const [from, until] = areaOf(bar)
    const free = found.find((lane) => lane.until <= from)
    if (free === undefined) found.push({ bars: [bar], until })
    else {
      free.bars.push(bar)
      free.until = until
    }
  }
  return found.map((lane) => lane.bars)
}

/** Draws bars below `top`. `x` is where a time is, and `edge` the right one of the picture. */
export const draw = (faults: ReadonlyArray<FaultSpan>, x: (time: number) => number, top: number, edge: number) => {
  const bars = faults.map((fault): Bar => {
    const left = x(fault.from)
    const width = widthOf(fault.label) + 8
    const from = Math.min(left, edge - width)
    return { fault, left, right: Math.max(left + 2, x(fault.to)), name: [from, from + width] }
  })
  // If there is no room for all names, the bars come first.
  const named = lanesOf(bars, ({ left, name: [from, to], right }) => [Math.min(left, from), Math.max(right, to)])
  const areNamed = named.length <= maxLanes
  const lanes = areNamed ? named : lanesOf(bars, ({ left, right }) => [left, right]).slice(0, maxLanes)
  const elements = lanes.flatMap((lane, place) =>
    lane.flatMap(({ fault: { from, label: text, to }, left, name, right }, at) => {
      const y = top + height * place
      const hint = svg("title", {}, `${text}, ${seconds(from)} to ${seconds(to)}`)
      const isRoom = areNamed || (name[0] === left && name[1] <= (lane[at + 1]?.left ?? edge))
      return [
        svg("rect", { class: "fault", x: left, y, width: right - left, height: height - 2 }, hint),
        ...(isRoom ? [label(text, name[0] + 4, y + 12, "struck")] : [])
      ]
    })
  )
  return { elements, height: height * lanes.length }
}

/** Marks the nodes that were struck, each on its line, which is `size` high around `y`. */
export const boxes = (
  faults: ReadonlyArray<FaultSpan>,
  x: (time: number) => number,
  y: (node: number) => number | undefined,
  size: number
): ReadonlyArray<SVGElement> =>
  faults.flatMap(({ from, nodes, to }) =>
    nodes.flatMap((node) => {
      const at = y(node)
      const width = Math.max(2, x(to) - x(from))
      return at === undefined ? [] : [svg("rect", { class: "box", x: x(from), y: at - size / 2, width, height: size })]
    })
  )
