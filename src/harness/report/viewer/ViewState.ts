/**
 * The viewer's state: the selected value or time range, the displayed time, and whether it is playing.
 *
 * The state is a plain value, and each click or key is a function from one state to the next. Times in µs.
 */
import type { Recording } from "../recording/Recording.ts"
import { axis, positionOf, timeAt } from "./Axis.ts"
import { dotCount, kindOf } from "./Dots.ts"
import * as Scene from "./Scene.ts"

/** The viewer's state. */
export interface ViewState {
  /** The index of the selected dot: a value, or an operation if values cannot be traced. */
  readonly dot: number
  /** The selected time range; undefined if the dot is shown instead. */
  readonly range: readonly [from: number, to: number] | undefined
  /** The messages and events of the selected dot or range. */
  readonly scene: Scene.Scene
  readonly moment: number
  readonly isPlaying: boolean
  readonly speed: number
  /** The message whose text is shown. */
  readonly message: number | undefined
}

/** The length of the timeline: at least a second, so that an empty run can be drawn too. */
export const lengthOf = ({ end }: Recording): number => Math.max(1_000_000, end)

const sceneOf = (recording: Recording, dot: number): Scene.Scene => {
  if (dot in recording.values) return Scene.ofValue(recording, dot)
  const { from, to } = recording.operations[dot] ?? { from: 0, to: lengthOf(recording) }
  // Add a margin, because the messages that a request causes may come before or after it.
  const around = Math.max(to - from, 100_000)
  return { ...Scene.ofRange(recording, Math.max(0, from - around / 4), to + around / 2), moment: from }
}

/** Selects a dot. */
export const selectDot = (recording: Recording, state: Pick<ViewState, "speed">, dot: number): ViewState => {
  const scene = sceneOf(recording, dot)
  return {
    speed: state.speed,
    dot,
    range: undefined,
    scene,
    moment: scene.moment,
    isPlaying: false,
    message: undefined
  }
}

/**
 * The dot that is selected at first: that of the failure. Without one, the slowest dot of a run with faults, and the
 * median dot of any other run. A value that reached no node has little to show.
 */
export const defaultDot = (recording: Recording): number => {
  if (recording.focus !== undefined) return recording.focus
  const all = kindOf(recording)
    .dots(recording)
    .flatMap(({ from, to }, index) =>
      recording.values[index]?.deliveries.length === 0 ? [] : [{ index, took: to - from }]
    )
    .toSorted((a, b) => (a.took === b.took ? a.index - b.index : b.took - a.took))
  const found = all[recording.faults.length > 0 || all[0]?.took === Infinity ? 0 : all.length >> 1]
  return found?.index ?? 0
}

/** Selects the next (1) or previous (−1) dot. */
export const stepDot = (recording: Recording, state: ViewState, by: 1 | -1): ViewState => {
  const dot = state.dot + by
  return dot < 0 || dot >= dotCount(recording) ? state : selectDot(recording, state, dot)
}

/** Selects a time range. */
export const selectRange = (recording: Recording, state: ViewState, from: number, to: number): ViewState => {
  const scene = Scene.ofRange(recording, from, to)
  return { ...state, range: [from, to], scene, moment: scene.moment, isPlaying: false, message: undefined }
}

/** The fraction of the run by which a key press grows or shrinks the range. */
const resizeStep = 0.05

/** Selects the time range of the current scene, grown (1) or shrunk (−1) within the bounds of the run. */
export const resizeRange = (recording: Recording, state: ViewState, by: 1 | -1): ViewState => {
  const end = lengthOf(recording)
  const more = resizeStep * end
  const from = Math.min(state.scene.span[0], end - more)
  return selectRange(recording, state, from, Math.min(end, Math.max(from + more, state.scene.span[1] + by * more)))
}

/**
 * Carries the selection over to a new simulation of the run, in which values have other indices and messages other
 * texts.
 */
export const carryOver = (recording: Recording, { dot, range, speed }: ViewState, before: Recording): ViewState => {
  const same = recording.values.findIndex(({ text }) => text === before.values[dot]?.text)
  const carried = selectDot(recording, { speed }, same === -1 ? defaultDot(recording) : same)
  return range === undefined ? carried : selectRange(recording, carried, ...range)
}

/** How long a fold (a collapsed idle interval) takes to play, as a multiple of a message's latency. */
const foldUnits = 0.5

/** The time axis for playback. Its unit is the median latency of a message. */
export const playbackAxis = ({ segments, unit }: Scene.Scene) => axis(segments, 1 / unit, foldUnits)

/** Pauses at a time. */
export const seek = (state: ViewState, moment: number): ViewState => ({ ...state, moment, isPlaying: false })

/**
 * Seeks to the time from which playback will resume. If that lies outside the scene, selects the range that follows:
 * one second, or 20 message latencies if that is longer.
 */
export const resume = (recording: Recording, state: ViewState, moment: number): ViewState => {
  const { span, segments, unit } = state.scene
  if (moment >= (segments[0]?.from ?? 0) && moment < span[1]) return seek(state, moment)
  const end = lengthOf(recording)
  const length = Math.max(1_000_000, 20 * unit)
  const from = Math.max(0, Math.min(moment, end - length))
  return seek(selectRange(recording, state, from, Math.min(end, from + length)), moment)
}

/** Selects the second before the first defect, and pauses at that defect, unless a dot shows why the run failed. */
export const showDefect = (recording: Recording, state: ViewState): ViewState => {
  const { defectAt, focus } = recording
  if (defectAt === undefined || focus !== undefined) return state
  const from = Math.max(0, defectAt - 1_000_000)
  return seek(selectRange(recording, state, from, from + 1_000_000), defectAt)
}

/** Toggles playback, and rewinds if it has reached the end. */
export const togglePlayback = (state: ViewState): ViewState => {
  const on = playbackAxis(state.scene)
  const isOver = positionOf(on, state.moment) >= (on.at(-1)?.right ?? 0)
  return { ...state, isPlaying: !state.isPlaying, moment: isOver ? (on[0]?.from ?? 0) : state.moment }
}

/** Moves forward to `moment`, unless `breakpoint` lies on the way: then it pauses there. */
const moveTo = (state: ViewState, moment: number, breakpoint: number): ViewState =>
  state.moment < breakpoint && breakpoint <= moment ? seek(state, breakpoint) : { ...state, moment }

/** Advances playback by `seconds` of wall time. At speed 1, a message takes one second. It pauses at `breakpoint`. */
export const advance = (state: ViewState, seconds: number, breakpoint = Infinity): ViewState => {
  if (!state.isPlaying) return state
  const on = playbackAxis(state.scene)
  const end = on.at(-1)?.right ?? 0
  const position = positionOf(on, state.moment) + seconds * state.speed
  // Rounding must not move the time back, or playback would meet the same breakpoint again.
  const moment = Math.max(state.moment, timeAt(on, Math.min(position, end)))
  return moveTo({ ...state, isPlaying: position < end }, moment, breakpoint)
}

/** Seeks to the next event, or to `breakpoint` if that comes first. It wraps around after the last event. */
export const nextEvent = (state: ViewState, breakpoint = Infinity): ViewState => {
  const { events } = state.scene
  return moveTo({ ...state, isPlaying: false }, events.find((at) => at > state.moment) ?? events[0] ?? 0, breakpoint)
}

/**
 * The messages that the arrow keys step through: those that delivered or lost the value, or in a time range any value.
 */
export const selectableMessages = ({ scene }: ViewState): ReadonlyArray<number> =>
  scene.messages.flatMap(({ index, role }) => (role === "other" ? [] : [index]))

/** Selects the next (1) or previous (−1) message to show its text. */
export const stepMessage = (state: ViewState, by: 1 | -1): ViewState => {
  const all = selectableMessages(state)
  const now = state.message === undefined ? (by === 1 ? -1 : all.length) : all.indexOf(state.message)
  return { ...state, message: all[now + by] ?? state.message }
}
