/**
 * The summary that `--out` prints of the written files.
 */
import { assert, it } from "@effect/vitest"
import * as Folder from "../../../src/cli/output/Folder.ts"

it("the summary uses the singular if an interrupt left only one of several runs", () => {
  const files = [{ name: "index.html", size: 1000n }]
  assert.match(Folder.summarize("out", [files], false).join(" "), /^written to out: 1 folder with 1 file, 1 kB,/)
  assert.match(
    Folder.summarize("out", [files, files], false).join(" "),
    /^written to out: 2 folders with 2 files, 2 kB,/
  )
})
