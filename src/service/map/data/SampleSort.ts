/**
 * Sample sort: distributes the items into buckets by evenly spaced samples, and then sorts each bucket on its own. A
 * bucket fits into the CPU's cache, and the caller can pause between two buckets.
 */
import * as Arr from "effect/Array"
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"

/** About how many items a bucket has. */
export const bucketSize = 4096

/**
 * Yields the sorted buckets in ascending order. Equal items are in the same bucket. While it distributes the items, it
 * yields empty buckets, so that the caller can bound its work.
 */
export function* sort<A>(items: ReadonlyArray<A>, compare: (a: A, b: A) => number): Iterable<ReadonlyArray<A>> {
  const isSample = (index: number): boolean => (index + 1) % bucketSize === 0
  const pivots = items.filter((_, index) => isSample(index)).toSorted(compare)
  const buckets = Arr.makeBy(pivots.length + 1, (): Array<A> => [])
  for (let index = 0; index < items.length; index++) {
    const item = Arr.getUnsafe(items, index)
    const rank = firstIndexWhere(pivots, (pivot) => compare(pivot, item) > 0)
    Arr.getUnsafe(buckets, rank).push(item)
    if (isSample(index)) yield []
  }
  for (let bucket = buckets.shift(); bucket !== undefined; bucket = buckets.shift()) yield bucket.toSorted(compare)
}

/** Sorts all items, with the pauses of {@link sort}. Items that are in order already are returned as they are. */
export function* sortAll<A>(items: Array<A>, compare: (a: A, b: A) => number): Generator<void, Array<A>> {
  if (items.every((item, index) => index === 0 || compare(items[index - 1] ?? item, item) <= 0)) return items
  const sorted: Array<A> = []
  for (const bucket of sort(items, compare)) {
    for (const item of bucket) sorted.push(item)
    yield
  }
  return sorted
}
