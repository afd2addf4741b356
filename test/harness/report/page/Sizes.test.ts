/**
 * Size budgets for the scripts in the pages, which users store and share. Raising a limit should be a deliberate
 * decision.
 */
import { readFileSync } from "node:fs"
import { gzipSync } from "node:zlib"
import { assert, it } from "@effect/vitest"

it.each([
  { name: "the viewer of a run", file: "View", limit: 30_000 },
  { name: "the engine of the playground", file: "Worker", limit: 200_000 }
])("$name has at most $limit bytes compressed", ({ file, limit }) => {
  const size = gzipSync(readFileSync(`build/page/${file}.js.txt`)).length
  assert.isAbove(size, 1000)
  assert.isAtMost(size, limit)
})
