/** Runs `judge` on a history that a test has written. */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

/** Runs `judge` on a file with these contents. */
export const judge = Effect.fnUntraced(function* (flags: string, contents: string | Uint8Array) {
  const fs = yield* FileSystem.FileSystem
  const file = yield* fs.makeTempFileScoped()
  yield* fs.writeFile(file, typeof contents === "string" ? new TextEncoder().encode(contents) : contents)
  const result = yield* run(["judge", ...flags.split(" ").filter(Boolean), file])
  return { ...result, stderr: result.stderr.replaceAll(file, "FILE") }
})

/** Makes a folder with these files. */
export const folderWith = Effect.fnUntraced(function* (files: Readonly<Record<string, string>>) {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* emptyFolder
  for (const [name, text] of Object.entries(files)) {
    yield* fs.makeDirectory(`${folder}/${name.replace(/[^/]*$/, "")}`, { recursive: true })
    yield* fs.writeFileString(`${folder}/${name}`, text)
  }
  return folder
})

export const echo = (fields: object) =>
  JSON.stringify({ client: "c1", node: "n1", f: "echo", invoked: 1, completed: 2, ending: "ok", ...fields })

/** A valid history of one operation. */
export const right = echo({ request: { echo: "a" }, reply: { echo: "a" } })
