/**
 * A sorted map with O(1) copies: a copy-on-write B+ tree, from the package `sorted-btree`.
 *
 * Only this module names that package. The build bundles it into the library, which has no dependencies of its own.
 */
import * as Tree from "sorted-btree"
import * as Diff from "sorted-btree/extended/diffAgainst.js"

/** Mutable. To keep a version, change only its clones. */
export interface SortedMap<K, V> {
  readonly size: number
  get(key: K): V | undefined
  set(key: K, value: V): boolean
  delete(key: K): boolean
  deleteRange(low: K, high: K, includeHigh: boolean): number
  minKey(): K | undefined
  nextHigherKey(key: K | undefined): K | undefined
  nextLowerKey(key: K): K | undefined
  /** The iterators begin at a key, or else at the first. They do not survive a change. */
  keys(from?: K): IterableIterator<K>
  values(from?: K): IterableIterator<V>
  clone(): this
}

/** A sorted map whose keys are all that it holds. Its values are not `undefined`, because the package's diff miscounts those. */
export type SortedSet<K> = SortedMap<K, true>

/** The default export of a CommonJS module. Node nests it one level deeper than bundlers do. */
const defaultOf = <A extends object>(module: { readonly default: A | { readonly default: A } }): A =>
  "default" in module.default ? module.default.default : module.default

const BTree = defaultOf(Tree)
const diffAgainst = defaultOf(Diff)

/** An empty map in this order. */
export const make = <K, V = true>(compare: (a: K, b: K) => number): SortedMap<K, V> =>
  new BTree<K, V>(undefined, compare)

/** The keys that `after` has and `before` has not. It skips what both still share, so it costs what has changed. */
export const addedKeys = <K>(before: SortedSet<K>, after: SortedSet<K>): ReadonlyArray<K> => {
  const added: Array<K> = []
  if (before !== after && before instanceof BTree && after instanceof BTree) {
    diffAgainst<K, true, never>(after, before, (key) => void added.push(key))
  }
  return added
}

/** Orders texts by UTF-16 code units, and numbers by size. */
export const ascending = <A extends string | number>(a: A, b: A): number => (a < b ? -1 : a > b ? 1 : 0)
