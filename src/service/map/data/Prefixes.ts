/**
 * An index of the prefixes that are watched. Matching a key costs one lookup for each distinct prefix length, however
 * many prefixes there are.
 */
import type { Change } from "./ChangeLog.ts"

/** Immutable. */
export interface Prefixes {
  readonly all: ReadonlySet<string>
  readonly lengths: ReadonlyArray<number>
}

/** Indexes these prefixes. */
export const make = (prefixes: ReadonlyArray<string>): Prefixes => ({
  all: new Set(prefixes),
  lengths: [...new Set(prefixes.map(({ length }) => length))]
})

/** The prefixes of the keys that have changed; all of them if the changes are unknown. */
export const concernedBy = (
  { all, lengths }: Prefixes,
  changes: ReadonlyArray<Change> | undefined
): ReadonlySet<string> => {
  if (changes === undefined) return all
  const concerned = new Set<string>()
  for (const { key } of changes) {
    for (const length of lengths) if (all.has(key.slice(0, length))) concerned.add(key.slice(0, length))
  }
  return concerned
}
