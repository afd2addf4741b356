/**
 * Fixtures: histories with the verdicts of Jepsen's checkers.
 */
import { readFileSync } from "node:fs"
import { gunzipSync } from "node:zlib"
import * as Result from "effect/Result"
import * as Native from "../../../src/harness/readers/Native.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import type { History, Operation } from "../../../src/harness/history/History.ts"
import { root } from "../../process/Executable.ts"
import { happened } from "../workload/Operations.ts"

type Valid = boolean | "unknown"

/** A history and its verdict: see `histories/README.md`. */
export interface Judged {
  readonly name: string
  readonly about: string
  readonly valid: Valid
  readonly anomalies: ReadonlyArray<string>
  readonly models?: Readonly<Record<string, Valid>>
  readonly exact?: Readonly<Record<string, boolean | null>> | null
  readonly keys?: ReadonlyArray<unknown>
  readonly operations: ReadonlyArray<unknown>
}

/** The histories of a workload. */
export const histories = (workload: string): ReadonlyArray<Judged> =>
  gunzipSync(readFileSync(`${root}/test/harness/checker/histories/${workload}.jsonl.gz`))
    .toString()
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line))

/** A history in the file format that `judge` reads. */
export const lines = ({ operations }: Judged): string => operations.map((one) => `${JSON.stringify(one)}\n`).join("")

/** Decodes a history with a workload's schemas. */
export const restore = <Op extends Operation>(judged: Judged, workload: Workload<Op>): History<Op> =>
  happened(
    judged.operations
      .map((fields) =>
        Result.getOrThrow(
          Result.flatMap(Native.decode(fields), (saved) => workload.restore?.(saved) ?? Result.fail("no restore"))
        )
      )
      .toSorted((a, b) => a.invoked - b.invoked)
  )
