/**
 * Measures every figure in the documentation, and writes the tables and charts in `docs/`.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Sections from "../tables/Sections.ts"
import * as Absence from "./Absence.ts"
import * as Frontier from "./Frontier.ts"
import * as Glomers from "./Glomers.ts"
import * as Laws from "./Laws.ts"
import * as Partitions from "./Partitions.ts"
import * as Profiles from "./Profiles.ts"

const folder = "docs/pictures"

/** Replaces these tables of a page. Its prose stays. */
const update = Effect.fnUntraced(function* (page: string, tables: Readonly<Record<string, string>>) {
  const fs = yield* FileSystem.FileSystem
  const path = `docs/${page}`
  yield* fs.writeFileString(path, Sections.update(yield* fs.readFileString(path), "npm run figures", tables))
})

const main = Effect.gen(function* () {
  const { rows, text: profiles } = yield* Profiles.standard
  yield* update("reference/FIGURES.md", {
    profiles,
    sizes: yield* Profiles.bySize,
    exponential: yield* Profiles.exponential,
    clocks: yield* Profiles.clocks,
    absence: yield* Absence.table,
    intervals: yield* Frontier.draw(folder, rows)
  })
  yield* Laws.draw(folder)
  yield* Partitions.draw(folder)
  yield* update("tester/GLOMERS.md", { broadcasts: yield* Glomers.broadcastTable, others: yield* Glomers.otherTable })
})

NodeRuntime.runMain(Effect.provide(main, NodeServices.layer))
