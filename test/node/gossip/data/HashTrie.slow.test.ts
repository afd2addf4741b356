/** Tries match their model after many random edits. */
import { describe, it } from "@effect/vitest"
import { assertVersionsKept, Edits } from "./HashTrieModel.ts"

describe("HashTrie", () => {
  it.prop(
    "every version of 100 random tries keeps its items and the digests of its buckets",
    Edits.fields,
    (edits) => assertVersionsKept(edits),
    { arbitrary: { runs: 100, seed: 1 } }
  )
})
