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

/** 1 if `a < b`, and else 0. Without a branch, which the processor would mispredict for every second random index. */
const isBelow = (a: number, b: number): number => (a - b) >>> 31

/** The position of `index` among the first `count` elements; undefined if it is not there. */
const scan = (indices: ReadonlyArray<number>, count: number, index: number): number | undefined => {
  for (let position = 0; position < count; position++) {
    if (indices[position] === index) return position
  }
  return undefined
}

/** Floyd's algorithm, in the variant that also makes every order equally likely. It draws exactly `count` numbers. */
const drawDistinct = (random: Random.Random, size: number, count: number, into: Array<number>): void => {
  const positions = count > maxScanned ? new Map<number, number>() : undefined
  for (let position = 0; position < count; position++) {
    const largest = size - count + position
    const drawn = randomIndex(random, largest + 1)
    const earlier = positions === undefined ? scan(into, position, drawn) : positions.get(drawn)
    if (earlier !== undefined) {
      into[earlier] = largest
      positions?.set(largest, earlier)
    }
    into[position] = drawn
    positions?.set(drawn, position)
  }
}

/**
 * Chooses `count` distinct indices below `size`, but neither `self` nor `except`, each of which may be {@link noIndex}.
 * It writes them to the start of `into`, and returns how many there are: fewer than `count` only if there are no
 * others. A fraction is rounded up, and a negative count or NaN chooses none.
 */
export const drawIndices = (
  random: Random.Random,
  size: number,
  count: number,
  self: number,
  except: number,
  into: Array<number>
): number => {
  const first = self === noIndex ? size : self
  const second = except === noIndex || except === self ? size : except
  const eligibleCount = size - isBelow(first, size) - isBelow(second, size)
  const wanted = count > 0 ? Math.min(Math.ceil(count), eligibleCount) | 0 : 0
  drawDistinct(random, eligibleCount, wanted, into)
  // An index is drawn as if the excluded ones were not there, and then moves up past each of them in turn.
  const secondWithoutFirst = second - isBelow(first, second)
  for (let position = 0; position < wanted; position++) {
    const drawn = into[position] ?? 0
    const pastSecond = drawn + 1 - isBelow(drawn, secondWithoutFirst)
    into[position] = pastSecond + 1 - isBelow(pastSecond, first)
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
