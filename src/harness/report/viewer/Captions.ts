/**
 * The words around the pictures.
 */
import { number } from "../../../text/Words.ts"
import { Fate, type Recording } from "../recording/Recording.ts"
import { firstLessons, reasons } from "../recording/ValueTrace.ts"
import { meaning } from "../recording/Terms.ts"
import type { Choice } from "./Choice.ts"
import type { RunPicture } from "./Run.ts"
import { ms, seconds } from "./Time.ts"
import { maxRows } from "./Way.ts"

/** What the dots and bars of the run mean. */
export const run = (
  { isReadable, operations, values }: Recording,
  { bars, isAnyLate, lacking }: RunPicture
): string => {
  const drag = "drag over a time to see all its messages."
  if ((isReadable ? values : operations).length === 0) {
    return `No client ${isReadable ? "broadcast a value" : "asked for anything"}. You can ${drag}`
  }
  return [
    isReadable
      ? "A dot is a value that a client broadcast: the higher, the longer until every node had it."
      : "A dot is a request of a client: the higher, the longer until it was answered.",
    ...(isAnyLate ? [isReadable ? "Red: some node never had it, or lost it." : "Red: it failed."] : []),
    ...(bars > 0 ? ["A bar is a node: the darker, the more values it has lacked for over a second."] : []),
    ...(bars < lacking ? [`These are the ${bars} of ${number(lacking)} nodes that lacked most.`] : []),
    `Click a dot, or ${drag}`
  ].join(" ")
}

/** A request of a client, and what became of it. */
const request = ({ names, operations, reasons: whys, types }: Recording, dot: number): string => {
  const found = operations[dot]
  if (found === undefined) return "nothing"
  const { from, node, reason, to, type } = found
  const became = reason === -1 ? `answered ${ms(to - from)} later` : `failed after ${ms(to - from)}: ${whys[reason]}`
  return `${types[type]} at ${names[node]}, ${seconds(from, 10_000)}: ${became}`
}

/** What is chosen. */
export const title = (recording: Recording, { dot, range }: Choice): string =>
  range !== undefined
    ? `All messages from ${range.map((time) => seconds(time, Math.min(100_000, range[1] - range[0]))).join(" to ")}`
    : recording.isReadable && dot in recording.values
      ? `The way of value ${recording.values[dot]?.text}`
      : request(recording, dot)

/** What the names and words in the story of a value mean. */
export const terms = (recording: Recording, place: number): string => {
  const { names, nodeCount, types, values } = recording
  const value = values[place]
  const lessons = value === undefined ? [] : firstLessons(recording, value)
  const told = (all: ReadonlyArray<string>): ReadonlyArray<string> => [...new Set(all)]
  return [
    ...told(lessons.flatMap(({ message: { from } }) => (from < nodeCount ? [] : [`${names[from]} is a client.`]))),
    ...told(
      lessons.flatMap(({ message: { type } }) => {
        const known = meaning(types[type] ?? "")
        return known === undefined ? [] : [`${types[type]}: ${known}.`]
      })
    ),
    ...(lessons.some(({ hop }) => hop > 1) ? ["Hop 2: two steps from node to node."] : [])
  ].join(" ")
}

/** What the lines between nodes mean. */
export const way = ({ nodeCount }: Recording, { range }: Choice): string =>
  `Blue arrows ${range === undefined ? "taught a node the value" : "carried values"}. ` +
  "Red ones were dropped. Other messages are faint. Click one to read it." +
  (nodeCount > maxRows ? ` There is room for ${maxRows} of the ${number(nodeCount)} nodes.` : "")

/** What the circles mean. */
export const cluster = ({ faults, isReadable, values }: Recording, { dot, range }: Choice): string =>
  [
    ...(isReadable && range === undefined && dot in values ? [`Filled: knows value ${values[dot]?.text}.`] : []),
    ...(faults.some(({ nodes }) => nodes.length > 0) ? ["Dashed: struck by a fault."] : []),
    "Small dots are messages on their way."
  ].join(" ")

/** What is the matter at the moment. */
export const faults = (recording: Recording, { moment }: Choice): string =>
  recording.faults
    .filter(({ from, to }) => from <= moment && moment < to)
    .map(({ label }) => label)
    .join(" · ")

/** From whom to whom a message went, and what became of it. */
export const message = ({ messages, names, types }: Recording, place: number): string => {
  const found = messages[place]
  if (found === undefined) return ""
  const { ended, fate, from, sent, to } = found
  const type = types[found.type] ?? ""
  const known = meaning(type)
  const became =
    fate === Fate.InFlight
      ? "still on its way at the end"
      : fate === Fate.Delivered
        ? `delivered ${ms(ended - sent)} later`
        : fate === Fate.Refused
          ? "refused"
          : `dropped (${reasons[fate]})`
  return `${names[from]} → ${names[to]}: ${type}${known === undefined ? "" : ` (${known})`}, sent at ${ms(sent)}, ${became}`
}
