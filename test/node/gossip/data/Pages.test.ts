/**
 * Answering a request for a page takes bounded work, at every size of a set.
 */
import { assert, describe, it, vi } from "@effect/vitest"
import * as HashTrie from "../../../../src/node/gossip/data/HashTrie.ts"
import * as Pages from "../../../../src/node/gossip/data/Pages.ts"
import { blocklist, setOf } from "../Sets.ts"

const bounds = { message_bytes: 4000, message_values: 4096 }
const valuesPerPage = 56

describe("a page", () => {
  // At 15,000 and 20,000 nearly each of the 256 buckets is a little more than a page.
  it.each([1000, 10_000, 15_000, 20_000])(
    "a page for an empty puller reads a few pages' worth of a set of %d objects",
    (size) => {
      const set = setOf(blocklist(0, size))
      const buckets = HashTrie.split(HashTrie.root).flatMap(HashTrie.split)
      const select = vi.spyOn(set, "select")
      const { covered } = Pages.answer(
        set,
        buckets.map((bucket) => [bucket, 0, 0]),
        bounds,
        Infinity
      )
      assert.isAbove(covered, 0)
      assert.isAtMost(select.mock.calls.flat(2).length, 5 * valuesPerPage)
    }
  )
})
