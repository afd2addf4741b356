/**
 * A scene: the messages and events that the viewer shows for one value or one time range. Times in µs.
 */
import { holdings, spread } from "../recording/Knowledge.ts"
import { Fate, type Message, type Recording } from "../recording/Recording.ts"
import { type Segment, toSegments } from "./Axis.ts"
import { kindOf } from "./Dots.ts"

/** A message in a scene. */
export interface SceneMessage extends Message {
  /** Its index in the recording. */
  readonly index: number
  /** Whether it delivered the value to a node that lacked it, was lost while carrying it, or is context. */
  readonly role: "delivery" | "lost" | "other"
  /** When its arrow ends. A message dropped right after sending is drawn as long as a typical one. */
  readonly until: number
}

/** What the viewer shows for a selection. */
export interface Scene {
  readonly messages: ReadonlyArray<SceneMessage>
  readonly segments: ReadonlyArray<Segment>
  /** The median latency of its messages. */
  readonly unit: number
  /** From the first event to the last, or the selected range. */
  readonly span: readonly [from: number, to: number]
  /** The times of its events, ascending. */
  readonly events: ReadonlyArray<number>
  /** The initial time to display, chosen so that messages are in flight. */
  readonly moment: number
}

/** The nominal latency in a run without latency, where everything would otherwise happen at one instant. */
const defaultUnitUs = 10_000

const medianLatency = (messages: ReadonlyArray<Message>): number => {
  const times = messages
    .flatMap(({ ended, fate, sent }) => (fate === Fate.Delivered && ended > sent ? [ended - sent] : []))
    .toSorted((a, b) => a - b)
  return times[times.length >> 1] ?? defaultUnitUs
}

/** Whether a message never reached its node. */
export const isDropped = ({ fate }: Message): boolean =>
  fate === Fate.Partition || fate === Fate.Loss || fate === Fate.Crash || fate === Fate.Nobody

const isLost = (message: Message): boolean => isDropped(message) || message.fate === Fate.Refused

const toSceneMessage = (message: Message, index: number, role: SceneMessage["role"], unit: number): SceneMessage => ({
  ...message,
  index,
  role,
  until: isLost(message) ? Math.max(message.ended, message.sent + unit) : message.ended
})

const sortedUnique = (times: ReadonlyArray<number>): ReadonlyArray<number> =>
  [...new Set(times)].toSorted((a, b) => a - b)

/** The start and end times of faults within a range. */
const faultEdges = ({ faults }: Recording, from: number, to: number): ReadonlyArray<number> =>
  faults.flatMap((fault) => [fault.from, fault.to]).filter((at) => at >= from && at <= to)

/** The scene of a value, from its broadcast until every node has it. */
export const ofValue = (recording: Recording, value: number): Scene => {
  const { messages, nodeCount, values } = recording
  const deliveries = values[value]?.deliveries ?? []
  const delivering = new Set(deliveries)
  const carriers = messages.flatMap((message, index) => (message.carried.includes(value) ? [{ message, index }] : []))
  const unit = medianLatency(carriers.flatMap(({ message }) => (message.from < nodeCount ? [message] : [])))

  const last = messages[deliveries.at(-1) ?? -1]
  // Messages sent after every node has the value are irrelevant.
  const isEverywhere = (spread(recording, value)?.everywhere ?? Infinity) < Infinity
  const settled = isEverywhere && last !== undefined ? last.ended : Infinity
  const own = carriers
    .filter(({ message, index }) => (delivering.has(index) || isLost(message)) && message.sent <= settled)
    .map(({ message, index }) => toSceneMessage(message, index, delivering.has(index) ? "delivery" : "lost", unit))
  const times = sortedUnique([
    // Clients have no row, so sending is an event only if the request had to wait, as it does at a paused node.
    ...own.flatMap(({ from, sent, until }) => (from < nodeCount || until - sent > unit ? [sent, until] : [until])),
    ...holdings(recording, value).flatMap(({ to, unknownFrom = to }) => (to < Infinity ? [unknownFrom, to] : []))
  ])
  const first = times[0] ?? 0
  const end = times.at(-1) ?? first

  const around = toSegments(times, unit)
  const isOwn = new Set(own.map(({ index }) => index))
  // A message that arrives in an unfolded segment may have caused its events, even if it was sent earlier.
  const isContext = ({ ended, from: sender }: Message): boolean =>
    sender < nodeCount && around.some(({ from, isFolded, to }) => !isFolded && ended >= from && ended <= to)
  const others = messages.flatMap((message, index) =>
    !isOwn.has(index) && isContext(message) ? [toSceneMessage(message, index, "other", unit)] : []
  )
  return {
    messages: [...own, ...others],
    segments: around,
    unit,
    span: [first, end],
    events: sortedUnique([...times, ...faultEdges(recording, first, end)]),
    moment: last === undefined ? first : (Math.max(last.sent, last.ended - 2 * unit) + last.ended) / 2
  }
}

/** The scene of all messages in a time range. */
export const ofRange = (recording: Recording, from: number, to: number): Scene => {
  const during = recording.messages.flatMap((message, index) =>
    message.sent <= to && message.ended >= from ? [{ message, index }] : []
  )
  const unit = medianLatency(during.map(({ message }) => message))
  const { standsOut } = kindOf(recording)
  const all = during.map(({ message, index }) =>
    toSceneMessage(
      message,
      index,
      isLost(message) ? "lost" : standsOut(message, during.length) ? "delivery" : "other",
      unit
    )
  )
  const times = all.flatMap(({ sent, until }) => [sent, until]).filter((at) => at >= from && at <= to)
  const events = sortedUnique([...times, ...faultEdges(recording, from, to)])
  return {
    messages: all,
    segments: [{ from, to, isFolded: false }],
    unit,
    span: [from, to],
    events,
    moment: Math.min(to, (events[0] ?? from) + unit / 2)
  }
}
