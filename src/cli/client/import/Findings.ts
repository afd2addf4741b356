/**
 * What a pass over the input finds. The readers of a list (`LineList`, `StringArray` and `Table`) only take the text
 * apart into rows. `List` then makes findings of the rows that `--where` chooses.
 */
import type * as Result from "effect/Result"
import type * as Stream from "effect/Stream"
import type { Value } from "../../../node/protocol/Value.ts"
import type * as Process from "../../Process.ts"
import type { Accepted } from "./line/Forms.ts"
import type { Cells } from "./table/Csv.ts"

/** An entry, and where in the input it is, such as `line 7`. */
export interface Placed {
  readonly place: string
  readonly key: string
  readonly value: Value
  readonly ttl_ms?: number
  readonly node?: string
}

/** What was read from a valid row. Its `remark` is unread text that shares a cell with an address. */
export interface Reading extends Accepted {
  /** The cells of the row, with "" in place of each cell that was read. */
  readonly unread: Cells
  /** The number of the line, such as `# IP; Action`, that has made cells of the row's comment. */
  readonly semicolonHeaderLine?: number | undefined
}

/**
 * Each message begins with its place, except in a `Summary`, which warns about the whole input, and in a `Count`, which
 * says how many rows `--where` has chosen. `HostBits` stands for one row with a network such as `198.51.100.7/24`.
 * `--skip-invalid` cannot skip a fatal mistake.
 */
export type Finding =
  | { readonly _tag: "Entry"; readonly entry: Placed }
  | { readonly _tag: "Invalid"; readonly message: string; readonly isFatal?: boolean | undefined }
  | { readonly _tag: "Warning" | "Summary" | "Count" | "SectionHeading"; readonly message: string }
  | { readonly _tag: "HostBits" }
  | { readonly _tag: "ChosenRow"; readonly reading: Reading }

/** A line of a list, a string of a JSON array, or a row of a table. */
export interface Row {
  readonly _tag: "Row"
  readonly place: string
  /** As it is written, but without its comment. */
  readonly text: string
  /** The reader of lines yields the header too, since it warns of the addresses in it. */
  readonly isHeader?: boolean
  /** What `--where` tests. */
  readonly cells: Cells
  /** Reads the addresses, or says why the row is invalid. */
  readonly read: () => Result.Result<Reading, string>
}

/** The findings or rows of each chunk. It reads the input anew each time that it is run. */
export type Pass<A = Finding> = Stream.Stream<ReadonlyArray<A>, Process.UsageError>

/** The finding for an invalid part of the input. */
export const invalid = (place: string, reason: string, isFatal?: boolean): Finding => ({
  _tag: "Invalid",
  message: `${place}: ${reason}`,
  isFatal
})
