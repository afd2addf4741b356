/**
 * Uniform sampling without replacement, in time that grows only with the size of the sample. A node with very many
 * peers samples them in this way, and so does `spread`.
 */
import { memoize } from "effect/Function"
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import { randomIndex } from "../../runtime/environment/RandomIndex.ts"
import * as NodeIndex from "./NodeIndex.ts"
import { maxScanned } from "./PeerSet.ts"

/** Stands for no index, where an index may be excluded. */
export const noIndex = -1

/**
 * Turns an index that was drawn as if `excluded` were not there into the real index. It has no branch, which the
 * processor would mispredict for every second random index.
 */
const skip = (index: number, excluded: number): number => index + ((excluded - 1 - index) >>> 31)

/** The position of `index` among the first `count` elements; undefined if it is not there. */
const scan = (indices: ReadonlyArray<number>, count: number, index: number): number | undefined => {
  for (let position = 0; position < count; position++) {
    if (indices[position] === index) return position
  }
  return undefined
}

/** Like {@link scan}, in constant time. `positions` may have stale entries, as in Briggs and Torczon's sparse set. */
const lookUp = (
  indices: ReadonlyArray<number>,
  count: number,
  index: number,
  positions: Int32Array
): number | undefined => {
  const position = positions[index] ?? count
  return position < count && indices[position] === index ? position : undefined
}

/** Chooses one index below `size` other than `self`. It is {@link drawIndices} for the common case of one peer. */
export const drawOther = (random: Random.Random, size: number, self: number): number =>
  skip(randomIndex(random, size - 1), self)

/**
 * Chooses `count` distinct indices below `size`, but neither `self` nor `except`, each of which may be {@link noIndex}.
 * It writes them to the start of `into`, and returns how many there are: fewer than `count` only if there are no
 * others. A fraction is rounded up, and a negative count or NaN chooses none.
 *
 * This is Floyd's algorithm, in the variant that also makes every order equally likely. It draws one number an index.
 * A large sample needs `size` integers of scratch space, whose contents do not matter. A frequent caller passes its
 * own.
 */
export const drawIndices = (
  random: Random.Random,
  size: number,
  count: number,
  self: number,
  except: number,
  into: Array<number>,
  scratch?: Int32Array
): number => {
  const first = self === noIndex ? size : self
  const second = except === noIndex || except === self ? size : except
  // The place of `second` in the list without `first`.
  const secondAmongRest = second - ((first - second) >>> 31)
  const eligibleCount = size - Number(first < size) - Number(second < size)
  const wanted = count > 0 ? Math.min(Math.ceil(count), eligibleCount) : 0
  const positions = wanted > maxScanned ? (scratch ?? new Int32Array(size)) : undefined
  for (let position = 0; position < wanted; position++) {
    const rangeSize = eligibleCount - wanted + position + 1
    const drawn = skip(skip(randomIndex(random, rangeSize), secondAmongRest), first)
    const earlier = positions === undefined ? scan(into, position, drawn) : lookUp(into, position, drawn, positions)
    if (earlier !== undefined) {
      // No earlier draw had the largest index in its range.
      const largest = skip(skip(rangeSize - 1, secondAmongRest), first)
      into[earlier] = largest
      if (positions !== undefined) positions[largest] = earlier
    }
    into[position] = drawn
    if (positions !== undefined) positions[drawn] = position
  }
  return wanted
}

/** Memoized, because all nodes of a simulation share one list. */
const distinctOf = memoize((nodes: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> => {
  const indices = NodeIndex.of(nodes)
  return indices.size === nodes.length ? nodes : [...indices.keys()]
})

/**
 * Chooses peers among `nodes`, with the same promises as `Ring.take`.
 *
 * The list is first rotated by `rotation` places. That leaves a random sample uniform. But if `random` is a test's
 * constant stub, a caller that rotates further each time still gets round to other peers, as on a ring.
 */
export const take = (
  nodes: ReadonlyArray<NodeId>,
  self: NodeId,
  count: number,
  except: NodeId | undefined,
  random: Random.Random,
  rotation = 0
): ReadonlyArray<NodeId> => {
  const distinct = distinctOf(nodes)
  const size = distinct.length
  const rotatedIndexOf = (node: NodeId | undefined): number => {
    const index = node === undefined ? undefined : NodeIndex.of(distinct).get(node)
    return index === undefined ? noIndex : (index + size - (rotation % size)) % size
  }
  const indices: Array<number> = []
  drawIndices(random, size, count, rotatedIndexOf(self), rotatedIndexOf(except), indices)
  return indices.map((index) => distinct[(index + rotation) % size] ?? "")
}
