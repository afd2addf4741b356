/**
 * Tells a record that a newer program has written from one whose replay fails for another reason.
 */
import * as Data from "effect/Data"
import type { Fact } from "./Journal.ts"

/** A component does not know the kind of a record. */
export class UnknownKind extends Data.TaggedError("UnknownKind")<{ readonly message: string }> {}

/** Returns a record of this kind, and throws {@link UnknownKind} for any other. */
export const requireKind = (record: Fact, kind: string): Fact => {
  if (record.kind !== kind) throw new UnknownKind({ message: `unknown kind of record: ${record.kind}` })
  return record
}
