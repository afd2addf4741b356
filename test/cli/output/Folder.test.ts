/**
 * What `--out` says of the files that it has written.
 */
import { assert, it } from "@effect/vitest"
import * as Folder from "../../../src/cli/output/Folder.ts"

it("--out counts folders as people do, if a signal has left it one of several runs", () => {
  const files = [{ name: "index.html", size: 1000n }]
  assert.match(Folder.report("out", [files], false).join(" "), /^written to out: 1 folder with 1 file, 1 kB,/)
  assert.match(Folder.report("out", [files, files], false).join(" "), /^written to out: 2 folders with 2 files, 2 kB,/)
})
