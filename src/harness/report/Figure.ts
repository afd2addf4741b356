/**
 * A figure: one number that measures a run. It is plain data, so a worker thread can send it.
 */
import { number, percent, size } from "../../node/text/Words.ts"

/** What a figure's number stands for. */
export type Unit = Column["unit"]

/**
 * What a figure measures, as in the header of a table.
 *
 * @category models
 * @since 0.11.0
 */
export interface Column {
  /** Identifies the figure across runs, such as `coverage`. A checker's figure `lost` is `checker.lost`. */
  readonly key: string
  /** Its name for people, in lower case. */
  readonly label: string
  /** A `share` is between 0 and 1. A `count` of a user's checker may be any number. */
  readonly unit: "count" | "ratio" | "share" | "ms" | "bytes"
}

/** One number that measures a run. */
export interface Figure extends Column {
  readonly value: number
  /** Whether the number covers only some values, as a spread time does if others missed a node. Default: false. */
  readonly isOfSomeValues?: boolean
}

/** Formats a latency in ms, with a decimal below 10 ms. */
export const formatLatency = (ms: number): string => `${number(ms, ms > 0 && ms < 10 ? 1 : 0)} ms`

const formats: Record<Unit, (value: number) => string> = {
  count: (value) => number(value, Number.isInteger(value) ? 0 : 2),
  ratio: (value) => number(value, 2),
  share: percent,
  ms: (value) => (Number.isInteger(value) ? `${number(value)} ms` : formatLatency(value)),
  bytes: (value) => size(Math.round(value))
}

/** Formats the value of a figure, or its mean over several runs, with its unit. */
export const format = ({ unit, value }: Pick<Figure, "unit" | "value">): string => formats[unit](value)
