/**
 * The documentation's links resolve, and lead to every page. Package.slow.test.ts checks them in the package too.
 */
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "@effect/vitest"
import { root } from "../process/Executable.ts"
import { findBroken, foldersOfUsers, resolves, targetsOf } from "./Links.ts"

const pagesLinkedBy = (document: string) => targetsOf(root, document).map((target) => target.replace(/#.*/, ""))

it("the documentation links to files and headings that exist", () => {
  assert.deepStrictEqual(findBroken(root, ["*.md", "docs/**/*.md"]), [])
})

it("the pages that errors, help and comments name exist", () => {
  const files = globSync(["{src,test,docs}/**/*.{ts,mjs,py}", ".ci/*", ".oxlintrc.mjs"], { cwd: root })
  const named = files.flatMap((file) =>
    Array.from(readFileSync(join(root, file), "utf8").matchAll(/docs\/[\w/-]*[A-Z]\.md(#[\w-]+)?/g), ([page]) => ({
      file,
      page
    }))
  )
  assert.isNotEmpty(named)
  assert.deepStrictEqual(
    named.filter(({ page }) => !resolves(root, page)),
    []
  )
})

it("the documentation's images lie in one folder", () => {
  const images = globSync(["*.md", "docs/**/*.md"], { cwd: root })
    .flatMap(pagesLinkedBy)
    .filter((target) => /\.(svg|png)$/.test(target))
  assert.sameMembers([...new Set(images)], globSync("docs/pictures/*", { cwd: root }))
})

it.each([...foldersOfUsers, "internals"])(
  "the README links to the first page of docs/%s, which links to the others",
  (name) => {
    const first = name === "internals" ? "docs/internals/ARCHITECTURE.md" : `docs/${name}/README.md`
    assert.include(pagesLinkedBy("README.md"), first)
    assert.includeMembers([first, ...pagesLinkedBy(first)], globSync(`docs/${name}/*.md`, { cwd: root }))
  }
)
