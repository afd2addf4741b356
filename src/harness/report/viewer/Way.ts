/**
 * The picture of the way of one value, or of all messages of a time: a line for each node, time from left to right.
 */
import { holdings } from "../recording/Knowledge.ts"
import type { Recording } from "../recording/Recording.ts"
import { type Axis, fitted, marks, placeOf } from "./Axis.ts"
import type { Choice } from "./Choice.ts"
import * as Faults from "./Faults.ts"
import { column, named } from "./Names.ts"
import { isDropped, type Shown } from "./Scene.ts"
import { label, type Line, lines, segment, svg, widthOf } from "./Svg.ts"
import { duration, ms, seconds } from "./Time.ts"

const foldWidth = 72

/** How many nodes have a line. Of a larger cluster, those that taught others come first, then the last to learn. */
export const maxRows = 100

/** The picture, and what a pointer over it means. */
export interface WayPicture {
  readonly picture: SVGSVGElement
  readonly show: (choice: Choice) => void
  /** The message that is next to this place, if one is near. */
  readonly messageAt: (x: number, y: number) => number | undefined
}

/** How far a place is from a line. */
const distance = ([x1, y1, x2, y2]: Line, x: number, y: number): number => {
  const square = (x2 - x1) ** 2 + (y2 - y1) ** 2
  const along = square === 0 ? 0 : Math.min(1, Math.max(0, ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / square))
  return Math.hypot(x1 + along * (x2 - x1) - x, y1 + along * (y2 - y1) - y)
}

/** The two strokes of an arrowhead. */
const head = ([x1, y1, x2, y2]: Line): string => {
  const angle = Math.atan2(y2 - y1, x2 - x1)
  const stroke = (by: number) => segment([x2, y2, x2 - 8 * Math.cos(angle + by), y2 - 8 * Math.sin(angle + by)])
  return stroke(0.4) + stroke(-0.4)
}

const cross = ([, , x, y]: Line): string =>
  segment([x - 3.5, y - 3.5, x + 3.5, y + 3.5]) + segment([x - 3.5, y + 3.5, x + 3.5, y - 3.5])

const rowsOf = ({ nodeCount }: Recording, messages: ReadonlyArray<Shown>): ReadonlyArray<number> => {
  const all = Array.from({ length: nodeCount }, (_, node) => node)
  if (nodeCount <= maxRows) return all
  const taught = messages.filter(({ role }) => role === "taught").toReversed()
  const first = new Set([...taught.map(({ from }) => from), ...taught.map(({ to }) => to), ...all])
  return [...first]
    .filter((node) => node < nodeCount)
    .slice(0, maxRows)
    .toSorted((a, b) => a - b)
}

/** When a node learned a value, or that it does not have it. */
interface Note {
  readonly text: string
  readonly isBad: boolean
}

const notesOn = (recording: Recording, value: number): ReadonlyArray<Note> => {
  const held = holdings(recording, value)
  const missing = new Set(recording.values[value]?.missing)
  return Array.from({ length: recording.nodeCount }, (_, node) => {
    const first = held.findIndex((one) => one.node === node)
    if (first === -1) return { text: "never", isBad: true }
    if (missing.has(node)) return { text: "lost it", isBad: true }
    return { text: first === 0 ? "broadcast" : `+${ms((held[first]?.from ?? 0) - (held[0]?.from ?? 0))}`, isBad: false }
  })
}

/** Folds, and the marks of time between them. */
const grid = (on: Axis, left: number, top: number, bottom: number): ReadonlyArray<SVGElement> => {
  const folds = on
    .filter(({ isFolded }) => isFolded)
    .map((fold) => {
      const time = duration(fold.to - fold.from)
      const text = [`${time} pass`, time].find((some) => widthOf(some) < fold.right - fold.left + 8) ?? ""
      return { ...fold, text, middle: left + (fold.left + fold.right) / 2, half: widthOf(text) / 2 }
    })
  const ticks = marks(on, 64)
    .map(({ place, step, time }) => ({ x: left + place, text: seconds(time, step) }))
    // The time that passes in a fold says more than the time beside it.
    .filter(({ text, x }) => folds.every(({ half, middle }) => Math.abs(middle - x) > half + widthOf(text) / 2 + 4))
  return [
    ...folds.flatMap((fold) => [
      svg("rect", { class: "fold", x: left + fold.left, y: top, width: fold.right - fold.left, height: bottom - top }),
      label(fold.text, fold.middle, bottom + 16, "tick")
    ]),
    lines(
      "grid",
      ticks.map(({ x }) => [x, top, x, bottom])
    ),
    ...ticks.map(({ text, x }) => label(text, x, bottom + 16, "tick"))
  ]
}

/** Draws what is chosen. */
export const draw = (recording: Recording, { dot, range, scene }: Choice, width: number): WayPicture => {
  const { messages, stretches } = scene
  const nodes = rowsOf(recording, messages)
  const row = Math.max(12, Math.min(36, 400 / nodes.length))
  const size = row < 14 ? "small" : ""

  const left = column(recording, width)
  const notes = range === undefined ? notesOn(recording, dot) : []
  const right = width - 12 - notes.reduce((most, { text }) => Math.max(most, widthOf(text)), 0)
  const on = fitted(stretches, right - left, foldWidth)
  const x = (time: number): number => left + placeOf(on, time)
  const [begin, last] = [on[0]?.from ?? 0, on.at(-1)?.to ?? 0]

  const during = recording.faults.filter(({ from, to }) => to > begin && from < last)
  const faults = Faults.draw(during, x, 2, right)
  const top = 4 + faults.height
  const bottom = top + row * nodes.length
  const places = new Map(nodes.map((node, place) => [node, top + row * (place + 0.5)]))
  const y = (node: number): number | undefined => places.get(node)

  const arrows = messages.flatMap((message) => {
    const { sent, until } = message
    const [from, to] = [y(message.from), y(message.to)]
    if (from === undefined || to === undefined) return []
    // What was dropped ends just before the line of its node.
    const end = isDropped(message) ? to - Math.sign(to - from) * Math.min(8, row / 2) : to
    // What begins before the picture or ends after it is cut off at its edge.
    const at = (time: number): number => (until === sent ? end : from + ((end - from) * (time - sent)) / (until - sent))
    const line: Line = [x(sent), sent < begin ? at(begin) : from, x(until), until > last ? at(last) : end]
    return [{ message, line }]
  })
  const linesOf = (role: Shown["role"], before = Infinity) =>
    arrows.filter(({ message }) => message.role === role && message.until <= before).map(({ line }) => line)

  const held = range === undefined ? holdings(recording, dot) : []
  const known = held.flatMap(({ from, node, to }): ReadonlyArray<Line> => {
    const at = y(node)
    return at === undefined || from > last ? [] : [[x(from), at, x(Math.min(to, last)), at]]
  })
  const [first] = known

  const moment = svg("line", { class: "moment", y1: top - 2, y2: bottom + 2 })
  const chosen = svg("path", { class: "read" })
  const height = bottom + 22
  const picture = svg(
    "svg",
    { width, height, viewBox: `0 0 ${width} ${height}` },
    ...grid(on, left, top, bottom),
    ...faults.elements,
    ...Faults.boxes(during, x, y, row - 2),
    ...nodes.flatMap((node) => {
      const at = (y(node) ?? 0) + 4
      const note = notes[node]
      return [
        named(recording.names[node] ?? "", left - 12, left - 8, at, `name ${size}`),
        ...(note === undefined ? [] : [label(note.text, width, at, `name ${size} ${note.isBad ? "struck" : ""}`)])
      ]
    }),
    lines(
      "node",
      nodes.map((node) => [left, y(node) ?? 0, right, y(node) ?? 0])
    ),
    svg(
      "g",
      { "stroke-opacity": Math.min(0.4, Math.max(0.06, 25 / linesOf("other").length)) },
      lines("other", linesOf("other"))
    ),
    lines("lost", linesOf("lost")),
    svg("path", { class: "lost", d: linesOf("lost", last).map(cross).join("") }),
    lines(`known ${size}`, known),
    ...(first === undefined ? [] : [svg("circle", { class: "chosen", cx: first[0], cy: first[1], r: 5.5 })]),
    lines("taught", linesOf("taught")),
    svg("path", { class: "taught", d: linesOf("taught", last).map(head).join("") }),
    chosen,
    moment
  )
  return {
    picture,
    show: ({ message: read, moment: now }) => {
      moment.style.transform = `translateX(${x(now)}px)`
      const line = arrows.find(({ message }) => message.place === read)?.line
      chosen.setAttribute("d", line === undefined ? "" : segment(line))
    },
    messageAt: (px, py) => {
      // A message that did something for the value is easier to hit than the others.
      const near = arrows
        .map(({ line, message }) => ({
          place: message.place,
          away: distance(line, px, py) + (message.role === "other" ? 4 : 0)
        }))
        .filter(({ away }) => away < 12)
      return near.toSorted((a, b) => a.away - b.away)[0]?.place
    }
  }
}
