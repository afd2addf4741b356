/**
 * Loads the history for `judge` from a file, a run's folder or standard input. `harness/readers` parses the formats.
 */
import { createReadStream } from "node:fs"
import * as NodeStream from "@effect/platform-node/NodeStream"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Path from "effect/Path"
import type * as PlatformError from "effect/PlatformError"
import * as Predicate from "effect/Predicate"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import type * as Workloads from "../../harness/workload/Workloads.ts"
import * as Process from "../Process.ts"
import * as HistoryFile from "../../harness/readers/HistoryFile.ts"
import * as Invalid from "../../harness/readers/Invalid.ts"
import * as Numbers from "../../harness/history/Numbers.ts"
import * as Reader from "../../harness/readers/Reader.ts"
import * as Restore from "../../harness/readers/Restore.ts"
import * as RunFolder from "../../harness/readers/RunFolder.ts"

/** A history that is ready to be checked. */
export interface Loaded extends Restore.Restored {
  /** The name of its file, for messages. */
  readonly source: string
  /** Warnings from reading the history, to be shown to the user. */
  readonly warnings: ReadonlyArray<string>
  /** The run that produced the history, if the history's folder describes that run. */
  readonly run: RunFolder.Run | undefined
}

/** Converts an error in a history to one that names its file. */
export const refuse = (source: string, error: Invalid.Invalid): Process.UsageError =>
  Process.usage(`${source}: ${Numbers.unseal(Invalid.format(error))}`)

/** The error for a history whose bytes cannot be read. */
export const unreadable = (cause: unknown): Invalid.Invalid =>
  new Invalid.Invalid({ reason: Predicate.isError(cause) ? cause.message : String(cause) })

const toInvalid = ({ reason }: PlatformError.PlatformError): Invalid.Invalid =>
  unreadable(reason.cause ?? reason.message)

/** `FileSystem.stream` seeks, so it cannot read a pipe such as `/dev/stdin` or `<(zcat …)`. */
const streamFile = (file: string): Stream.Stream<Uint8Array, Invalid.Invalid> =>
  NodeStream.fromReadable({ evaluate: () => createReadStream(file), onError: unreadable })

/** A history that has not been read yet. */
export interface Input {
  readonly source: string
  readonly bytes: Stream.Stream<Uint8Array, Invalid.Invalid>
  readonly run: RunFolder.Run | undefined
  /** The workload according to the saved run in the history's folder, or else according to that folder's path. */
  readonly workload: Workloads.Name | undefined
}

const openStandardInput = Effect.fnUntraced(function* (isNamed: boolean) {
  const { stdin, stdinIsTerminal } = yield* Stdio.Stdio
  if (!isNamed && (yield* stdinIsTerminal)) {
    return yield* Process.usage(`name a history, or pipe one in; ${Reader.forms}`)
  }
  const input: Input = {
    source: "standard input",
    bytes: Stream.mapError(stdin, toInvalid),
    run: undefined,
    workload: undefined
  }
  return input
})

const openPath = Effect.fnUntraced(
  function* (path: string) {
    const fs = yield* FileSystem.FileSystem
    const { type } = yield* Effect.mapError(fs.stat(path), (error) => refuse(path, toInvalid(error)))
    const isFolder = type === "Directory"
    // A run's history gets the same verdict whether the user names the file or its folder.
    const usesFolder = isFolder || (yield* HistoryFile.isOfItsFolder(path))
    const file = usesFolder ? yield* HistoryFile.find(isFolder ? path : (yield* Path.Path).dirname(path)) : path
    const run = usesFolder ? yield* RunFolder.readRun(file, !isFolder) : undefined
    const workload = run?.workload ?? (usesFolder ? yield* RunFolder.workloadInPath(file) : undefined)
    const input: Input = { source: file, bytes: streamFile(file), run, workload }
    return input
  },
  Effect.catchTag("FolderError", ({ message }) => Process.usage(message))
)

/** Finds the history at a path, or on standard input if the path is `-` or absent. */
export const open = Effect.fnUntraced(function* (path: Option.Option<string>) {
  return Option.isNone(path) || path.value === "-"
    ? yield* openStandardInput(Option.isSome(path))
    : yield* openPath(path.value)
})

/** Reads a history. Without `given`, it finds out the workload. */
export const load = Effect.fnUntraced(function* (input: Input, given: Workloads.Name | undefined) {
  const { run, source } = input
  const named = Effect.mapError((error: Invalid.Invalid) => refuse(source, error))
  const { operations, warnings } = yield* named(Reader.read(input.bytes, run?.cluster))
  const known = given ?? input.workload
  const isEmpty = operations.length === 0
  if (isEmpty && known === undefined) {
    return yield* refuse(source, new Invalid.Invalid({ reason: "holds no operations; to judge it even so, give -w" }))
  }
  const restored = yield* named(Effect.fromResult(Restore.restore(operations, known)))
  const loaded: Loaded = { ...restored, source, run, warnings: isEmpty ? ["holds no operations"] : warnings }
  return loaded
})
