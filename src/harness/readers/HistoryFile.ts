/**
 * Finds the history file in a folder that the user has named, or says why there is none.
 */
import * as Effect from "effect/Effect"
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
export const isOfItsFolder = Effect.fnUntraced(function* (file: string) {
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
  const message = yield* Effect.orElseSucceed(
    JepsenCrash.findMessage(path.join(folder, JepsenLog.fileName)),
    () => undefined
  )
  // The log need not give a reason: the run may have been interrupted, or may still be going on.
  return message === undefined
    ? "has no history.edn; see the end of its jepsen.log for how far the run got"
    : `has no history.edn; ${JepsenCrash.explain(message)}`
})

/**
 * The history file of a folder. Maelstrom's `store` and `store/<workload>` stand for their newest run, even if only
 * older runs have a history: their verdict would say nothing about the program that ran last.
 */
export const find = Effect.fnUntraced(function* (folder: string) {
  const own = yield* historyIn(folder)
  if (own !== undefined) return own
  const [newest = folder, ...others] = yield* Store.findRuns(folder)
  const file = yield* historyIn(newest)
  if (file !== undefined) return file
  const older = yield* findWithHistory(others)
  const advice = older === undefined ? "" : `; to judge the last run that has a history, name ${older}`
  return yield* new FolderError({ message: `${newest}: ${yield* explainNoHistory(newest)}${advice}` })
})
