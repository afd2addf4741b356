/**
 * What `judge` takes from the `results.json` of `--out`, so that a folder gets the verdict of its run.
 *
 * Some rules need more than the operations: the messages, the epilogue, or the list of all nodes. Their findings are
 * read from the file.
 */
import * as Schema from "effect/Schema"
import * as Completeness from "../checker/Completeness.ts"
import type { Diagnosis } from "../checker/Diagnosis.ts"
import * as Failures from "../checker/Failures.ts"
import type { Finding } from "../checker/Finding.ts"
import * as Faults from "../faults/Fault.ts"

/** The part of a run that only a folder of `--out` has. */
export interface SavedRun {
  /** Whether the run may pass although few of its requests succeeded, as most runs of a search may. */
  readonly allowsInconclusive: boolean
  readonly wasComplete: boolean
  readonly faults: ReadonlyArray<{ readonly fault: Faults.Fault }>
  /** The findings that have failed the run. */
  readonly findings: ReadonlyArray<Finding>
  /** The field `challenge`, if the run had one. */
  readonly challenge: unknown
}

/** Whether an entry of `faults` is a fault that this release knows. */
export const isFault = Schema.is(Schema.Struct({ fault: Faults.schema }))

/** Whether an entry of `findings` has failed the run. */
export const isFinding = Schema.is(
  Schema.Struct({
    kind: Schema.String,
    text: Schema.String,
    count: Schema.Int,
    fails: Schema.Literal(true),
    leaves_valid: Schema.optionalKey(Schema.Boolean),
    operations: Schema.Array(
      Schema.Struct({
        client: Schema.String,
        node: Schema.String,
        f: Schema.String,
        invoked: Schema.Finite,
        completed: Schema.Finite
      })
    )
  })
)

/** A stale read depends on the consistency model, which `judge` may replace. The operations alone show it. */
const mayNeedMore = (finding: Finding): boolean =>
  finding.kind === Failures.noFinalRead ||
  finding.kind === Failures.stuck ||
  (Completeness.failsOnlyComplete(finding) && finding.kind !== "stale-read")

/** Adds the saved findings that may need more than the operations, and whose kinds the diagnosis lacks. */
export const addFindings = (diagnosis: Diagnosis, saved: ReadonlyArray<Finding>): Diagnosis => {
  const found = new Set(diagnosis.checked.flatMap(({ fails, kind }) => (fails ? [kind] : [])))
  const added = saved.filter((finding) => mayNeedMore(finding) && !found.has(finding.kind))
  return { ...diagnosis, others: [...added.map(Completeness.leaveValid), ...diagnosis.others] }
}
