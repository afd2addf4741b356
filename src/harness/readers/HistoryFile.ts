/**
 * Finds the history file in a folder that the user has named, or says why there is none.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as JepsenCrash from "./JepsenCrash.ts"
import { forms } from "./Reader.ts"
import { FolderError, jsonLogWarnings } from "./RunFolder.ts"

const historyFiles = ["operations.jsonl", "history.edn", "history.json", "history.jsonl"].flatMap((name) => [
  name,
  `${name}.gz`
])

/** The names in a folder; none if it is no folder. */
const list = (folder: string) =>
  FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.readDirectory(folder), (): Array<string> => []))

const historyIn = Effect.fnUntraced(function* (folder: string) {
  const names = yield* list(folder)
  const name = historyFiles.find((one) => names.includes(one))
  return name === undefined ? undefined : (yield* Path.Path).join(folder, name)
})

/** Says what a folder has in place of a history. */
const explainNoHistory = Effect.fnUntraced(function* (folder: string) {
  const path = yield* Path.Path
  const names = yield* list(folder)
  for (const name of names.toSorted()) {
    const run = path.join(folder, name)
    if ((yield* historyIn(run)) !== undefined) return `holds folders of runs; name one, such as ${run}`
  }
  if (!names.includes("jepsen.log")) return `holds no history; ${forms}`
  const crash = yield* Effect.orElseSucceed(JepsenCrash.find(path.join(folder, "jepsen.log")), () => undefined)
  // The log need not give a reason: the run may have been interrupted, or may still be going on.
  const advice =
    crash === undefined
      ? "see the end of its jepsen.log for how far the run got"
      : `${JepsenCrash.describe(crash)}; see the end of its jepsen.log for that node's last output`
  return ["has no history.edn", advice, ...(yield* jsonLogWarnings(folder))].join("; ")
})

/**
 * A warning if a newer run than `latest` has begun in `store` or `store/<workload>`, or else none. Maelstrom moves the
 * link `store/current` when a run begins, and `latest` only when it stops the nodes. So `latest` is an older run while
 * a run is going on, and after Maelstrom was killed.
 */
const newerRunWarnings = Effect.fnUntraced(function* (folder: string) {
  const [fs, path] = [yield* FileSystem.FileSystem, yield* Path.Path]
  const resolve = (...parts: ReadonlyArray<string>) =>
    Effect.orElseSucceed(fs.realPath(path.join(...parts)), () => undefined)
  const real = (yield* resolve(folder)) ?? folder
  const current = (yield* resolve(real, "current")) ?? (yield* resolve(real, "..", "current"))
  if (current?.startsWith(real + path.sep) !== true || current === (yield* resolve(real, "latest"))) return []
  const isUnfinished = (yield* list(current)).includes("jepsen.log") && (yield* historyIn(current)) === undefined
  return isUnfinished ? [`the newer run ${current} ${yield* explainNoHistory(current)}`] : []
})

/** A history file, with the warnings about the folder in which it was found. */
export interface HistoryFile {
  readonly file: string
  readonly warnings: ReadonlyArray<string>
}

/**
 * The history file of a folder. Maelstrom's `store` and `store/<workload>` stand for the run that their link `latest`
 * points to, even if only older runs have a history.
 */
export const find = Effect.fnUntraced(function* (folder: string) {
  const [fs, path] = [yield* FileSystem.FileSystem, yield* Path.Path]
  const latest = path.join(folder, "latest")
  const file = (yield* historyIn(folder)) ?? (yield* historyIn(latest))
  const newerRun = yield* newerRunWarnings(folder)
  if (file === undefined) {
    const run = (yield* Effect.isSuccess(fs.readDirectory(latest))) ? latest : folder
    return yield* new FolderError({ message: [`${run}: ${yield* explainNoHistory(run)}`, ...newerRun].join("; ") })
  }
  const warnings = [...newerRun, ...(yield* jsonLogWarnings(path.dirname(file)))]
  const found: HistoryFile = { file, warnings }
  return found
})
