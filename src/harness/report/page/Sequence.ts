/**
 * Renders the steps of some evidence as a sequence diagram: a lane for the clients and for each server, and a row for
 * each message or fault. It is a table with a small SVG in each row, so it needs no script, and its text can be
 * searched and copied.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number } from "../../../node/text/Words.ts"
import type { FaultStep, MessageStep, EvidenceStep } from "../evidence/Steps.ts"
import { shorten } from "../../../node/text/Untrusted.ts"
import { escape, sentence } from "./Html.ts"

/** The preferred width of a lane, and the limit for all together, in pixels. */
const maxLaneWidth = 68
const maxWidth = 476

/** The vertical centre of a row's first line of text. */
const middle = 11

/** The approximate width of a letter in a lane's name. */
const letterWidth = 7

interface Lanes {
  readonly names: ReadonlyArray<string>
  readonly laneWidth: number
  readonly width: number
  /** The centre of the lane of a server or client. */
  readonly x: (name: NodeId) => number
}

const lanesOf = (steps: ReadonlyArray<EvidenceStep>, servers: ReadonlyArray<NodeId>): Lanes => {
  const used = new Set(steps.flatMap((step) => (step._tag === "Message" ? [step.src, step.dest] : [])))
  const shown = servers.filter((name) => used.has(name))
  const names = shown.length < used.size ? ["clients", ...shown] : shown
  const first = names.length - shown.length
  const laneWidth = Math.min(maxLaneWidth, Math.floor(maxWidth / names.length))
  const x = (name: NodeId) => laneWidth * (0.5 + (shown.includes(name) ? first + shown.indexOf(name) : 0))
  return { names, laneWidth, width: laneWidth * names.length, x }
}

const cell = ({ laneWidth, names, width }: Lanes, shapes: string): string => {
  const lifelines = names.map((_, index) => `M${laneWidth * (index + 0.5)} 0v999`).join("")
  return `<td class="lanes"><svg width="${width}" aria-hidden="true"><path class="lifeline" d="${lifelines}"/>${shapes}</svg></td>`
}

const arrow = ({ laneWidth, x }: Lanes, { dest, isDelivered, src }: MessageStep): string => {
  const from = x(src)
  const to = x(dest)
  const direction = to < from ? -1 : 1
  const start = from === to ? from - laneWidth / 3 : from
  // The arrow of a dropped message ends in a cross, short of its receiver.
  const end = isDelivered ? to : to - (direction * laneWidth) / 4
  const tip = isDelivered
    ? `M${end - 7 * direction} ${middle - 4}l${7 * direction} 4l${-7 * direction} 4`
    : `M${end - 4} ${middle - 4}l8 8m0 -8l-8 8`
  return `<circle cx="${start}" cy="${middle}" r="2"/><path class="arrow" d="M${start} ${middle}H${end}${tip}"/>`
}

const timeCell = ({ at }: EvidenceStep): string => `<td class="time">${number(at)}</td>`

const messageRow = (lanes: Lanes, step: MessageStep): string => {
  const { dest, id, isDelivered, isHighlighted, label, remark, src, text } = step
  const hint = `${src} → ${dest}, line ${number(id + 1)} of messages.jsonl`
  const classes = [...(isHighlighted ? ["highlight"] : []), ...(isDelivered ? [] : ["dropped"])]
  return (
    `<tr class="${classes.join(" ")}" title="${escape(hint)}">${timeCell(step)}<td class="label">${label}</td>` +
    `${cell(lanes, arrow(lanes, step))}<td><span class="route">${escape(`${src} → ${dest}`)} </span><code>${escape(text)}</code>` +
    `${remark === "" ? "" : ` <em>${sentence(remark)}</em>`}</td></tr>`
  )
}

const faultRow = (lanes: Lanes, step: FaultStep): string => {
  const marks = step.nodes
    .filter((node) => lanes.names.includes(node))
    .map((node) => `<rect x="${lanes.x(node) - 6}" y="${middle - 6}" width="12" height="12" rx="2"/>`)
  return `<tr class="fault">${timeCell(step)}<td></td>${cell(lanes, marks.join(""))}<td><em>${sentence(step.text)}</em></td></tr>`
}

const header = ({ laneWidth, names, width }: Lanes): string => {
  const labels = names.map((name, index) => {
    const text = shorten(name, Math.max(2, Math.floor(laneWidth / letterWidth)))
    return `<text x="${laneWidth * (index + 0.5)}" y="15">${escape(text)}</text>`
  })
  return `<tr><th class="time">ms</th><th></th><th><svg width="${width}" height="20">${labels.join("")}</svg></th><th>messages, by time of arrival</th></tr>`
}

/** Renders the diagram. `servers` are the nodes and services, in the order of their lanes. */
export const render = (steps: ReadonlyArray<EvidenceStep>, servers: ReadonlyArray<NodeId>): string => {
  if (steps.length === 0) return ""
  const lanes = lanesOf(steps, servers)
  const rows = steps.map((step) => (step._tag === "Message" ? messageRow(lanes, step) : faultRow(lanes, step)))
  return `<div class="sequence"><table><thead>${header(lanes)}</thead><tbody>\n${rows.join("\n")}\n</tbody></table></div>`
}
