/**
 * The timeline of a run: a dot for each value, the faults behind them, and a lag bar for each node that lacked values.
 */
import { type Lag, lags } from "../recording/Knowledge.ts"
import type { Recording } from "../recording/Recording.ts"
import { axis, ticksOf, positionOf, timeAt } from "./Axis.ts"
import { type Dot, kindOf, tones } from "./Dots.ts"
import { type ViewState, lengthOf } from "./ViewState.ts"
import * as Faults from "./Faults.ts"
import * as Suspects from "./Suspects.ts"
import { labelColumnWidth, nameLabel } from "./Names.ts"
import { dot, label, lines, svg, widthOf } from "./Svg.ts"
import { duration, seconds } from "../recording/Time.ts"

const margin = 12
const dotsTop = 22
const dotsHeight = 64
const row = 22
const maxRows = 12

/** The lag, in values, at which each shade of a bar starts. */
const shades = [1, 2, 4, 8, 16]

const shadeOf = ({ count }: Lag): number => shades.findLastIndex((least) => count >= least)

/** Merges adjacent intervals of a lag bar that have the same shade. */
const shaded = (lacking: ReadonlyArray<Lag>) => {
  const found: Array<{ readonly from: number; to: number; readonly shade: number }> = []
  for (const lag of lacking) {
    const last = found.at(-1)
    const shade = shadeOf(lag)
    if (last?.shade === shade && last.to === lag.from) last.to = lag.to
    else found.push({ from: lag.from, to: lag.to, shade })
  }
  return found
}

/** A node's highest lag, the end of the episode of unbroken lag that has it, and the start of the next episode. */
const peakOf = (spans: ReadonlyArray<Lag>): Readonly<Record<"count" | "nextFrom" | "to", number>> => {
  const count = spans.reduce((most, span) => Math.max(most, span.count), 0)
  const rest = spans.slice(spans.findIndex((span) => span.count === count))
  const last = rest.findIndex(({ to }, index) => rest[index + 1]?.from !== to)
  return { count, to: rest[last]?.to ?? 0, nextFrom: rest[last + 1]?.from ?? Infinity }
}

/** The nodes that lagged: first those that lack a value in the end, and then by their total lag, largest first. */
const laggingNodes = (recording: Recording) => {
  const failed = new Set(recording.values.flatMap(({ missing }) => missing))
  return lags(recording)
    .map((all, node) => ({ node, all, sum: all.reduce((sum, { count, from, to }) => sum + count * (to - from), 0) }))
    .filter(({ sum }) => sum > 0)
    .toSorted((a, b) => Number(failed.has(b.node)) - Number(failed.has(a.node)) || b.sum - a.sum)
}

/** The timeline, with its update function and hit tests. */
export interface TimelineDiagram {
  readonly diagram: SVGSVGElement
  /** How many nodes have a lag bar, and how many lagged. At most `maxRows` nodes get a bar. */
  readonly bars: number
  readonly lacking: number
  /** Whether some value reached some nodes, but not all. */
  readonly isAnyRed: boolean
  /** Sentences on the faults that found no room. */
  readonly faultNotes: ReadonlyArray<string>
  readonly show: (state: ViewState) => void
  /** Highlights the range between two x coordinates. */
  readonly mark: (from: number, to: number) => void
  /** The time at an x coordinate. */
  readonly timeAt: (x: number) => number
  /** Describes the fault whose bar is at these coordinates; undefined if there is none. */
  readonly faultAt: (x: number, y: number) => string | undefined
  /** The dot nearest to these coordinates. */
  readonly dotAt: (x: number, y: number) => number | undefined
}

/** Draws the timeline. */
export const draw = (recording: Recording, width: number): TimelineDiagram => {
  const { defectAt, faults, finalReadsAt, names } = recording
  const end = lengthOf(recording)
  const left = labelColumnWidth(recording, width)
  const right = width - margin
  const on = axis([{ from: 0, to: end, isFolded: false }], (right - left) / end, 0)
  const x = (time: number): number => left + positionOf(on, time)

  const kind = kindOf(recording)
  const all = kind.dots(recording)
  const longest = all.reduce(
    (most, { from, to }) => (to === Infinity ? most : Math.max(most, to - from)),
    kind.minRangeUs
  )
  const isAnyLate = all.some(({ to }) => to === Infinity)
  const [topLabel, topClass] = isAnyLate ? kind.unfinished(recording) : [duration(longest), "faint"]
  const ground = dotsTop + dotsHeight
  // Dots that never finished sit above all others.
  const ceiling = isAnyLate ? dotsTop + 16 : dotsTop
  const height = ({ from, to }: Dot): number =>
    to === Infinity ? dotsTop : ground - ((ground - ceiling) * (to - from)) / longest
  const positions = all.map((one) => ({ x: x(one.from), y: height(one), tone: one.tone }))
  const dotsOf = (tone: Dot["tone"]): SVGElement => {
    // Dots on the same pixel are drawn once, which keeps the path of a long run short.
    const distinct = new Set(
      positions.map((one) => (one.tone === tone ? dot(Math.round(one.x), Math.round(one.y)) : ""))
    )
    return svg("path", { class: `dots ${tone} ${all.length > 200 ? "many" : ""}`, d: [...distinct].join("") })
  }

  const bands = Faults.draw(faults, x, ground + 8, right)
  const lacking = laggingNodes(recording)
  const bars = lacking.slice(0, maxRows).toSorted((a, b) => a.node - b.node)
  const barsTop = ground + 8 + bands.height + (bars.length > 0 ? 4 : 0)
  const middles = new Map(bars.map(({ node }, index) => [node, barsTop + row * index + 9]))
  const bottom = barsTop + row * bars.length
  const barOf = ({ all: spans, node }: (typeof bars)[number]) => {
    const middle = middles.get(node) ?? 0
    const bar = (className: string, from: number, to: number) =>
      svg("rect", { class: className, x: from, y: middle - 9, width: Math.max(1, to - from), height: row - 4 })
    const peak = peakOf(spans)
    const text = `lacked up to ${peak.count}`
    const until = x(peak.to)
    // The label follows the peak's episode if it fits before the next episode. Otherwise it ends with its episode.
    const isRoom = until + widthOf(text) + 10 < x(peak.nextFrom)
    const labelLeft = isRoom ? until + 6 : Math.max(left + 4, until - 4 - widthOf(text))
    return {
      shapes: [
        bar("bar", left, right),
        ...shaded(spans).map(({ from, shade, to }) => bar(`lag lag-${shade}`, x(from), x(to)))
      ],
      labels: [
        nameLabel(names[node] ?? "", left - 12, left - 8, middle + 4, "name"),
        label(text, labelLeft, middle + 4, "on-bar")
      ]
    }
  }
  const rows = bars.map(barOf)

  const markDefect = (position: number): ReadonlyArray<SVGElement> => {
    const text = "first defect"
    const labelRight = Math.max(position - 6, left + widthOf(text))
    return [
      lines("defect", [[position, dotsTop, position, ground]]),
      label(text, labelRight, dotsTop - 6, "name alert")
    ]
  }

  const ticks = ticksOf(on, 64)
  const frame = svg("rect", { class: "frame", y: bottom, height: 3 })
  const moment = svg("line", { class: "moment", y1: 4, y2: bottom })
  const selectedMark = svg("circle", { class: "selected", r: 5.5 })
  const diagram = svg(
    "svg",
    { width, height: bottom + 20, viewBox: `0 0 ${width} ${bottom + 20}` },
    // A single path, so that overlapping faults do not look darker.
    svg("path", {
      class: "fault",
      d: faults
        .map(({ from, to }) => `M${x(from)} 4H${Math.max(x(from) + 1, x(to))}V${ground + 4}H${x(from)}Z`)
        .join("")
    }),
    label(topLabel, left - 8, dotsTop + 4, `name ${topClass}`),
    ...(finalReadsAt === undefined
      ? []
      : [
          lines("grid", [[x(finalReadsAt), dotsTop, x(finalReadsAt), ground]]),
          label("last reads", x(finalReadsAt) - 6, dotsTop + 16, "name faint")
        ]),
    ...(defectAt === undefined ? [] : markDefect(x(defectAt))),
    ...(isAnyLate ? [label(duration(longest), left - 8, ceiling + 6, "name faint")] : []),
    label("0 s", left - 8, ground + 4, "name faint"),
    lines("grid", [[left, ground, right, ground]]),
    ...bands.elements,
    ...rows.flatMap(({ shapes }) => shapes),
    ...Faults.boxes(faults, x, (node) => middles.get(node), row - 4),
    lines(
      "grid",
      ticks.map(({ position }) => [left + position, bottom, left + position, bottom + 4])
    ),
    ...ticks.map(({ position, step, time }) => {
      const text = seconds(time, step)
      return label(text, Math.min(left + position, width - widthOf(text) / 2), bottom + 16, "tick")
    }),
    frame,
    moment,
    ...rows.flatMap(({ labels }) => labels),
    ...tones.map(dotsOf),
    ...Suspects.labels(recording, (operation) => positions[operation], width),
    selectedMark
  )
  const mark = (one: number, other: number): void => {
    frame.setAttribute("x", String(Math.min(one, other)))
    frame.setAttribute("width", String(Math.abs(other - one)))
  }
  return {
    diagram,
    mark,
    faultNotes: bands.notes,
    faultAt: bands.faultAt,
    bars: bars.length,
    lacking: lacking.length,
    isAnyRed: positions.some((one) => one.tone === "late"),
    show: ({ dot: selected, moment: now, scene }) => {
      const at = positions[selected]
      selectedMark.setAttribute("cx", String(at?.x ?? -99))
      selectedMark.setAttribute("cy", String(at?.y ?? -99))
      selectedMark.classList.toggle("late", at?.tone === "late" || at?.tone === "suspect")
      selectedMark.classList.toggle("failed", at?.tone === "failed")
      const [from, to] = scene.span
      mark(x(from) - 3, x(to) + 3)
      moment.style.transform = `translateX(${x(now)}px)`
    },
    timeAt: (position) => timeAt(on, position - left),
    dotAt: (px, py) => {
      const distance = (one: (typeof positions)[number] | undefined): number =>
        one === undefined ? Infinity : Math.hypot(one.x - px, one.y - Math.min(py, ground))
      const nearest = positions.reduce(
        (best, one, index) => (distance(one) < distance(positions[best]) ? index : best),
        0
      )
      return positions[nearest] === undefined ? undefined : nearest
    }
  }
}
