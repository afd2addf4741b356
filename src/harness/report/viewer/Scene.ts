/**
 * What is to be seen of one value, or of a time: which messages, and where something happens.
 */
import { holdings, spread } from "../recording/Knowledge.ts"
import { Fate, type Message, type Recording } from "../recording/Recording.ts"
import { type Stretch, stretches } from "./Axis.ts"

/** A message in a picture. */
export interface Shown extends Message {
  /** Its place in the recording. */
  readonly place: number
  /** Whether it taught a node the value, was lost with it, or is one of the others. */
  readonly role: "taught" | "lost" | "other"
  /** Until when it is drawn. One that was dropped soon after it was sent takes as long as others. */
  readonly until: number
}

/** What is to be seen. */
export interface Scene {
  readonly messages: ReadonlyArray<Shown>
  readonly stretches: ReadonlyArray<Stretch>
  /** About how long a message takes. */
  readonly unit: number
  /** From the first event to the last, or the time that was chosen. */
  readonly span: readonly [from: number, to: number]
  /** When something happens, in order. */
  readonly events: ReadonlyArray<number>
  /** The moment to begin with: one in which much can be seen. */
  readonly moment: number
}

/** What counts as the time of a message if there is no latency, in µs. Otherwise all would happen at once. */
const usualUnit = 10_000

const unitOf = (messages: ReadonlyArray<Message>): number => {
  const times = messages
    .flatMap(({ ended, fate, sent }) => (fate === Fate.Delivered && ended > sent ? [ended - sent] : []))
    .toSorted((a, b) => a - b)
  return times[times.length >> 1] ?? usualUnit
}

/** Whether a message never reached its node. */
export const isDropped = ({ fate }: Message): boolean =>
  fate === Fate.Partition || fate === Fate.Loss || fate === Fate.Crash || fate === Fate.Nobody

const isLost = (message: Message): boolean => isDropped(message) || message.fate === Fate.Refused

const shown = (message: Message, place: number, role: Shown["role"], unit: number): Shown => ({
  ...message,
  place,
  role,
  until: isLost(message) ? Math.max(message.ended, message.sent + unit) : message.ended
})

const inOrder = (times: ReadonlyArray<number>): ReadonlyArray<number> => [...new Set(times)].toSorted((a, b) => a - b)

/** When faults began and ended within a time. */
const edges = ({ faults }: Recording, from: number, to: number): ReadonlyArray<number> =>
  faults.flatMap((fault) => [fault.from, fault.to]).filter((at) => at >= from && at <= to)

/** The way of a value, from its broadcast until every node has it. */
export const ofValue = (recording: Recording, value: number): Scene => {
  const { messages, nodeCount, values } = recording
  const lessons = values[value]?.lessons ?? []
  const taught = new Set(lessons)
  const carriers = messages.flatMap((message, place) => (message.carried.includes(value) ? [{ message, place }] : []))
  const unit = unitOf(carriers.flatMap(({ message }) => (message.from < nodeCount ? [message] : [])))

  const last = messages[lessons.at(-1) ?? -1]
  // What carries the value once every node has it changes nothing.
  const isEverywhere = (spread(recording, value)?.everywhere ?? Infinity) < Infinity
  const settled = isEverywhere && last !== undefined ? last.ended : Infinity
  const own = carriers
    .filter(({ message, place }) => (taught.has(place) || isLost(message)) && message.sent <= settled)
    .map(({ message, place }) => shown(message, place, taught.has(place) ? "taught" : "lost", unit))
  const times = inOrder([
    // The request of a client begins elsewhere.
    ...own.flatMap(({ from, sent, until }) => (from < nodeCount ? [sent, until] : [until])),
    ...holdings(recording, value).flatMap(({ to }) => (to < Infinity ? [to] : []))
  ])
  const [first = 0, end = first] = [times[0], times.at(-1)]

  const around = stretches(times, unit)
  const isOwn = new Set(own.map(({ place }) => place))
  // What arrives while something happens may be the reason for it, also if it was sent before.
  const isBeside = ({ ended, from: sender }: Message): boolean =>
    sender < nodeCount && around.some(({ from, isFolded, to }) => !isFolded && ended >= from && ended <= to)
  const others = messages.flatMap((message, place) =>
    !isOwn.has(place) && isBeside(message) ? [shown(message, place, "other", unit)] : []
  )
  return {
    messages: [...own, ...others],
    stretches: around,
    unit,
    span: [first, end],
    events: inOrder([...times, ...edges(recording, first, end)]),
    moment: last === undefined ? first : (Math.max(last.sent, last.ended - 2 * unit) + last.ended) / 2
  }
}

/** All messages of a time. */
export const ofTime = (recording: Recording, from: number, to: number): Scene => {
  const during = recording.messages.flatMap((message, place) =>
    message.sent <= to && message.ended >= from ? [{ message, place }] : []
  )
  const unit = unitOf(during.map(({ message }) => message))
  const all = during.map(({ message, place }) =>
    shown(message, place, isLost(message) ? "lost" : message.carried.length > 0 ? "taught" : "other", unit)
  )
  const times = all.flatMap(({ sent, until }) => [sent, until]).filter((at) => at >= from && at <= to)
  const events = inOrder([...times, ...edges(recording, from, to)])
  return {
    messages: all,
    stretches: [{ from, to, isFolded: false }],
    unit,
    span: [from, to],
    events,
    moment: Math.min(to, (events[0] ?? from) + unit / 2)
  }
}
