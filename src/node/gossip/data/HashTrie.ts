/**
 * A Merkle trie over 52-bit hashes: every node has the digest of all hashes below it. So the digest of a bucket costs
 * O(log n), and no insertion ever rehashes more than one leaf.
 *
 * The trie is persistent, with transients as in Clojure. An update copies the nodes on its path, but changes in place
 * the nodes that were created under the same {@link Owner}. So to keep a version of the trie unchanged, never use its
 * owner again. Successive versions of a leaf share the same arrays for as long as updates only append to them.
 */
import * as Arr from "effect/Array"
import * as Digest from "./Digest.ts"

/**
 * A bucket is the set of hashes for which `hash % m === r`, where m is a power of 16. It is written as the number m +
 * r. So bucket 1 has all hashes, and buckets 16 to 31 each have a sixteenth of them. Buckets are part of the wire
 * protocol.
 */
export type Bucket = number

/** The bucket of all hashes. */
export const root: Bucket = 1

/** Into how many buckets a bucket is split. */
export const arity = 16

/** The modulus of a bucket. */
export const modulusOf = (bucket: Bucket): number => {
  let modulus = 1
  while (modulus * arity <= bucket) modulus *= arity
  return modulus
}

/** Whether a number names a bucket. */
export const isBucket = (number: number): boolean =>
  Number.isSafeInteger(number) && number >= root && number < 2 * modulusOf(number)

/** The 16 sub-buckets of a bucket. A bucket that covers only a single hash has none. */
export const split = (bucket: Bucket): ReadonlyArray<Bucket> => {
  const modulus = modulusOf(bucket)
  if (modulus === Digest.modulus) return []
  return Array.from({ length: arity }, (_, digit) => (arity + digit) * modulus + (bucket - modulus))
}

/** A token for one series of in-place updates, whose intermediate versions are not retained. */
export type Owner = object

/** Items by their hashes. Several items may have the same hash. */
export interface HashTrie<A> {
  readonly owner: Owner | undefined
  count: number
  sum: number
  /** Undefined in a leaf. */
  children: Array<HashTrie<A>> | undefined
  /**
   * Only a leaf has hashes, and an item for each hash. Later versions of the leaf append to the same arrays, so only
   * the first `count` entries belong to this version.
   */
  hashes: Array<number>
  items: Array<A>
}

/**
 * A leaf with more hashes than this is split. With smaller leaves, the trie would take more memory than its items.
 * Larger leaves would take longer to copy.
 */
const maxLeafSize = 128

/** The empty trie. It has no owner, so it is never mutated. */
export const empty: HashTrie<never> = { owner: undefined, count: 0, sum: 0, children: undefined, hashes: [], items: [] }

/** The child that a hash belongs to, in a node that stands for a remainder modulo `modulus`. */
const digitOf = (hash: number, modulus: number): number => (hash / modulus) & (arity - 1)

const editable = <A>(node: HashTrie<A>, owner: Owner): HashTrie<A> => {
  if (node.owner === owner) return node
  const { children, count, hashes, items, sum } = node
  return { owner, count, sum, children: children?.slice(), hashes, items }
}

const hashesOf = <A>({ count, hashes }: HashTrie<A>): Array<number> => hashes.slice(0, count)
const itemsOf = <A>({ count, items }: HashTrie<A>): Array<A> => items.slice(0, count)

const insertAt = <A>(trie: HashTrie<A>, modulus: number, hash: number, item: A, owner: Owner): HashTrie<A> => {
  const node = editable(trie, owner)
  // Copy the arrays before appending if they belong to `empty`, or if another version has already appended to them.
  if (node.children === undefined && (node.count === 0 || node.count < node.hashes.length)) {
    node.hashes = hashesOf(node)
    node.items = itemsOf(node)
  }
  node.count++
  node.sum = Digest.plus(node.sum, hash)
  if (node.children !== undefined) {
    const digit = digitOf(hash, modulus)
    node.children[digit] = insertAt(node.children[digit] ?? empty, modulus * arity, hash, item, owner)
    return node
  }
  node.hashes.push(hash)
  node.items.push(item)
  if (node.count <= maxLeafSize || modulus === Digest.modulus) return node
  const branch = editable<A>(empty, owner)
  branch.children = Array.from({ length: arity }, () => empty)
  node.items.forEach((moved, index) => insertAt(branch, modulus, node.hashes[index] ?? 0, moved, owner))
  return branch
}

/** Adds an item, even if another one has the same hash. */
export const insert = <A>(trie: HashTrie<A>, hash: number, item: A, owner: Owner): HashTrie<A> =>
  insertAt(trie, 1, hash, item, owner)

/** Splits items by the child that their hashes belong to. It counts first, so that no array has spare capacity. */
const partition = <A>({ hashes, items }: Pick<HashTrie<A>, "hashes" | "items">, modulus: number) => {
  const counts = Arr.replicate(0, arity)
  for (const hash of hashes) counts[digitOf(hash, modulus)] = (counts[digitOf(hash, modulus)] ?? 0) + 1
  const parts = counts.map((count) => ({ hashes: Array<number>(count), items: Array<A>(count), filled: 0 }))
  items.forEach((item, index) => {
    const hash = hashes[index] ?? 0
    const part = Arr.getUnsafe(parts, digitOf(hash, modulus))
    part.hashes[part.filled] = hash
    part.items[part.filled++] = item
  })
  return parts
}

/**
 * Builds the trie that inserting these items would give, several times as fast. It takes over the two arrays, and
 * yields after each child of a large node, so that the caller can pause.
 */
export function* load<A>(all: Pick<HashTrie<A>, "hashes" | "items">, modulus = 1): Generator<void, HashTrie<A>> {
  const { hashes, items } = all
  const count = items.length
  if (count === 0) return empty
  if (count <= maxLeafSize || modulus === Digest.modulus)
    return { owner: undefined, count, sum: hashes.reduce(Digest.plus, 0), children: undefined, hashes, items }
  const children: Array<HashTrie<A>> = []
  for (const part of partition(all, modulus)) {
    children.push(yield* load(part, modulus * arity))
    if (count > maxLeafSize * arity ** 2) yield
  }
  const sum = children.reduce((total, child) => Digest.plus(total, child.sum), 0)
  return { owner: undefined, count, sum, children, hashes: empty.hashes, items: empty.items }
}

/** The deepest node that has all hashes with this remainder modulo `modulus`. */
const descend = <A>(trie: HashTrie<A>, remainder: number, modulus: number): HashTrie<A> => {
  let node = trie
  for (let level = 1; level < modulus && node.children !== undefined; level *= arity) {
    node = node.children[digitOf(remainder, level)] ?? empty
  }
  return node
}

/** The items with this hash: none or one, unless hashes collide. */
export const get = <A>(trie: HashTrie<A>, hash: number): ReadonlyArray<A> => {
  const { count, hashes, items } = descend(trie, hash, Digest.modulus)
  return hashes.includes(hash) ? items.filter((_, index) => hashes[index] === hash && index < count) : []
}

const removeAt = <A>(trie: HashTrie<A>, modulus: number, hash: number, index: number, owner: Owner): HashTrie<A> => {
  if (trie.count === 1) return empty
  const node = editable(trie, owner)
  if (node.children === undefined) {
    node.hashes = hashesOf(node)
    node.items = itemsOf(node)
    node.hashes.splice(index, 1)
    node.items.splice(index, 1)
  } else {
    const digit = digitOf(hash, modulus)
    node.children[digit] = removeAt(node.children[digit] ?? empty, modulus * arity, hash, index, owner)
  }
  node.count--
  node.sum = Digest.minus(node.sum, hash)
  return node
}

/** Removes an item by identity, if it is present. */
export const remove = <A>(trie: HashTrie<A>, hash: number, item: A, owner: Owner): HashTrie<A> => {
  const { count, items } = descend(trie, hash, Digest.modulus)
  const index = items.indexOf(item)
  return index === -1 || index >= count ? trie : removeAt(trie, 1, hash, index, owner)
}

/** Visits the leaves of a trie, in no useful order. */
function* leaves<A>(trie: HashTrie<A>): Iterable<HashTrie<A>> {
  const stack = [trie]
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    if (node.children === undefined) yield node
    else stack.push(...node.children)
  }
}

/** All items, in no useful order. */
export function* values<A>(trie: HashTrie<A>): Iterable<A> {
  for (const leaf of leaves(trie)) yield* itemsOf(leaf)
}

/** The hashes in a bucket. */
export const hashesIn = <A>(trie: HashTrie<A>, bucket: Bucket): ReadonlyArray<number> => {
  const modulus = modulusOf(bucket)
  const node = descend(trie, bucket - modulus, modulus)
  // A leaf may hold more than the bucket.
  if (node.children === undefined) return hashesOf(node).filter((hash) => hash % modulus === bucket - modulus)
  const hashes: Array<number> = []
  for (const leaf of leaves(node)) {
    for (const hash of hashesOf(leaf)) hashes.push(hash)
  }
  return hashes
}

/** The digest of the hashes in a bucket. */
export const digestOf = <A>(trie: HashTrie<A>, bucket: Bucket): Digest.Digest => {
  const modulus = modulusOf(bucket)
  const node = descend(trie, bucket - modulus, modulus)
  if (node.children !== undefined) return { count: node.count, sum: node.sum }
  const hashes = hashesIn(trie, bucket)
  return { count: hashes.length, sum: hashes.reduce(Digest.plus, 0) }
}
