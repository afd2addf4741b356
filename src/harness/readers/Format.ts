/**
 * What the formats of histories have in common.
 */
import type * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import type { Saved } from "../workload/Workload.ts"
import type * as Workloads from "../workload/Workloads.ts"
import type { Invalid, Location } from "./Invalid.ts"
import * as Numbers from "../history/Numbers.ts"

/** An operation that was read from a file, but not yet decoded for a workload. */
export interface Recorded {
  readonly at: Location
  /** Where its completion is, if that is recorded separately. */
  readonly completedAt?: Location
  /** The code of the error that it got, if the file has the code; null if the error had no integer code. */
  readonly error?: number | null | undefined
  /** Converts the operation to a request and a reply of this workload, or fails with the reason why it does not fit. */
  readonly toSaved: (workload: Workloads.Name) => Result.Result<Saved, string>
}

/** The operations of a file. */
export interface Recording {
  readonly operations: ReadonlyArray<Recorded>
  /** Warnings about problems in the file that do not prevent checking it. */
  readonly warnings: ReadonlyArray<string>
}

/** Collects the operations of one file. */
export interface Collector {
  readonly readNumber: Numbers.ReadNumber
  /** Adds the next parsed map or object. */
  readonly add: (fields: unknown, at: Location) => Result.Result<void, Invalid>
  readonly finish: () => Recording
}

/** A timestamp: a number, or a sealed number, which is a string that keeps its exact digits (see `Numbers`). */
export const Time = Schema.Unknown.pipe(
  Schema.refine((u): u is number | string => Number.isFinite(Numbers.isSealed(u) ? Number(Numbers.digitsOf(u)) : u), {
    expected: "a number"
  })
)

/** The id of a Jepsen process (a client): an integer or a name. A very large integer is a string too: see `Numbers`. */
export const Process = Schema.Union([Schema.Int, Schema.String])

/** The name of the client that a process stands for. */
export const clientOf = (process: typeof Process.Type): string =>
  typeof process === "number" || Numbers.isSealed(process) ? `c${Numbers.digitsOf(String(process))}` : process
