/**
 * The zoom that charts and diagrams with the same time axis share. The viewer and the charts are separate scripts, so
 * they tell each other by an event on the document.
 */

/** A time axis: the time since the run began, or since the first node had a value. */
export type Axis = "run" | "spread"

/** The part of an axis that is shown, in µs; undefined for all of it. */
export type Range = readonly [from: number, to: number] | undefined

/** Zooms everything that has this axis. */
export const publish = (axis: Axis, range: Range): void =>
  void document.dispatchEvent(new CustomEvent(`zoom-${axis}`, { detail: range }))

/** Calls `listener` whenever this axis is zoomed. */
export const subscribe = (axis: Axis, listener: (range: Range) => void): void =>
  document.addEventListener(
    `zoom-${axis}`,
    (event) => event instanceof CustomEvent && listener(event.detail ?? undefined)
  )
