/**
 * Draws faults as labelled bars, stacked in lanes where they overlap.
 */
import type { FaultSpan } from "../recording/Recording.ts"
import { label, svg, widthOf } from "./Svg.ts"
import { seconds } from "../recording/Time.ts"

const height = 18

/** More lanes than this would leave no room for the diagram. All further faults share one extra lane. */
const maxLanes = 10

/** A finger cannot hit a bar of two pixels, so a tap counts up to this far beside the bar. */
const tapMarginPx = 12

/** The bar of a fault. Its label may be wider than the bar. */
interface Bar {
  readonly fault: FaultSpan
  readonly left: number
  readonly right: number
  /** The horizontal extent of its label. */
  readonly name: readonly [from: number, to: number]
}

/** Assigns each bar to the first lane in which it overlaps no other. `areaOf` gives the extent of a bar. */
const assignLanes = (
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

const describe = ({ from, label: text, to }: FaultSpan): string => `${text}, ${seconds(from)} to ${seconds(to)}`

/** Where a tap names a fault: on its bar, or on its label. */
interface Target {
  readonly fault: FaultSpan
  readonly top: number
  readonly left: number
  readonly right: number
}

/** Describes the faults at a point, or else the nearest fault of its lane; undefined if none is near. */
const describeAt = (targets: ReadonlyArray<Target>, x: number, y: number): string | undefined => {
  const distanceOf = ({ left, right }: Target): number => Math.max(0, left - x, x - right)
  const inLane = targets.filter(({ top }) => top <= y && y < top + height)
  const nearestPx = inLane.reduce((least, target) => Math.min(least, distanceOf(target)), tapMarginPx)
  const hits = inLane.filter((target) => distanceOf(target) === nearestPx)
  return hits.length === 0 ? undefined : hits.map(({ fault }) => describe(fault)).join(" · ")
}

/**
 * Draws the bars below `top`. `x` maps a time to a position, and `edge` is the diagram's right edge. The `notes` say
 * what found no room, for the diagram's caption.
 */
export const draw = (faults: ReadonlyArray<FaultSpan>, x: (time: number) => number, top: number, edge: number) => {
  const bars = faults.map((fault): Bar => {
    const left = x(fault.from)
    const width = widthOf(fault.label) + 8
    const from = Math.min(left, edge - width)
    return { fault, left, right: Math.max(left + 2, x(fault.to)), name: [from, from + width] }
  })
  // If the labels need too many lanes, lay out the bars alone and label those that have room.
  const named = assignLanes(bars, ({ left, name: [from, to], right }) => [Math.min(left, from), Math.max(right, to)])
  const areNamed = named.length <= maxLanes
  const lanes = areNamed ? named : assignLanes(bars, ({ left, right }) => [left, right])
  const drawn = lanes.flatMap((lane, laneIndex) =>
    lane.map(({ fault, left, name, right }, at) => {
      const y = top + height * Math.min(laneIndex, maxLanes)
      const hint = svg("title", {}, describe(fault))
      const isRoom = areNamed || (laneIndex < maxLanes && name[0] === left && name[1] <= (lane[at + 1]?.left ?? edge))
      const [nameLeft, nameRight] = isRoom ? name : [left, right]
      return {
        bar: svg("rect", { class: "fault", x: left, y, width: right - left, height: height - 2 }, hint),
        labels: isRoom ? [label(fault.label, nameLeft + 4, y + 12, "alert")] : [],
        target: { fault, top: y, left: Math.min(left, nameLeft), right: Math.max(right, nameRight) }
      }
    })
  )
  const unlabelledCount = drawn.filter(({ labels }) => labels.length === 0).length
  const notes = [
    ...(unlabelledCount === 0
      ? []
      : [
          `There is no room for the labels of ${unlabelledCount} of the ${faults.length} faults: ` +
            "click a fault to read its label."
        ]),
    ...(lanes.length > maxLanes + 1 ? [`${lanes.slice(maxLanes).flat().length} faults share the last lane.`] : [])
  ]
  const targets = drawn.map(({ target }) => target)
  return {
    elements: drawn.flatMap(({ bar, labels }) => [bar, ...labels]),
    height: height * Math.min(lanes.length, maxLanes + 1),
    notes,
    faultAt: (px: number, py: number): string | undefined => describeAt(targets, px, py)
  }
}

/** Outlines each fault on the rows of the affected nodes. A row is `size` high and centred on `y`. */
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
