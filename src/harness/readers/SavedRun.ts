/**
 * What `judge` takes from the `results.json` of `--out`, so that a folder gets the verdict of its run.
 *
 * Some rules need more than the operations: the messages, the liveness probes, or the list of all nodes. Their findings
 * are read from the file. So the folder of an older release gets no rule that its run did not have.
 */
import * as Schema from "effect/Schema"
import type { Diagnosis } from "../checker/Diagnosis.ts"
import * as Failures from "../checker/Failures.ts"
import type { Finding } from "../checker/Finding.ts"
import * as HungNodes from "../checker/HungNodes.ts"
import * as LostKeys from "../checker/linearizable/LostKeys.ts"
import { sharedStateKind } from "../checker/propagation/Traceability.ts"
import * as Faults from "../faults/Fault.ts"

/** The part of a run that only a folder of `--out` has. */
export interface SavedRun {
  /** Whether the run may pass although few of its requests succeeded, as most runs of a search may. */
  readonly allowsInconclusive: boolean
  readonly faults: ReadonlyArray<{ readonly fault: Faults.Fault }>
  /** The findings of the rules that `judge` does not apply again. */
  readonly findings: ReadonlyArray<Finding>
}

/** Whether an entry of `faults` is a fault that this release knows. */
export const isFault = Schema.is(Schema.Struct({ fault: Faults.schema }))

/** Whether an entry of `findings` has failed the run, by a rule that `judge` does not apply again. */
export const isFinding = Schema.is(
  Schema.Struct({
    kind: Schema.Literals([HungNodes.kind, LostKeys.kind, sharedStateKind, Failures.noFinalRead, Failures.stuck]),
    text: Schema.String,
    count: Schema.Int,
    fails: Schema.Literal(true),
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

/** Adds the saved findings whose kinds a diagnosis lacks. Of these, only `stuck` keeps a run from being valid. */
export const addFindings = (diagnosis: Omit<Diagnosis, "incomplete">, saved: ReadonlyArray<Finding>): Diagnosis => {
  const added = saved.filter(({ kind }) => diagnosis.checked.every((found) => found.kind !== kind))
  return {
    ...diagnosis,
    incomplete: added.filter(({ kind }) => kind !== Failures.stuck),
    others: [...added.filter(({ kind }) => kind === Failures.stuck), ...diagnosis.others]
  }
}
