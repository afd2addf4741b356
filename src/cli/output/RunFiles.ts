/**
 * The files of a run: results as JSON, operations and messages as JSON lines, and a page for the browser.
 */
import * as Zlib from "node:zlib"
import * as NodeStream from "@effect/platform-node/NodeStream"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as Stream from "effect/Stream"
import { byteLength } from "../../protocol/JsonText.ts"
import * as RunTable from "../../harness/report/RunTable.ts"
import { overview } from "../../harness/report/page/Overview.ts"
import { describeScenario } from "../../harness/report/page/Page.ts"
import { page } from "../../harness/report/RunPage.ts"
import * as NodeLogs from "./NodeLogs.ts"
import type { Report } from "../../harness/checker/Report.ts"
import { type Outline, outline } from "../../harness/report/Summary.ts"
import type { Told } from "../../harness/drivers/Scenario.ts"

/** How many lines are made and written at a time. All lines of a long run would be longer than a string can be. */
const linesAtOnce = 100

const lines = (values: ReadonlyArray<unknown>): Stream.Stream<Uint8Array> =>
  Stream.fromIterable(values, { chunkSize: linesAtOnce }).pipe(
    Stream.mapArray((some) => [some.map((value) => `${JSON.stringify(value)}\n`).join("")]),
    Stream.encodeText
  )

/** From this size on, in bytes, messages are compressed. They are nearly all of what is written of a long run. */
const compressedFrom = 10_000_000

/** Whether these values, written as lines, are long enough to be compressed. It stops as soon as that is certain. */
const isLong = (values: ReadonlyArray<unknown>): boolean => {
  let size = 0
  return values.some((value) => (size += byteLength(JSON.stringify(value)) + 1) >= compressedFrom)
}

const compressed = NodeStream.pipeThroughDuplex({ evaluate: () => Zlib.createGzip() })

/** The file that is empty until all others are written. */
const lastFile = "results.json"
const [plainMessages, zippedMessages] = ["messages.jsonl", "messages.jsonl.gz"]
const files = ["index.html", "operations.jsonl", plainMessages, zippedMessages, lastFile]

/** Writes the files of a run into a folder, and returns them; `command` is the command that repeats the run. */
export const write = Effect.fnUntraced(function* (folder: string, result: Report<Told>, command: string) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* fs.makeDirectory(folder, { recursive: true })
  const { faults, operations, transmissions } = result.history
  const written = Effect.fnUntraced(function* (name: string) {
    const { size } = yield* fs.stat(path.join(folder, name))
    return { name, size }
  })
  const save = (name: string, text: string) =>
    Effect.andThen(fs.writeFileString(path.join(folder, name), text), written(name))
  const saveBytes = <E>(name: string, bytes: Stream.Stream<Uint8Array, E>) =>
    Effect.andThen(Stream.run(bytes, fs.sink(path.join(folder, name))), written(name))
  yield* fs.writeFileString(path.join(folder, lastFile), "")
  return yield* Effect.all([
    save("index.html", page(result, command)),
    saveBytes("operations.jsonl", lines(operations)),
    isLong(transmissions)
      ? saveBytes(zippedMessages, Stream.orDie(compressed(lines(transmissions))))
      : saveBytes(plainMessages, lines(transmissions)),
    save(lastFile, `${JSON.stringify({ scenario: result.scenario, ...outline(result), faults }, null, 2)}\n`)
  ])
})

/** Removes the files of a run and nothing else; of one of several runs, the folder as well, if that leaves it empty. */
export const discard = Effect.fnUntraced(function* (folder: string, isOnly: boolean) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  yield* Effect.forEach(files, (name) => fs.remove(path.join(folder, name), { force: true }), { discard: true })
  yield* NodeLogs.discard(folder)
  if (!isOnly && (yield* fs.readDirectory(folder)).length === 0) yield* fs.remove(folder, { recursive: true })
})

/** Removes the files of a run that was interrupted while they were written. */
export const discardUnfinished = Effect.fnUntraced(function* (folder: string, isOnly: boolean) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const { size } = yield* fs.stat(path.join(folder, lastFile))
  if (size === 0n) yield* discard(folder, isOnly)
})

/** Writes the page over several runs into the folder that holds theirs; `command` repeats all of them. */
export const writeOverview = Effect.fnUntraced(function* (
  folder: string,
  outlines: ReadonlyArray<Outline>,
  scenario: Told,
  command: string
) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const columns = RunTable.columnData(outlines)
  const html = overview({
    scenario: describeScenario(scenario),
    command,
    columns,
    legend: RunTable.legend(outlines),
    rows: outlines.map(({ complete, seed, valid }, place) => ({
      seed,
      page: `seed-${seed}/index.html`,
      isValid: valid,
      isComplete: complete,
      numbers: columns.map(({ numbers }) => numbers[place])
    }))
  })
  yield* fs.writeFileString(path.join(folder, "index.html"), html)
})
