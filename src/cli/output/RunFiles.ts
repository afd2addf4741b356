/**
 * The output files of a run: results as JSON, operations and messages as JSON lines, and an HTML report.
 */
import * as Zlib from "node:zlib"
import * as NodeStream from "@effect/platform-node/NodeStream"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as Stream from "effect/Stream"
import { byteLength } from "../../node/protocol/JsonText.ts"
import * as CurveCsv from "../../harness/comparison/CurveCsv.ts"
import * as ComparisonPage from "../../harness/comparison/Page.ts"
import type { Comparison } from "../../harness/comparison/Rows.ts"
import * as Epilogue from "../../harness/history/Epilogue.ts"
import * as Pending from "../../harness/history/Pending.ts"
import type * as Challenge from "../../harness/report/ChallengeText.ts"
import type { Parent } from "../../harness/report/page/Html.ts"
import { page } from "../../harness/report/page/Page.ts"
import { pageData } from "../../harness/report/page/PageData.ts"
import * as Script from "../../harness/search/Script.ts"
import * as NodeLogs from "./NodeLogs.ts"
import type { Report } from "../../harness/checker/Report.ts"
import { outline } from "../../harness/report/Summary.ts"
import type { Told } from "../../harness/drivers/Scenario.ts"

/** Lines are serialized in chunks, because all lines of a long run would exceed the maximum string length. */
const linesPerChunk = 100

const lines = (values: ReadonlyArray<unknown>): Stream.Stream<Uint8Array> =>
  Stream.fromIterable(values, { chunkSize: linesPerChunk }).pipe(
    Stream.mapArray((chunk) => [chunk.map((value) => `${JSON.stringify(value)}\n`).join("")]),
    Stream.encodeText
  )

/** Messages are gzipped from this size on. They make up nearly all of a long run's output. */
const gzipThresholdBytes = 10_000_000

/** Whether these values, as JSON lines, reach the gzip threshold. It stops counting as soon as they do. */
const shouldCompress = (values: ReadonlyArray<unknown>): boolean => {
  let size = 0
  return values.some((value) => (size += byteLength(JSON.stringify(value)) + 1) >= gzipThresholdBytes)
}

const gzip = NodeStream.pipeThroughDuplex({ evaluate: () => Zlib.createGzip() })

/** The completion marker: this file stays empty until all others are written. */
const markerFile = "results.json"
const plainMessages = "messages.jsonl"
const zippedMessages = "messages.jsonl.gz"
/** The file that holds a run as a script. */
export const scriptFile = "script.json"
/** The CSV of `spread`, with a row for each value. */
export const spreadFile = "spread.csv"
/** The infection curves of a comparison. */
export const curveFile = "curve.csv"
const files = ["index.html", scriptFile, "operations.jsonl", plainMessages, zippedMessages, markerFile]

/** Writes the files of a run into a folder, and returns their names and sizes. `command` reproduces the run. */
export const write = Effect.fnUntraced(function* (
  folder: string,
  result: Report<Told>,
  command: string,
  script?: Script.Script,
  parent?: Parent,
  challenge?: Challenge.Outcome
) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* fs.makeDirectory(folder, { recursive: true })
  const { faults, transmissions } = Epilogue.include(result.history)
  const written = Effect.fnUntraced(function* (name: string) {
    const { size } = yield* fs.stat(path.join(folder, name))
    return { name, size }
  })
  const save = (name: string, text: string) =>
    Effect.andThen(fs.writeFileString(path.join(folder, name), text), written(name))
  const saveBytes = <E>(name: string, bytes: Stream.Stream<Uint8Array, E>) =>
    Effect.andThen(Stream.run(bytes, fs.sink(path.join(folder, name))), written(name))
  yield* fs.writeFileString(path.join(folder, markerFile), "")
  const saved = [yield* save("index.html", page({ ...pageData(result, command), challenge }, parent))]
  if (script !== undefined) saved.push(yield* save(scriptFile, Script.format(script)))
  saved.push(yield* saveBytes("operations.jsonl", lines(Pending.allOperations(result.history))))
  const saveMessages = shouldCompress(transmissions)
    ? saveBytes(zippedMessages, Stream.orDie(gzip(lines(transmissions))))
    : saveBytes(plainMessages, lines(transmissions))
  saved.push(yield* saveMessages)
  const results = { scenario: result.scenario, ...outline(result), challenge, faults }
  saved.push(yield* save(markerFile, `${JSON.stringify(results, null, 2)}\n`))
  return saved
})

/**
 * Removes the files of a run and nothing else. For one of several runs, it also removes the subfolder if that is then
 * empty.
 */
export const discard = Effect.fnUntraced(function* (folder: string, isOnly: boolean) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* Effect.forEach(files, (name) => fs.remove(path.join(folder, name), { force: true }), { discard: true })
  yield* NodeLogs.discard(folder)
  if (!isOnly && (yield* fs.readDirectory(folder)).length === 0) yield* fs.remove(folder, { recursive: true })
})

/** Removes the curves that were written with the folder's page, but not a user's own file of that name. */
export const discardCurves = Effect.fnUntraced(function* (folder: string) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const read = (name: string) => Effect.orElseSucceed(fs.readFileString(path.join(folder, name)), () => "")
  const csv = yield* read(curveFile)
  if (csv === "") return
  const html = yield* read("index.html")
  if (CurveCsv.belongsToPage(csv, html)) yield* fs.remove(path.join(folder, curveFile))
})

/** Removes the files of a run that was interrupted while they were written. */
export const discardUnfinished = Effect.fnUntraced(function* (folder: string, isOnly: boolean) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const { size } = yield* fs.stat(path.join(folder, markerFile))
  if (size === 0n) yield* discard(folder, isOnly)
})

/** Writes the page that sums up several runs or variants into their parent folder. */
export const writeIndex = Effect.fnUntraced(function* (folder: string, html: string) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* fs.writeFileString(path.join(folder, "index.html"), html)
})

/** Writes the page of a comparison, and its infection curves if it has any. Returns the names of these files. */
export const writeComparison = Effect.fnUntraced(function* (
  folder: string,
  comparison: Comparison,
  origin: ComparisonPage.Origin
) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* writeIndex(folder, ComparisonPage.render(comparison, origin))
  const curves = CurveCsv.format(comparison)
  if (curves === undefined) return ["index.html"]
  const file = path.join(folder, curveFile)
  // The curves of an earlier run are gone by now, so this file is the user's.
  if (yield* fs.exists(file)) {
    yield* Console.error(
      `warning: ${file} is not from the folder's earlier run, so it is kept; move it to get the curves`
    )
    return ["index.html"]
  }
  yield* fs.writeFileString(file, curves)
  return ["index.html", curveFile]
})
