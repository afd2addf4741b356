/**
 * Finds the history file in a folder that the user has named, or says why there is none.
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Path from "effect/Path"
import * as JepsenCrash from "./JepsenCrash.ts"
import * as JepsenLog from "./JepsenLog.ts"
import { forms } from "./Reader.ts"
import { FolderError } from "./RunFolder.ts"
import * as Store from "./Store.ts"

const historyFiles = ["operations.jsonl", "history.edn", "history.json", "history.jsonl"].flatMap((name) => [
  name,
  `${name}.gz`
])

const historyIn = Effect.fnUntraced(function* (folder: string) {
  const names = yield* Store.list(folder)
  const name = historyFiles.find((one) => names.includes(one))
  return name === undefined ? undefined : (yield* Path.Path).join(folder, name)
})

/** Whether a file is the history of its folder, and not, for example, an excerpt that the user has saved there. */
export const isOfItsFolder = Effect.fnUntraced(function* (
  file: string
): Effect.fn.Return<boolean, never, FileSystem.FileSystem | Path.Path> {
  const path = yield* Path.Path
  return (yield* historyIn(path.dirname(file))) === path.normalize(file)
})

const findWithHistory = (folders: ReadonlyArray<string>) =>
  Effect.findFirst(folders, (folder) => Effect.map(historyIn(folder), (file) => file !== undefined)).pipe(
    Effect.map(Option.getOrUndefined)
  )

/** Says what a folder has in place of a history. */
const explainNoHistory = Effect.fnUntraced(function* (folder: string) {
  const path = yield* Path.Path
  const names = yield* Store.list(folder)
  const run = yield* findWithHistory(names.toSorted().map((name) => path.join(folder, name)))
  if (run !== undefined) return `holds folders of runs; name one, such as ${run}`
  if (!names.includes(JepsenLog.fileName)) return `holds no history; ${forms}`
  const ending = yield* Effect.orElseSucceed(
    JepsenCrash.readEnding(path.join(folder, JepsenLog.fileName)),
    (): JepsenCrash.Ending => ({ exception: "", rejections: new Map() })
  )
  return `has no history.edn; ${JepsenCrash.explain(ending)}`
})

/**
 * The history of the newest run in Maelstrom's `store` or `store/<workload>`. It fails even if older runs have a
 * history: their verdict would say nothing about the program that ran last.
 */
const findNewest = Effect.fnUntraced(function* (store: string) {
  const [newest = store, ...others] = yield* Store.findRuns(store)
  const file = yield* historyIn(newest)
  if (file !== undefined) return file
  const older = yield* findWithHistory(others)
  const advice = older === undefined ? "" : `; to judge the last run that has a history, name ${older}`
  return yield* new FolderError({ message: `${newest}: ${yield* explainNoHistory(newest)}${advice}` })
})

/** The history file of a folder. A store stands for its newest run, and its link `latest` must not hide that run. */
export const find = Effect.fnUntraced(function* (folder: string) {
  const store = yield* Store.ofLatestLink(folder)
  if (store !== undefined) yield* findNewest(store)
  return (yield* historyIn(folder)) ?? (yield* findNewest(folder))
})
