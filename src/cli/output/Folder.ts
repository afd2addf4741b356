/** The output folder of `--out`: checked before the runs begin, and summarized when they are done. */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import type * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"
import * as Runtime from "effect/Runtime"
import * as Folders from "../../service/journal/Folders.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import * as RunFiles from "./RunFiles.ts"

/** The output cannot be written, or would overwrite earlier runs: exit code 3. The message needs no stack trace. */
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

/** The name of the subfolder of one of several runs. */
export const nameOfRun = (seed: number): string => `seed-${seed}`

/** The folder of one run: `folder` itself for a single run, otherwise a subfolder named after the seed. */
export const pathOfRun = (folder: string, isOnly: boolean, seed: number): string =>
  isOnly ? folder : `${folder}/${nameOfRun(seed)}`

/** The name of the subfolder of the variant with this index. It is numbered, because a value may be `../a.py`. */
export const nameOfVariant = (index: number): string => `variant-${index + 1}`

const isSubfolder = (name: string): boolean => /^(seed|variant)-\d+$/.test(name)

/** Removes the files of all runs in a folder and its subfolders, and nothing else. */
const discardRuns: (
  folder: string,
  keepsFolder: boolean
) => Effect.Effect<void, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> = Effect.fnUntraced(
  function* (folder, keepsFolder) {
    const present = yield* FileSystem.FileSystem.use((fs) => fs.readDirectory(folder))
    for (const name of present.filter(isSubfolder)) yield* discardRuns(`${folder}/${name}`, false)
    yield* RunFiles.discard(folder, keepsFolder)
  }
)

/** Converts a file system error into a message about `--out`. */
export const notWritten = (folder: string, { reason }: PlatformError.PlatformError): NotWritten => {
  const why = Predicate.isError(reason.cause) ? reason.cause.message : reason.message
  return new NotWritten({ message: `--out ${folder}: cannot be written (${why})` })
}

/**
 * Creates the folder if needed, and checks that it is writable. Earlier runs in it are an error, unless `isForced`
 * removes them. `dataFiles` are further files that the command would overwrite.
 */
export const prepare = Effect.fnUntraced(function* (
  folder: string,
  isForced: boolean,
  dataFiles: ReadonlyArray<string> = []
) {
  const fs = yield* FileSystem.FileSystem
  const { dirname } = yield* Path.Path
  const present = yield* Folders.make(folder, dirname).pipe(
    Effect.andThen(fs.access(folder, { writable: true })),
    Effect.andThen(fs.readDirectory(folder)),
    Effect.mapError((error) => notWritten(folder, error))
  )
  const ownFiles = new Set(["index.html", RunFiles.scriptFile, ...dataFiles])
  const found = present.find((name) => isSubfolder(name) || ownFiles.has(name))
  if (found === undefined) return
  if (!isForced) {
    return yield* new NotWritten({
      message: `--out ${folder}: holds ${found} already; --force replaces it and any earlier run`
    })
  }
  const discardAll = Effect.andThen(RunFiles.discardCurves(folder), discardRuns(folder, true))
  yield* Effect.mapError(discardAll, (error) => notWritten(folder, error))
})

const sizeOf = (files: ReadonlyArray<Written>): string => Words.size(files.reduce((sum, { size }) => sum + size, 0n))

/** Summarizes the files that were written, for one run or several. */
export const summarize = (
  folder: string,
  runs: ReadonlyArray<ReadonlyArray<Written>>,
  isOnly: boolean
): ReadonlyArray<string> => {
  const files = runs.flat()
  const what = isOnly
    ? files.map((file) => `${file.name} ${sizeOf([file])}`).join(", ")
    : `${Words.plural(runs.length, "folder", "folders")} with ${Words.plural(files.length, "file", "files")}, ` +
      `${sizeOf(files)}, and an overview in index.html`
  return Terminal.paragraph(`written to ${folder}: ${what}`)
}
