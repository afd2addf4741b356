/** Compares tries with a model: a plain set of their items. */
import { deepStrictEqual } from "node:assert/strict"
import * as Arr from "effect/Array"
import * as Schema from "effect/Schema"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import * as HashTrie from "../../../../src/node/gossip/data/HashTrie.ts"

const below = (limit: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limit - 1 }))

/** The root, a bucket at each depth that this hash is in, and their siblings. */
const bucketsAround = (hash: number): ReadonlyArray<HashTrie.Bucket> => [
  HashTrie.root,
  ...Arr.range(0, 12).flatMap((depth) => HashTrie.split(16 ** depth + (hash % 16 ** depth)))
]

const isIn = (bucket: HashTrie.Bucket) => {
  const modulus = 16 ** (Arr.range(0, 13).findLast((depth) => 16 ** depth <= bucket) ?? 0)
  return (hash: number) => hash % modulus === bucket - modulus
}

const candidates = Arr.range(0, 1000).map((item) => ({ item, hash: Digest.hash(item) }))

const ascending = (numbers: Iterable<number>) => Float64Array.from(numbers).toSorted()

// Node's own assertion, because vitest's takes five times as long.
const assertMatches = (trie: HashTrie.HashTrie<number>, items: ReadonlySet<number>) => {
  deepStrictEqual(ascending(HashTrie.values(trie)), ascending(items))
  deepStrictEqual(
    candidates.filter(({ hash, item }) => HashTrie.get(trie, hash).length !== Number(items.has(item))),
    []
  )
  const hashes = [...items].map(Digest.hash)
  for (const bucket of bucketsAround(hashes[0] ?? 0)) {
    const inside = hashes.filter(isIn(bucket))
    deepStrictEqual(ascending(HashTrie.hashesIn(trie, bucket)), ascending(inside))
    deepStrictEqual(HashTrie.digestOf(trie, bucket), { count: inside.length, sum: inside.reduce(Digest.plus, 0) })
  }
}
export const Edits = Schema.Struct({
  batches: Schema.Array(
    Schema.Struct({ from: below(600), count: below(400), removes: Schema.Boolean, back: below(3) })
  ).check(Schema.isMaxLength(6))
})

export const assertVersionsKept = ({ batches }: typeof Edits.Type) => {
  const versions: Array<readonly [HashTrie.HashTrie<number>, ReadonlySet<number>]> = []
  for (const { back, count, from, removes } of batches) {
    const [base, had] = versions.at(-1 - back) ?? [HashTrie.empty, []]
    let trie: HashTrie.HashTrie<number> = base
    const items = new Set<number>(had)
    const owner = {}
    for (const item of Arr.range(from, from + count)) {
      if (removes) trie = HashTrie.remove(trie, Digest.hash(item), item, owner)
      else if (!items.has(item)) trie = HashTrie.insert(trie, Digest.hash(item), item, owner)
      if (removes) items.delete(item)
      else items.add(item)
    }
    versions.push([trie, new Set(items)])
  }
  for (const [version, expected] of versions) assertMatches(version, expected)
}
