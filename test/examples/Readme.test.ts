import { readdirSync, readFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import { root } from "../process/Executable.ts"

const folder = `${root}/docs/examples`

it("the table in the README of the examples lists all of them", () => {
  const rows = readFileSync(`${folder}/README.md`, "utf8").matchAll(/^\| \[`(?<file>\S+\.ts)`\]\(\k<file>\)/gm)
  assert.sameMembers(
    [...rows].map(({ groups }) => groups?.["file"]),
    readdirSync(folder).filter((name) => name.endsWith(".ts"))
  )
})

it("the library needs at most 60 lines for a broadcast node with background retries", () => {
  assert.isAtMost(readFileSync(`${folder}/retries.ts`, "utf8").trimEnd().split("\n").length, 60)
})
