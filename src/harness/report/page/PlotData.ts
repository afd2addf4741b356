/**
 * The data that the page of a comparison embeds for its charts.
 */
import type { Curve } from "../../checker/propagation/Curve.ts"
import type { Unit } from "../Figure.ts"

/** A figure of one variant. */
export interface Point {
  readonly mean: number
  /** The ends of the vertical bar. */
  readonly low: number
  readonly high: number
  /** The mean and its interval, formatted. */
  readonly text: string
}

/** The chart of one figure. A line has one point for each position, or null if that variant lacks the figure. */
export interface Plot {
  readonly unit: Unit
  readonly lines: ReadonlyArray<{ readonly label: string; readonly points: ReadonlyArray<Point | null> }>
}

/** The infection curve of one variant. */
export interface CurveLine extends Curve {
  readonly label: string
}

/** All charts. The plots share their horizontal axis, which is the first parameter of the comparison. */
export interface PlotData {
  readonly name: string
  /** Where the parameter's values lie on the axis, ascending, and how they are written. */
  readonly positions: ReadonlyArray<number>
  readonly labels: ReadonlyArray<string>
  /** How the positions come about: named values are evenly spaced. */
  readonly scale: "linear" | "logarithmic" | "named"
  readonly plots: ReadonlyArray<Plot>
  readonly curves: ReadonlyArray<CurveLine>
}
