/**
 * Writes what the documentation takes from the code: the tables of flags and import paths, and the examples that
 * `simulate` runs.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Tables from "./Tables.ts"

const main = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  for (const document of Tables.documents) {
    yield* fs.writeFileString(document, Tables.update(yield* fs.readFileString(document)))
  }
  yield* fs.copy("src/harness/programs/examples", "docs/examples", { overwrite: true })
})

main.pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
