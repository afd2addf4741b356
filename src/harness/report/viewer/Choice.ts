/**
 * What somebody who looks at a run has chosen: a value or a time, the moment, and whether time goes on by itself.
 *
 * This is plain state. What a click or a key does to it is a function from one state to the next.
 */
import { spread } from "../recording/Knowledge.ts"
import type { Recording } from "../recording/Recording.ts"
import { axis, placeOf, timeAt } from "./Axis.ts"
import * as Scene from "./Scene.ts"

/** What is chosen. */
export interface Choice {
  /** The dot that was clicked: a value, or a request where there are no values. */
  readonly dot: number
  /** The time that was dragged over; undefined if the dot is shown. */
  readonly range: readonly [from: number, to: number] | undefined
  /** What is to be seen of the dot or the time. */
  readonly scene: Scene.Scene
  readonly moment: number
  readonly isPlaying: boolean
  readonly speed: number
  /** The message whose text is shown. */
  readonly message: number | undefined
}

/** A dot of the run: across, when something began; up, how long it took. */
export interface Dot {
  readonly from: number
  /** Infinite if it never came to its end. */
  readonly to: number
}

/** A dot of a run: one of its values, or of its requests if nobody can tell how values spread. */
const dotAt = (recording: Recording, place: number): Dot | undefined => {
  if (recording.isReadable) {
    const found = spread(recording, place)
    return found && { from: found.start, to: found.everywhere }
  }
  const found = recording.operations[place]
  return found && { from: found.from, to: found.reason === -1 ? found.to : Infinity }
}

/** The dots of a run. A value that no node ever had has none. */
export const dots = (recording: Recording): ReadonlyArray<Dot | undefined> =>
  Array.from((recording.isReadable ? recording.values : recording.operations).keys(), (place) =>
    dotAt(recording, place)
  )

/** How long a run is in its picture. One in which nothing happens has a picture too. */
export const lengthOf = ({ end }: Recording): number => Math.max(1_000_000, end)

const sceneOf = (recording: Recording, dot: number): Scene.Scene => {
  if (recording.isReadable && dot in recording.values) return Scene.ofValue(recording, dot)
  const { from, to } = recording.operations[dot] ?? { from: 0, to: lengthOf(recording) }
  // Other messages than those between a node and a client come before and after the request, if at all.
  const around = Math.max(to - from, 500_000)
  return { ...Scene.ofTime(recording, Math.max(0, from - around / 10), to + around), moment: from }
}

/** Chooses a dot. */
export const choose = (recording: Recording, choice: Pick<Choice, "speed">, dot: number): Choice => {
  const scene = sceneOf(recording, dot)
  return {
    speed: choice.speed,
    dot,
    range: undefined,
    scene,
    moment: scene.moment,
    isPlaying: false,
    message: undefined
  }
}

/**
 * What is chosen at the beginning: the dot that took longest, which under faults is the one to ask about; without faults one that
 * took as long as most.
 */
export const first = (recording: Recording): Choice => {
  const all = dots(recording)
    .flatMap((dot, place) => (dot === undefined ? [] : [{ place, took: dot.to - dot.from }]))
    .toSorted((a, b) => (a.took === b.took ? a.place - b.place : b.took - a.took))
  const found = all[recording.faults.length > 0 || all[0]?.took === Infinity ? 0 : all.length >> 1]
  return choose(recording, { speed: 1 }, found?.place ?? 0)
}

/** Chooses the next dot in this direction, 1 or −1. */
export const step = (recording: Recording, choice: Choice, by: 1 | -1): Choice => {
  const count = (recording.isReadable ? recording.values : recording.operations).length
  for (let dot = choice.dot + by; dot >= 0 && dot < count; dot += by) {
    if (dotAt(recording, dot) !== undefined) return choose(recording, choice, dot)
  }
  return choice
}

/** Chooses a time. */
export const over = (recording: Recording, choice: Choice, from: number, to: number): Choice => {
  const scene = Scene.ofTime(recording, from, to)
  return { ...choice, range: [from, to], scene, moment: scene.moment, isPlaying: false, message: undefined }
}

/** By which part of the run a time grows or shrinks. */
const growth = 0.05

/** Chooses the time of what is chosen, and makes it longer or shorter, as far as the run goes. */
export const widen = (recording: Recording, choice: Choice, by: 1 | -1): Choice => {
  const end = lengthOf(recording)
  const more = growth * end
  const from = Math.min(choice.scene.span[0], end - more)
  return over(recording, choice, from, Math.min(end, Math.max(from + more, choice.scene.span[1] + by * more)))
}

/** The same choice in a run that went otherwise, where values have other places, and messages other texts. */
export const renew = (recording: Recording, { dot, range, speed }: Choice, before: Recording): Choice => {
  const same = recording.values.findIndex(({ text }) => text === before.values[dot]?.text)
  const renewed = choose(recording, { speed }, same === -1 ? first(recording).dot : same)
  return range === undefined ? renewed : over(recording, renewed, ...range)
}

/** How long a fold lasts while time goes on, as a multiple of what a message takes. */
const foldLasts = 0.5

/** The axis along which time goes on: 1 is as long as a message takes. */
export const pace = ({ stretches, unit }: Scene.Scene) => axis(stretches, 1 / unit, foldLasts)

/** Goes to a moment. */
export const seek = (choice: Choice, moment: number): Choice => ({ ...choice, moment, isPlaying: false })

/**
 * Goes to a moment from which time shall go on. If what is chosen is over by then, or has not begun, the time that follows is
 * chosen: a second, or as long as some messages take one after the other.
 */
export const resume = (recording: Recording, choice: Choice, moment: number): Choice => {
  const { span, stretches, unit } = choice.scene
  if (moment >= (stretches[0]?.from ?? 0) && moment < span[1]) return seek(choice, moment)
  const [end, length] = [lengthOf(recording), Math.max(1_000_000, 20 * unit)]
  const from = Math.max(0, Math.min(moment, end - length))
  return seek(over(recording, choice, from, Math.min(end, from + length)), moment)
}

/** Lets time go on, from the beginning if it is at its end, or stops it. */
export const toggle = (choice: Choice): Choice => {
  const on = pace(choice.scene)
  const isOver = placeOf(on, choice.moment) >= (on.at(-1)?.right ?? 0)
  return { ...choice, isPlaying: !choice.isPlaying, moment: isOver ? (on[0]?.from ?? 0) : choice.moment }
}

/** What so many seconds of looking do, in which a message takes a second at speed 1. */
export const elapse = (choice: Choice, seconds: number): Choice => {
  if (!choice.isPlaying) return choice
  const on = pace(choice.scene)
  const end = on.at(-1)?.right ?? 0
  const place = placeOf(on, choice.moment) + seconds * choice.speed
  return { ...choice, moment: timeAt(on, Math.min(place, end)), isPlaying: place < end }
}

/** Goes to the next moment in which something happens; from the last one to the first. */
export const next = (choice: Choice): Choice => {
  const { events } = choice.scene
  return seek(choice, events.find((at) => at > choice.moment) ?? events[0] ?? 0)
}

/** The messages that did something for the value, or carried any: those that keys choose from. */
export const readable = ({ scene }: Choice): ReadonlyArray<number> =>
  scene.messages.flatMap(({ place, role }) => (role === "other" ? [] : [place]))

/** Shows the text of the next message in this direction, 1 or −1. */
export const readNext = (choice: Choice, by: 1 | -1): Choice => {
  const all = readable(choice)
  const now = choice.message === undefined ? (by === 1 ? -1 : all.length) : all.indexOf(choice.message)
  return { ...choice, message: all[now + by] ?? choice.message }
}
