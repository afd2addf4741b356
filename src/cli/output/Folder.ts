/** The folder that `--out` names: checked before the runs begin, and reported when they are done. */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"
import * as Runtime from "effect/Runtime"
import * as Folders from "../../journal/Folders.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Words from "../../text/Words.ts"
import * as RunFiles from "./RunFiles.ts"

/** The files of runs cannot be written, or not without writing over others: exit code 3. The message says it all. */
export class NotWritten extends Data.TaggedError("NotWritten")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** A file that was written. */
export interface Written {
  readonly name: string
  /** In bytes. */
  readonly size: bigint
}

/** The folder of a run: the given one, or, if the run is one of several, one in there that is named after its seed. */
export const place = (folder: string, isOnly: boolean, seed: number): string =>
  isOnly ? folder : `${folder}/seed-${seed}`

/** Says why a folder cannot be written. */
export const refusal = (folder: string, { reason }: PlatformError.PlatformError): NotWritten => {
  const why = Predicate.isError(reason.cause) ? reason.cause.message : reason.message
  return new NotWritten({ message: `--out ${folder}: cannot be written (${why})` })
}

/** Makes the folder if there is none, and checks that it can be written. Runs that it holds are removed if that is forced. */
export const prepare = Effect.fnUntraced(function* (folder: string, isForced: boolean) {
  const fs = yield* FileSystem.FileSystem
  const present = yield* Folders.make(folder).pipe(
    Effect.andThen(fs.access(folder, { writable: true })),
    Effect.andThen(fs.readDirectory(folder)),
    Effect.mapError((error) => refusal(folder, error))
  )
  const seeds = present.filter((name) => /^seed-\d+$/.test(name))
  if (seeds.length === 0 && !present.includes("index.html")) return
  if (!isForced) {
    return yield* new NotWritten({ message: `--out ${folder}: holds a run already; --force replaces it` })
  }
  yield* RunFiles.discard(folder, true).pipe(
    Effect.andThen(Effect.forEach(seeds, (name) => RunFiles.discard(`${folder}/${name}`, false))),
    Effect.mapError((error) => refusal(folder, error))
  )
})

const sizeOf = (files: ReadonlyArray<Written>): string => Words.size(files.reduce((sum, { size }) => sum + size, 0n))

/** What was written: the files of a run, or of each of several. */
export const report = (
  folder: string,
  runs: ReadonlyArray<ReadonlyArray<Written>>,
  isOnly: boolean
): ReadonlyArray<string> => {
  const files = runs.flat()
  const what = isOnly
    ? files.map((file) => `${file.name} ${sizeOf([file])}`).join(", ")
    : `${Words.plural(runs.length, "folder", "folders")} with ${Words.plural(files.length, "file", "files")}, ` +
      `${sizeOf(files)}, and index.html over all`
  return Terminal.paragraph(`written to ${folder}: ${what}`)
}
