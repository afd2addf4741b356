/**
 * What the formats of histories have in common.
 */
import type * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import type { Saved } from "../workload/Workload.ts"
import type * as Workloads from "../workload/Workloads.ts"
import type { Invalid, Location } from "./Invalid.ts"
import * as Numbers from "./Numbers.ts"

/** An operation of a file, before its workload is known. */
export interface Recorded {
  readonly at: Location
  /** Where its completion is, if that is recorded separately. */
  readonly completedAt?: Location
  /** Its request and reply as those of a workload, or why it cannot be an operation of that workload. */
  readonly toSaved: (workload: Workloads.Name) => Result.Result<Saved, string>
}

/** The operations of a file. */
export interface Recording {
  readonly operations: ReadonlyArray<Recorded>
  /** What is odd about the file, though it can be judged. */
  readonly warnings: ReadonlyArray<string>
}

/** Collects the operations of one file. */
export interface Collector {
  readonly readNumber: Numbers.ReadNumber
  /** Adds the next parsed map or object. */
  readonly add: (fields: unknown, at: Location) => Result.Result<void, Invalid>
  readonly finish: () => Recording
}

/** A time, which may be sealed. */
export const Time = Schema.Unknown.pipe(
  Schema.refine((u): u is number | string => Number.isFinite(Numbers.isSealed(u) ? Number(Numbers.digitsOf(u)) : u), {
    expected: "a number"
  })
)

/** A process: a number, which may be sealed, or a name. */
export const Process = Schema.Union([Schema.Int, Schema.String])

/** The name of the client that a process stands for. */
export const clientOf = (process: typeof Process.Type): string =>
  typeof process === "number" || Numbers.isSealed(process) ? `c${Numbers.digitsOf(String(process))}` : process
