/**
 * A sorted map with O(1) copies: a copy-on-write B+ tree, from the package `sorted-btree`.
 *
 * Only this module names that package. The build bundles it into the library, which has no dependencies of its own.
 */
import * as Tree from "sorted-btree"
import { bulkLoad } from "sorted-btree/extended/bulkLoad.js"

/** Mutable. To preserve a state, clone the map, and change only the clone. */
export interface SortedMap<K, V> {
  readonly size: number
  get(key: K): V | undefined
  set(key: K, value: V): boolean
  delete(key: K): boolean
  minKey(): K | undefined
  nextHigherKey(key: K | undefined): K | undefined
  nextLowerKey(key: K): K | undefined
  /** The iterators begin at `from`, or else at the first key. Changing the map invalidates them. */
  keys(from?: K): IterableIterator<K>
  values(from?: K): IterableIterator<V>
  clone(): this
}

/** A sorted set: a sorted map of which only the keys matter. `set` allocates no arrays for `undefined` values. */
export type SortedSet<K> = SortedMap<K, undefined>

/** The default export of a CommonJS module. Node nests it one level deeper than bundlers do. */
const defaultOf = <A extends object>(module: { readonly default: A | { readonly default: A } }): A =>
  "default" in module.default ? module.default.default : module.default

const BTree = defaultOf(Tree)

/** The most entries in a node of a tree. */
const maxNodeSize = 32

/** An empty map in this order. */
export const make = <K, V = undefined>(compare: (a: K, b: K) => number): SortedMap<K, V> =>
  new BTree<K, V>(undefined, compare, maxNodeSize)

/**
 * Builds a map in linear time. The keys must be strictly ascending, and each has the value at the same index. Unlike
 * `set`, `bulkLoad` gives each leaf an array of values, even if all are `undefined`.
 */
export const fromSorted = <K, V>(keys: Array<K>, values: Array<V>, compare: (a: K, b: K) => number): SortedMap<K, V> =>
  bulkLoad(keys, values, maxNodeSize, compare)

/** Orders texts by UTF-16 code units, and numbers by size. */
export const ascending = <A extends string | number>(a: A, b: A): number => (a < b ? -1 : a > b ? 1 : 0)
