/**
 * The data that the page of a comparison embeds for its charts.
 */
import type { Unit } from "../Figure.ts"

/** A figure of one variant. */
export interface Point {
  readonly mean: number
  readonly min: number
  readonly max: number
  /** The mean and the range, formatted. */
  readonly text: string
}

/** The chart of one figure. A line has one point for each position, or null if that variant lacks the figure. */
export interface Plot {
  readonly unit: Unit
  readonly lines: ReadonlyArray<{ readonly label: string; readonly points: ReadonlyArray<Point | null> }>
}

/** All charts. They share their horizontal axis, which is the first parameter of the comparison. */
export interface PlotData {
  readonly name: string
  /** Where the parameter's values lie on the axis, ascending, and how they are written. */
  readonly positions: ReadonlyArray<number>
  readonly labels: ReadonlyArray<string>
  readonly plots: ReadonlyArray<Plot>
}
