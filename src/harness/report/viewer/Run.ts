/**
 * The picture of the whole run: a dot for each value, the faults behind, and a bar for each node that lacked values.
 */
import { type Lack, lacks } from "../recording/Knowledge.ts"
import type { Recording } from "../recording/Recording.ts"
import { axis, marks, placeOf, timeAt } from "./Axis.ts"
import { type Choice, type Dot, dots, lengthOf } from "./Choice.ts"
import * as Faults from "./Faults.ts"
import { column, named } from "./Names.ts"
import { dot, label, lines, svg, widthOf } from "./Svg.ts"
import { duration, seconds } from "./Time.ts"

const margin = 12
const dotsTop = 14
const dotsHeight = 64
const row = 22
const maxRows = 12

/** The least time that the height stands for, in µs. A healthy run would look ill if its slowest value were always at the top. */
const leastHeight = 1_000_000

/** From how many values on a bar has each of its shades. */
const shades = [1, 2, 4, 8, 16]

const shadeOf = ({ count }: Lack): number => shades.findLastIndex((least) => count >= least)

/** The stretches of a bar, each of one shade. */
const shaded = (lacking: ReadonlyArray<Lack>) => {
  const found: Array<{ readonly from: number; to: number; readonly shade: number }> = []
  for (const lack of lacking) {
    const last = found.at(-1)
    const shade = shadeOf(lack)
    if (last?.shade === shade && last.to === lack.from) last.to = lack.to
    else found.push({ from: lack.from, to: lack.to, shade })
  }
  return found
}

/** The nodes that lacked anything, those that lacked most first. */
const lackingMost = (recording: Recording) =>
  lacks(recording)
    .map((all, node) => ({ node, all, sum: all.reduce((sum, { count, from, to }) => sum + count * (to - from), 0) }))
    .filter(({ sum }) => sum > 0)
    .toSorted((a, b) => b.sum - a.sum)

/** The picture, and what a pointer over it means. */
export interface RunPicture {
  readonly picture: SVGSVGElement
  /** How many nodes have a bar, and how many should have one if there were room. */
  readonly bars: number
  readonly lacking: number
  /** Whether something never came to its end. */
  readonly isAnyLate: boolean
  readonly show: (choice: Choice) => void
  /** Marks what lies between two places, from the left. */
  readonly mark: (from: number, to: number) => void
  /** The time at this place, from the left. */
  readonly timeAt: (x: number) => number
  /** The dot that is next to this place. */
  readonly dotAt: (x: number, y: number) => number | undefined
}

/** Draws the run. */
export const draw = (recording: Recording, width: number): RunPicture => {
  const { faults, names } = recording
  const end = lengthOf(recording)
  const left = column(recording, width)
  const right = width - margin
  const on = axis([{ from: 0, to: end, isFolded: false }], (right - left) / end, 0)
  const x = (time: number): number => left + placeOf(on, time)

  const all = dots(recording)
  const longest = all.reduce(
    (most, one) => (one === undefined || one.to === Infinity ? most : Math.max(most, one.to - one.from)),
    leastHeight
  )
  const isAnyLate = all.some((one) => one?.to === Infinity)
  const ground = dotsTop + dotsHeight
  // What never came to its end is above all others.
  const ceiling = isAnyLate ? dotsTop + 16 : dotsTop
  const height = ({ from, to }: Dot): number =>
    to === Infinity ? dotsTop : ground - ((ground - ceiling) * (to - from)) / longest
  const places = all.map((one) => one && { x: x(one.from), y: height(one), isLate: one.to === Infinity })
  const dotsOf = (isLate: boolean): SVGElement =>
    svg("path", {
      class: `dots ${isLate ? "late" : ""} ${all.length > 200 ? "many" : ""}`,
      d: places.map((one) => (one?.isLate === isLate ? dot(one.x, one.y) : "")).join("")
    })

  const bands = Faults.draw(faults, x, ground + 8, right)
  const lacking = lackingMost(recording)
  const bars = lacking.slice(0, maxRows).toSorted((a, b) => a.node - b.node)
  const barsTop = ground + 8 + bands.height + (bars.length > 0 ? 4 : 0)
  const middles = new Map(bars.map(({ node }, place) => [node, barsTop + row * place + 9]))
  const bottom = barsTop + row * bars.length
  const barOf = ({ all: spans, node }: (typeof bars)[number]) => {
    const middle = middles.get(node) ?? 0
    const bar = (of: string, from: number, to: number) =>
      svg("rect", { class: of, x: from, y: middle - 9, width: Math.max(1, to - from), height: row - 4 })
    const most = spans.reduce((one, { count }) => Math.max(one, count), 0)
    const text = `lacked up to ${most}`
    const until = x(spans.at(-1)?.to ?? 0)
    const isRoom = until + widthOf(text) + 10 < right
    return {
      shapes: [
        bar("bar", left, right),
        ...shaded(spans).map(({ from, shade, to }) => bar(`lack lack-${shade}`, x(from), x(to)))
      ],
      labels: [
        named(names[node] ?? "", left - 12, left - 8, middle + 4, "name"),
        isRoom ? label(text, until + 6, middle + 4, "on-bar") : label(text, until - 4, middle + 4, "name on-bar")
      ]
    }
  }
  const rows = bars.map(barOf)

  const ticks = marks(on, 64)
  const frame = svg("rect", { class: "frame", y: bottom, height: 3 })
  const moment = svg("line", { class: "moment", y1: 4, y2: bottom })
  const chosen = svg("circle", { class: "chosen", r: 5.5 })
  const picture = svg(
    "svg",
    { width, height: bottom + 20, viewBox: `0 0 ${width} ${bottom + 20}` },
    // One shape, which is not darker where faults overlap.
    svg("path", {
      class: "fault",
      d: faults
        .map(({ from, to }) => `M${x(from)} 4H${Math.max(x(from) + 1, x(to))}V${ground + 4}H${x(from)}Z`)
        .join("")
    }),
    label(isAnyLate ? "never" : duration(longest), left - 8, dotsTop + 4, isAnyLate ? "name struck" : "name faint"),
    ...(isAnyLate ? [label(duration(longest), left - 8, ceiling + 6, "name faint")] : []),
    label("0 s", left - 8, ground + 4, "name faint"),
    lines("grid", [[left, ground, right, ground]]),
    ...bands.elements,
    ...rows.flatMap(({ shapes }) => shapes),
    ...Faults.boxes(faults, x, (node) => middles.get(node), row - 4),
    lines(
      "grid",
      ticks.map(({ place }) => [left + place, bottom, left + place, bottom + 4])
    ),
    ...ticks.map(({ place, step, time }) => {
      const text = seconds(time, step)
      return label(text, Math.min(left + place, width - widthOf(text) / 2), bottom + 16, "tick")
    }),
    frame,
    moment,
    ...rows.flatMap(({ labels }) => labels),
    dotsOf(false),
    dotsOf(true),
    chosen
  )
  const mark = (one: number, other: number): void => {
    frame.setAttribute("x", String(Math.min(one, other)))
    frame.setAttribute("width", String(Math.abs(other - one)))
  }
  return {
    picture,
    mark,
    bars: bars.length,
    lacking: lacking.length,
    isAnyLate,
    show: ({ dot: place, moment: now, scene }) => {
      const at = places[place]
      chosen.setAttribute("cx", String(at?.x ?? -99))
      chosen.setAttribute("cy", String(at?.y ?? -99))
      chosen.classList.toggle("late", at?.isLate === true)
      const [from, to] = scene.span
      mark(x(from) - 3, x(to) + 3)
      moment.style.transform = `translateX(${x(now)}px)`
    },
    timeAt: (place) => timeAt(on, place - left),
    dotAt: (px, py) => {
      const away = (one: (typeof places)[number]): number =>
        one === undefined ? Infinity : Math.hypot(one.x - px, one.y - Math.min(py, ground))
      const nearest = places.reduce((best, one, place) => (away(one) < away(places[best]) ? place : best), 0)
      return places[nearest] === undefined ? undefined : nearest
    }
  }
}
