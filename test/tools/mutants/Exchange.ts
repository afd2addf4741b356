/**
 * The files by which the tool and vitest talk, in the root of a copy.
 */

/** The ids of the tests to run, one a line. Without this file, all run. */
export const selectionFile = "selection.txt"

/** A line of JSON for each test that has ended. */
export const outcomesFile = "outcomes.jsonl"

export interface Outcome {
  readonly id: string
  readonly file: string
  readonly name: string
  readonly hasFailed: boolean
  readonly cpuMs: number
  /** The indices of the mutants whose probes the test has reached. */
  readonly reached: ReadonlyArray<number>
}
