/**
 * The captions and titles of the viewer's diagrams.
 */
import { number } from "../../../node/text/Words.ts"
import { Fate, type Recording } from "../recording/Recording.ts"
import { firstDeliveries, dropReasons } from "../recording/ValueTrace.ts"
import { meaning } from "../recording/Terms.ts"
import { dotCount, kindOf } from "./Dots.ts"
import type { ViewState } from "./ViewState.ts"
import type { TimelineDiagram } from "./Timeline.ts"
import { ms, seconds } from "../recording/Time.ts"
import { maxRows, type SpaceTimeDiagram } from "./SpaceTime.ts"

/** The legend of the timeline. */
export const timeline = (recording: Recording, { bars, faultNotes, isAnyRed, lacking }: TimelineDiagram): string => {
  const { isAbortedEarly = false, operations, suspects, values } = recording
  const { legend, none } = kindOf(recording)
  const drag = "drag over a time range to see all its messages."
  if (dotCount(recording) === 0) return [none, ...faultNotes, `You can ${drag}`].join(" ")
  const late = isAbortedEarly ? "lacked it at the abort" : "never received it, or lacks it in the end"
  return [
    legend,
    ...(isAnyRed ? [`Red: some node ${late}.`] : []),
    ...(values.some(({ deliveries }) => deliveries.length === 0) ? ["Grey: it reached no node."] : []),
    ...(suspects.length > 0 ? ["Red: it is evidence of a failure."] : []),
    ...(operations.some(({ reason }) => reason !== -1) ? ["Grey: it got an error or no reply."] : []),
    ...(bars > 0 ? ["A bar is a node: the darker, the more values it has lacked for over a second."] : []),
    ...(bars < lacking
      ? [`There is room for the worst ${bars} of the ${number(lacking)} nodes that lacked values.`]
      : []),
    ...faultNotes,
    `Click a dot, or ${drag}`
  ].join(" ")
}

/** Describes an operation and its outcome. */
const request = ({ names, operations, reasons: failureReasons, suspects, types }: Recording, dot: number): string => {
  const found = operations[dot]
  if (found === undefined) return "nothing"
  const { from, node, reason, to, type } = found
  const outcome =
    reason === -1 ? `answered ${ms(to - from)} later` : `no success after ${ms(to - from)}: ${failureReasons[reason]}`
  const label = suspects.find(({ operation }) => operation === dot)?.label ?? ""
  return `${label === "" ? "" : `${label} `}${types[type]} at ${names[node]}, ${seconds(from, 10_000)}: ${outcome}`
}

/** The title of the selection. */
export const title = (recording: Recording, { dot, range }: ViewState): string =>
  range !== undefined
    ? `All messages from ${range.map((time) => seconds(time, Math.min(100_000, range[1] - range[0]))).join(" to ")}`
    : dot in recording.values
      ? `Trace of value ${recording.values[dot]?.text}`
      : request(recording, dot)

/** Explains the clients, message types and hops that a value's trace mentions. */
export const terms = (recording: Recording, index: number): string => {
  const { names, nodeCount, types, values } = recording
  const value = values[index]
  const deliveries = value === undefined ? [] : firstDeliveries(recording, value)
  const unique = (all: ReadonlyArray<string>): ReadonlyArray<string> => [...new Set(all)]
  return [
    ...unique(deliveries.flatMap(({ message: { from } }) => (from < nodeCount ? [] : [`${names[from]} is a client.`]))),
    ...unique(
      deliveries.flatMap(({ message: { type } }) => {
        const known = meaning(types[type] ?? "")
        return known === undefined ? [] : [`${types[type]}: ${known}.`]
      })
    ),
    ...(deliveries.some(({ hop }) => hop > 1) ? ["Hop 2: two steps from node to node."] : [])
  ].join(" ")
}

/** Explains the pale nodes and bars of a value, if it has any. */
const pale = ({ values }: Recording, dot: number): ReadonlyArray<string> =>
  values[dot]?.losses.some(({ unknownFrom }) => unknownFrom !== undefined) === true
    ? ["Pale: it is unknown whether the node still had the value, because no read came between its restarts."]
    : []

/** The legend of the space-time diagram. */
export const spaceTime = (
  recording: Recording,
  { dot, range, scene }: ViewState,
  { faultNotes }: SpaceTimeDiagram
): string =>
  `${kindOf(recording).arrows(range !== undefined)} Click one to read it.` +
  (scene.segments.some(({ isFolded }) => isFolded)
    ? " A grey band is a gap that the time axis skips, with its length in italics."
    : "") +
  (recording.nodeCount > maxRows
    ? ` There is room for ${maxRows} of the ${number(recording.nodeCount)} nodes. ` +
      `Those that ${kindOf(recording).priority} have priority.`
    : "") +
  [...(range === undefined ? pale(recording, dot) : []), ...faultNotes].map((note) => ` ${note}`).join("")

/** The legend of the cluster diagram. */
export const cluster = (recording: Recording, { dot }: ViewState, hasTools: boolean): string => {
  const { faults, values } = recording
  return [
    ...(dot in values
      ? [`Filled: ${values[dot]?.missing.length === 0 ? "knows" : "received"} value ${values[dot]?.text}.`]
      : []),
    ...pale(recording, dot),
    ...(faults.some(({ nodes }) => nodes.length > 0) ? ["Dashed: affected by a fault."] : []),
    ...(hasTools ? ["Outer ring: the node that the buttons act on."] : []),
    "Small dots are messages in flight."
  ].join(" ")
}

/** How many nodes have the selected value at the displayed time; empty if no value is selected. */
export const coverage = ({ nodeCount, values }: Recording, { dot }: ViewState, count: number): string =>
  dot in values ? `· coverage ${number(count)} of ${number(nodeCount)}` : ""

/** The faults that are active at the displayed time. */
export const faults = (recording: Recording, { moment }: ViewState): string =>
  recording.faults
    .filter(({ from, to }) => from <= moment && moment < to)
    .map(({ label }) => label)
    .join(" · ")

/** Describes a message: its sender, its receiver and its outcome. */
export const message = ({ messages, names, types }: Recording, index: number): string => {
  const found = messages[index]
  if (found === undefined) return ""
  const { ended, fate, from, sent, to } = found
  const type = types[found.type] ?? ""
  const known = meaning(type)
  const outcome =
    fate === Fate.InFlight
      ? "still in flight at the end"
      : fate === Fate.Delivered
        ? `delivered ${ms(ended - sent)} later`
        : fate === Fate.Refused
          ? "refused"
          : `dropped (${dropReasons[fate]})`
  return `${names[from]} → ${names[to]}: ${type}${known === undefined ? "" : ` (${known})`}, sent at ${ms(sent)}, ${outcome}`
}
