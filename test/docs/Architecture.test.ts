/**
 * The architecture page covers every top-level source folder.
 */
import { readdirSync, readFileSync } from "node:fs"
import { basename } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { root } from "../process/Executable.ts"

const foldersIn = (folder: string) =>
  readdirSync(`${root}/${folder}`, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `${folder}/${name}`)

const folders = [...["src/node", "src/service", "src/harness"].flatMap(foldersIn), "src/cli", "src/build"]

const captures = (file: string, pattern: RegExp) =>
  [...readFileSync(`${root}/${file}`, "utf8").matchAll(pattern)].map(([, captured]) => captured)

describe("the page on the architecture", () => {
  it("the architecture page lists every folder of the node, the service and the harness", () => {
    assert.sameMembers(captures("docs/internals/ARCHITECTURE.md", /\[`(src\/[\w/]+)`\]/g), folders)
  })

  it("the architecture diagram shows all of these folders except src/build", () => {
    assert.sameMembers(
      captures("docs/pictures/architecture.svg", /class="folder"[^>]*>(\w+)</g),
      folders.filter((folder) => folder !== "src/build").map((folder) => basename(folder))
    )
  })
})
