/**
 * What the ways to read a list of addresses have in common: line by line, as a table, and as a JSON array.
 */
import type * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import type { Format } from "./Layout.ts"
import type { Outcome } from "./ListLines.ts"
import type { Row } from "./table/Csv.ts"
import type { Shape } from "./table/Shape.ts"

/** What was read from a line, a row or an element. */
export interface Placed {
  /** Such as `line 7`. */
  readonly place: string
  readonly outcome: Outcome
  /** Whether a failure refuses the whole list, even with `--skip-invalid`. */
  readonly isFatal?: boolean | undefined
}

/** One pass over a list. */
export interface Reading {
  readonly outcomes: Stream.Stream<ReadonlyArray<Placed>, Process.UsageError>
  /** The warnings about the list as a whole. Call it after `outcomes` has ended. */
  readonly summarise: () => ReadonlyArray<string>
}

/** A list seen as a table. */
export interface TableView {
  readonly shape: Shape
  /** The index of the column that `--column` names. */
  readonly column: number | undefined
  /** The rows with data that meet the conditions of `--where`. */
  readonly rows: Stream.Stream<ReadonlyArray<Row>, Process.UsageError>
}

/** A list whose layout is decided. */
export interface List {
  readonly format: Format
  /** Names the format for the user. */
  readonly description: string
  /** If the list is refused, this shows whether `--column` would help. */
  readonly table: TableView | undefined
  readonly begin: () => Reading
}
