/** Sets match their model in many random trees of versions. */
import { describe, it } from "@effect/vitest"
import { assertVersionsMatch, VersionTree } from "./GSetModel.ts"

describe("GSet", () => {
  it.prop(
    "every set in 200 random trees of versions matches a plain list",
    VersionTree.fields,
    (tree) => assertVersionsMatch(tree),
    { arbitrary: { runs: 200, seed: 1 } }
  )
})
