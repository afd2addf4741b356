/**
 * The space-time (Lamport) diagram of one value, or of all messages in a time range: a row for each node and service,
 * and time from left to right.
 */
import { holdings } from "../recording/Knowledge.ts"
import type { Recording } from "../recording/Recording.ts"
import { type Axis, fitAxis, ticksOf, positionOf } from "./Axis.ts"
import type { ViewState } from "./ViewState.ts"
import * as Faults from "./Faults.ts"
import { labelColumnWidth, nameLabel } from "./Names.ts"
import { isDropped, type SceneMessage } from "./Scene.ts"
import * as Suspects from "./Suspects.ts"
import { label, type Line, lines, segment, svg, widthOf } from "./Svg.ts"
import { duration, ms, seconds } from "../recording/Time.ts"

const foldWidth = 72
const foldLabelHeight = 14

/** The maximum number of rows. */
export const maxRows = 100

/** The diagram, with its update function and hit test. */
export interface SpaceTimeDiagram {
  readonly diagram: SVGSVGElement
  /** Sentences on the faults that found no room. */
  readonly faultNotes: ReadonlyArray<string>
  readonly show: (state: ViewState) => void
  /** Describes the fault whose bar is at these coordinates; undefined if there is none. */
  readonly faultAt: (x: number, y: number) => string | undefined
  /** The message nearest to these coordinates, if one is close enough. */
  readonly messageAt: (x: number, y: number) => number | undefined
}

/** The distance from a point to a line segment. */
const distance = ([x1, y1, x2, y2]: Line, x: number, y: number): number => {
  const square = (x2 - x1) ** 2 + (y2 - y1) ** 2
  const along = square === 0 ? 0 : Math.min(1, Math.max(0, ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / square))
  return Math.hypot(x1 + along * (x2 - x1) - x, y1 + along * (y2 - y1) - y)
}

/** The two strokes of an arrowhead. */
const arrowhead = ([x1, y1, x2, y2]: Line): string => {
  const angle = Math.atan2(y2 - y1, x2 - x1)
  const stroke = (by: number) => segment([x2, y2, x2 - 8 * Math.cos(angle + by), y2 - 8 * Math.sin(angle + by)])
  return stroke(0.4) + stroke(-0.4)
}

const cross = ([, , x, y]: Line): string =>
  segment([x - 3.5, y - 3.5, x + 3.5, y + 3.5]) + segment([x - 3.5, y + 3.5, x + 3.5, y - 3.5])

/**
 * Chooses the nodes and services that get a row. In a large cluster, up to half of the rows go to the `failed` nodes.
 * Then come the nodes on the path to the last delivery, and then the others in the order in which they got the value.
 * An arrow needs a row at both ends, and in this order a sender comes before its receivers.
 */
const rowsOf = (
  { nodeCount, serviceCount }: Recording,
  messages: ReadonlyArray<SceneMessage>,
  failed: ReadonlyArray<number>
): ReadonlyArray<number> => {
  const all = Array.from({ length: nodeCount + serviceCount }, (_, server) => server)
  if (nodeCount <= maxRows) return all
  const deliveries = messages.filter(({ role }) => role === "delivery").toSorted((a, b) => a.ended - b.ended)
  const pathBack = new Set(deliveries.slice(-1).map(({ to }) => to))
  for (const { from, to } of deliveries.toReversed()) if (pathBack.has(to)) pathBack.add(from)
  const first = new Set([
    ...all.slice(nodeCount),
    ...failed.slice(0, maxRows / 2),
    ...[...pathBack].toReversed(),
    ...deliveries.flatMap(({ from, to }) => [from, to]),
    ...failed,
    ...all
  ])
  return [...first]
    .filter((server) => server < all.length)
    .slice(0, maxRows)
    .toSorted((a, b) => a - b)
}

/** The nodes that lack the selected value in the end, or the nodes of the selected request and of the evidence. */
const suspectNodes = ({ operations, suspects, values }: Recording, dot: number): ReadonlyArray<number> =>
  values[dot]?.missing ??
  [dot, ...suspects.map(({ operation }) => operation)].flatMap((index) => operations[index]?.node ?? [])

/** The note at the end of a node's row: how long after the broadcast it learned the value, or that it lacks it. */
interface Note {
  readonly text: string
  readonly isBad: boolean
}

const notesOn = (recording: Recording, value: number): ReadonlyArray<Note> => {
  const { missing: lacking, sentAt = 0 } = recording.values[value] ?? {}
  const held = holdings(recording, value)
  // The broadcast that counts may follow attempts that were lost.
  const start = held.findIndex(({ from }) => from >= sentAt)
  const missing = new Set(lacking)
  return Array.from({ length: recording.nodeCount }, (_, node) => {
    if (!held.some((one) => one.node === node))
      return { text: recording.isAbortedEarly === true ? "not yet" : "never", isBad: true }
    const first = held.findIndex((one, index) => one.node === node && index >= start)
    if (first === -1 || missing.has(node)) return { text: "lacks it", isBad: true }
    return { text: first === start ? "broadcast" : `+${ms((held[first]?.from ?? 0) - sentAt)}`, isBad: false }
  })
}

/** Draws the folds as grey bands. Each has its length inside, where it cannot be mistaken for a time of the axis. */
const foldBands = (on: Axis, left: number, top: number, bottom: number): ReadonlyArray<SVGElement> =>
  on
    .filter(({ isFolded }) => isFolded)
    .flatMap((fold) => {
      const x = left + fold.left
      const width = fold.right - fold.left
      const lengthUs = fold.to - fold.from
      const length = lengthUs < 1000 ? "<1 ms" : duration(lengthUs)
      const text = [`${length} pass`, length].find((some) => widthOf(some, 10) < width + 4) ?? ""
      return [
        svg("rect", { class: "fold", x, y: top, width, height: bottom - top }),
        label(text, x + width / 2, bottom - 4, "fold-length inside small")
      ]
    })

/** Draws the ticks between the folds. */
const grid = (on: Axis, left: number, top: number, bottom: number): ReadonlyArray<SVGElement> => {
  const ticks: Array<{ readonly x: number; readonly text: string }> = []
  for (const { position, step, time } of ticksOf(on, 64)) {
    const x = left + position
    const text = seconds(time, step)
    // The labels on both sides of a narrow fold could overlap.
    if (x - (ticks.at(-1)?.x ?? -Infinity) > widthOf(text) + 4) ticks.push({ x, text })
  }
  return [
    lines(
      "grid",
      ticks.map(({ x }) => [x, top, x, bottom])
    ),
    ...ticks.map(({ text, x }) => label(text, x, bottom + 16, "tick"))
  ]
}

/** Draws the requests in a time range as bars on the rows of their nodes. */
const requestBars = (
  { operations, suspects }: Recording,
  selected: number | undefined,
  [begin, end]: readonly [number, number],
  x: (time: number) => number,
  y: (node: number) => number | undefined
): ReadonlyArray<SVGElement> => {
  const barsOf = (indices: Iterable<number>): ReadonlyArray<Line> =>
    [...indices].flatMap((index): ReadonlyArray<Line> => {
      const { from = Infinity, node = -1, to = 0 } = operations[index] ?? {}
      const at = y(node)
      return at === undefined || to < begin || from > end ? [] : [[x(from), at, x(to), at]]
    })
  return [
    lines("request", barsOf(operations.keys())),
    lines("request chosen", barsOf(selected === undefined ? [] : [selected])),
    lines("request suspect", barsOf(suspects.map(({ operation }) => operation)))
  ]
}

/** Draws the selected value, request or time range. */
export const draw = (recording: Recording, { dot, range, scene }: ViewState, width: number): SpaceTimeDiagram => {
  const { messages, segments } = scene
  const isValue = range === undefined && dot in recording.values
  const notes = isValue ? notesOn(recording, dot) : []
  const nodes = rowsOf(
    recording,
    messages,
    isValue ? notes.flatMap(({ isBad }, node) => (isBad ? [node] : [])) : suspectNodes(recording, dot)
  )
  const row = Math.max(12, Math.min(36, 400 / nodes.length))
  const size = row < 14 ? "small" : ""

  const left = labelColumnWidth(recording, width)
  const right = width - 12 - notes.reduce((most, { text }) => Math.max(most, widthOf(text)), 0)
  const on = fitAxis(segments, right - left, foldWidth)
  const x = (time: number): number => left + positionOf(on, time)
  const begin = on[0]?.from ?? 0
  const last = on.at(-1)?.to ?? 0

  const during = recording.faults.filter(({ from, to }) => to > begin && from < last)
  const faults = Faults.draw(during, x, 2, right)
  const top = 4 + faults.height
  const bottom = top + row * nodes.length + (on.some(({ isFolded }) => isFolded) ? foldLabelHeight : 0)
  const rowCentres = new Map(nodes.map((node, index) => [node, top + row * (index + 0.5)]))
  const y = (node: number): number | undefined => rowCentres.get(node)

  const arrows = messages.flatMap((message) => {
    const { sent, until } = message
    const from = y(message.from)
    const to = y(message.to)
    if (from === undefined || to === undefined) return []
    // The arrow of a dropped message ends just short of its receiver's row.
    const end = isDropped(message) ? to - Math.sign(to - from) * Math.min(8, row / 2) : to
    // Clip an arrow that starts before the diagram or ends after it.
    const at = (time: number): number => (until === sent ? end : from + ((end - from) * (time - sent)) / (until - sent))
    const line: Line = [x(sent), sent < begin ? at(begin) : from, x(until), until > last ? at(last) : end]
    return [{ message, line }]
  })
  const linesOf = (role: SceneMessage["role"], before = Infinity) =>
    arrows.filter(({ message }) => message.role === role && message.until <= before).map(({ line }) => line)

  const held = isValue ? holdings(recording, dot) : []
  const rowLine = (node: number, from: number, to: number): ReadonlyArray<Line> => {
    const at = y(node)
    return at === undefined || from > last ? [] : [[x(from), at, x(Math.min(to, last)), at]]
  }
  const known = held.flatMap(({ from, node, to, unknownFrom = to }) => rowLine(node, from, unknownFrom))
  const unknown = held.flatMap(({ node, to, unknownFrom = Infinity }) => rowLine(node, unknownFrom, to))
  const [first] = known

  const moment = svg("line", { class: "moment", y1: top - 2, y2: bottom + 2 })
  const selectedMark = svg("path", { class: "read" })
  const height = bottom + 22
  const diagram = svg(
    "svg",
    { width, height, viewBox: `0 0 ${width} ${height}` },
    ...foldBands(on, left, top, bottom),
    ...grid(on, left, top, bottom),
    ...faults.elements,
    ...Faults.boxes(during, x, y, row - 2),
    ...nodes.flatMap((node) => {
      const at = (y(node) ?? 0) + 4
      const note = notes[node]
      return [
        nameLabel(recording.names[node] ?? "", left - 12, left - 8, at, `name ${size}`),
        ...(note === undefined ? [] : [label(note.text, width, at, `name ${size} ${note.isBad ? "alert" : ""}`)])
      ]
    }),
    lines(
      "node",
      nodes.map((node) => [left, y(node) ?? 0, right, y(node) ?? 0])
    ),
    ...requestBars(recording, range === undefined ? dot : undefined, [begin, last], x, y),
    svg(
      "g",
      { "stroke-opacity": Math.min(0.4, Math.max(0.06, 25 / linesOf("other").length)) },
      lines("other", linesOf("other"))
    ),
    lines("lost", linesOf("lost")),
    svg("path", { class: "lost", d: linesOf("lost", last).map(cross).join("") }),
    lines(`known ${size}`, known),
    lines(`known unknown ${size}`, unknown),
    ...(first === undefined ? [] : [svg("circle", { class: "selected", cx: first[0], cy: first[1], r: 5.5 })]),
    lines("delivery", linesOf("delivery")),
    svg("path", { class: "delivery", d: linesOf("delivery", last).map(arrowhead).join("") }),
    ...Suspects.labels(
      recording,
      (index) => {
        const { from = Infinity, node = -1, to = 0 } = recording.operations[index] ?? {}
        const at = y(node)
        return at === undefined || to < begin || from > last ? undefined : { x: x(from), y: at }
      },
      width
    ),
    selectedMark,
    moment
  )
  return {
    diagram,
    faultNotes: faults.notes,
    faultAt: faults.faultAt,
    show: ({ message: read, moment: now }) => {
      moment.style.transform = `translateX(${x(now)}px)`
      const line = arrows.find(({ message }) => message.index === read)?.line
      selectedMark.setAttribute("d", line === undefined ? "" : segment(line))
    },
    messageAt: (px, py) => {
      // Messages that delivered or lost the value are easier to hit than the others.
      const near = arrows
        .map(({ line, message }) => ({
          index: message.index,
          pixels: distance(line, px, py) + (message.role === "other" ? 4 : 0)
        }))
        .filter(({ pixels }) => pixels < 12)
      return near.toSorted((a, b) => a.pixels - b.pixels)[0]?.index
    }
  }
}
