/**
 * The documentation shows every room of the code.
 */
import { readdirSync, readFileSync } from "node:fs"
import { basename } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { root } from "../process/Executable.ts"

const foldersIn = (folder: string) =>
  readdirSync(`${root}/${folder}`, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `${folder}/${name}`)

const rooms = foldersIn("src").flatMap((folder) => (folder === "src/harness" ? foldersIn(folder) : [folder]))

const captures = (file: string, pattern: RegExp) =>
  [...readFileSync(`${root}/${file}`, "utf8").matchAll(pattern)].map(([, captured]) => captured)

describe("the page on the architecture", () => {
  it("the page on the architecture lists every room of src", () => {
    assert.sameMembers(captures("docs/ARCHITECTURE.md", /\[`(src\/[\w/]+)`\]/g), rooms)
  })

  it("the page on the architecture has a picture of all rooms but the one that only builds", () => {
    assert.sameMembers(
      captures("docs/architecture.svg", /class="room"[^>]*>(\w+)</g),
      rooms.filter((room) => room !== "src/build").map((room) => basename(room))
    )
  })
})
