/**
 * The nodes that `simulate` runs are the ones that the documentation shows.
 */
import { readdirSync, readFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import { root } from "../process/Executable.ts"

const source = "src/harness/programs/examples"

it.each(readdirSync(`${root}/${source}`))("docs/examples/%s is the node that simulate runs", (file) => {
  const read = (folder: string) => readFileSync(`${root}/${folder}/${file}`, "utf8")
  assert.strictEqual(read("docs/examples"), read(source), `edit ${source}/${file}, and run npm run tables`)
})
