/**
 * An index of the prefixes that are watched. Matching a key costs one lookup for each distinct prefix length, however
 * many prefixes there are.
 */
import type { Change } from "./ChangeLog.ts"

/** An index that is only read. */
export interface Prefixes {
  readonly all: ReadonlySet<string>
  /** How many of the prefixes have each length. No count is 0. */
  readonly countByLength: ReadonlyMap<number, number>
}

/** An index that its owner updates in place, in constant time. */
export interface MutablePrefixes extends Prefixes {
  readonly all: Set<string>
  readonly countByLength: Map<number, number>
}

/** Adds a prefix, unless the index has it. */
export const add = ({ all, countByLength }: MutablePrefixes, prefix: string): void => {
  if (all.has(prefix)) return
  all.add(prefix)
  countByLength.set(prefix.length, (countByLength.get(prefix.length) ?? 0) + 1)
}

/** Removes a prefix, if the index has it. */
export const remove = ({ all, countByLength }: MutablePrefixes, prefix: string): void => {
  if (!all.has(prefix)) return
  all.delete(prefix)
  const count = countByLength.get(prefix.length) ?? 0
  if (count > 1) countByLength.set(prefix.length, count - 1)
  else countByLength.delete(prefix.length)
}

/** Indexes these prefixes. */
export const make = (prefixes: ReadonlyArray<string>): MutablePrefixes => {
  const index: MutablePrefixes = { all: new Set(), countByLength: new Map() }
  for (const prefix of prefixes) add(index, prefix)
  return index
}

/** The prefixes of the keys that have changed; all of them if the changes are unknown. */
export const concernedBy = (
  { all, countByLength }: Prefixes,
  changes: ReadonlyArray<Change> | undefined
): ReadonlySet<string> => {
  if (changes === undefined) return all
  const concerned = new Set<string>()
  for (const { key } of changes) {
    for (const length of countByLength.keys()) {
      if (all.has(key.slice(0, length))) concerned.add(key.slice(0, length))
    }
  }
  return concerned
}
