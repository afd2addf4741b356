/** A trie matches a plain list of hashes, and old versions are never changed. */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as HashTrie from "../../../../src/node/gossip/data/HashTrie.ts"
import { assertVersionsKept, Edits } from "./HashTrieModel.ts"

describe("HashTrie", () => {
  it.prop(
    "every version of a trie keeps its items and the digests of its buckets, whatever later owners insert into it and remove from it",
    Edits.fields,
    (edits) => assertVersionsKept(edits),
    { arbitrary: { runs: 10, seed: 1 } }
  )

  it("items whose hashes collide are all kept, however many they are", () => {
    const owner = {}
    const trie = Arr.range(1, 300).reduce<HashTrie.HashTrie<number>>(
      (before, item) => HashTrie.insert(before, 77, item, owner),
      HashTrie.empty
    )
    assert.deepStrictEqual(HashTrie.get(trie, 77), Arr.range(1, 300))
    assert.deepStrictEqual(HashTrie.get(HashTrie.remove(trie, 77, 1, {}), 77), Arr.range(2, 300))
  })

  it("a valid bucket id is 16^n + r, with 0 ≤ r < 16^n", () => {
    assert.deepStrictEqual(
      [0, 1, 2, 15, 16, 31, 32, 256, 511, 512, 1.5, -16].filter(HashTrie.isBucket),
      [1, 16, 31, 256, 511]
    )
  })
})
