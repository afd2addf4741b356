/**
 * The error for a record of an unknown kind, which a newer version of the program may have written. It lets the replay
 * distinguish such a record from a record that fails for another reason.
 */
import * as Data from "effect/Data"
import type { JournalRecord } from "./Journal.ts"

/** A component does not know the kind of a record. */
export class UnknownKind extends Data.TaggedError("UnknownKind")<{ readonly message: string }> {}

/** Returns the record if it has this kind, and throws {@link UnknownKind} otherwise. */
export const requireKind = (record: JournalRecord, kind: string): JournalRecord => {
  if (record.kind !== kind) throw new UnknownKind({ message: `unknown kind of record: ${record.kind}` })
  return record
}
