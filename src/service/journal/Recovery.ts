/**
 * Opens a journal in whatever state its last process has left it: creates it, or replays it and cuts off a torn write.
 * A journal that is refused is not changed.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import type { Entry } from "../../node/runtime/persistence/Journal.ts"
import { UnknownKind } from "../../node/runtime/persistence/UnknownKind.ts"
import * as AppendFile from "./AppendFile.ts"
import * as Folders from "./Folders.ts"
import type { Executor, Pool } from "./io/Executor.ts"
import { type JournalError, reasonOf, refusal } from "./JournalError.ts"
import * as Reader from "./Reader.ts"
import * as Records from "./Records.ts"
import * as TornWrite from "./TornWrite.ts"

/** The paths of a journal, and the settings of the node that opens it. */
export interface Target {
  readonly folder: string
  readonly path: string
  /** Where a new file is written before it is renamed to `path`. */
  readonly draftPath: string
  /** The cluster of the node; undefined if it has none. */
  readonly cluster: string | undefined
  /** The machine's boot id; empty if the system has none. */
  readonly bootId: string
  /** Whether records are acknowledged only after their fsync. */
  readonly syncsEachCommit: boolean
}

/** A journal that is ready for commits. */
export interface Opened {
  readonly file: AppendFile.AppendFile
  readonly pool: Pool
  /** The cluster that it belongs to, even if the node has none. */
  readonly cluster: string | undefined
}

/** What the lines that were replayed say about the journal itself. */
interface Metadata {
  cluster: string | undefined
  /** The boot id in the last checkpoint. */
  bootId: string | undefined
  /** The offset after the last sync marker; 0 if there is none. */
  markedBytes: number
}

/** Creates an empty journal atomically, by a rename, so that a crash cannot leave a journal without a header. */
const create = Effect.fnUntraced(function* (
  { draftPath, folder, path }: Target,
  executor: Executor,
  dirname: Folders.Dirname
) {
  const fs = yield* FileSystem.FileSystem
  // Sync existing folders too: the process that created them may have been killed before it synced them.
  yield* Folders.syncAncestors(executor, folder, dirname)
  const file = yield* fs.open(draftPath, { flag: "w", mode: Folders.fileMode })
  yield* file.writeAll(Uint8Array.of(...Records.header, ...Records.marker))
  yield* file.sync
  yield* fs.rename(draftPath, path)
}, Effect.scoped)

/** Checks the header, and returns the offset after it. */
const readHeader = Effect.fnUntraced(function* (file: AppendFile.AppendFile, { folder, path }: Target) {
  const bytes = yield* Reader.read(file.source(), 0, Math.min(file.size(), Records.maxHeaderBytes))
  const version = Records.decodeHeader(bytes)
  if (version === undefined) {
    const advice = `move ${folder} out of the data folder, or use another data folder`
    return yield* refusal(`${path} is no journal, or its first line is damaged: ${advice}`)
  }
  if (version > Records.version) {
    const versions = `version ${version}, and this program reads up to version ${Records.version}`
    return yield* refusal(`${path} has ${versions}: start a newer program, or use another folder`)
  }
  return bytes.indexOf(Records.lineFeed) + 1
})

/** Refuses the journal unless everything from its first bad line on is a torn write. */
const requireTorn = Effect.fnUntraced(function* (
  file: AppendFile.AppendFile,
  target: Target,
  metadata: Metadata,
  from: number
) {
  // A power cut can leave a hole (zeroed sectors) followed by intact records. Accept that only if a sync marker
  // precedes the hole, which could otherwise be old damage, and if the machine may have rebooted since the last
  // checkpoint.
  const isSameBoot = target.bootId !== "" && target.bootId === metadata.bootId
  const provesDamage = TornWrite.damageDetector(metadata.markedBytes > 0 && !isSameBoot)
  for (let offset = from; offset < file.size();) {
    for (const line of yield* Reader.readLines(file.source(), offset, file.size())) {
      offset = line.end
      if (!provesDamage(line)) continue
      const advice = `restore a backup, or move ${target.folder} out of the data folder to start empty`
      return yield* refusal(`${target.path} is damaged at byte ${from}, and not by an unfinished write: ${advice}`)
    }
  }
})

/** Truncates the journal at `from`, after saving the tail in a separate file. */
const cutOff = Effect.fnUntraced(function* (file: AppendFile.AppendFile, { folder, path }: Target, from: number) {
  const fs = yield* FileSystem.FileSystem
  let number = 1
  while (yield* fs.exists(`${path}.torn.${number}`)) number++
  const copyPath = `${path}.torn.${number}`
  const size = file.size()
  const copy = yield* fs.open(copyPath, { flag: "wx", mode: Folders.fileMode })
  yield* Reader.copy(file.source(), from, size, (bytes) => copy.writeAll(bytes)).pipe(
    Effect.andThen(copy.sync),
    Effect.tapError(() => Effect.ignore(fs.remove(copyPath)))
  )
  yield* Folders.sync(file.executor, folder)
  yield* file.run(AppendFile.truncate(from))
  yield* Effect.logWarning(
    `${path}: the last write was not finished; its last ${size - from} bytes are cut off, and kept in ${copyPath}`
  )
}, Effect.scoped)

/**
 * Hands each record of a component to `apply`, oldest first, and repairs a torn write. `apply` throws if it cannot use
 * a record.
 */
const replay = Effect.fnUntraced(function* (
  file: AppendFile.AppendFile,
  target: Target,
  apply: (record: Entry, bytes: number) => void
) {
  const { cluster, folder, path } = target
  const metadata: Metadata = { cluster: undefined, bootId: undefined, markedBytes: 0 }

  const unknown = ({ kind, set }: Entry) =>
    refusal(
      `${path} has a record of kind "${kind}" in the set "${set}", which this program does not know: start a newer one`
    )

  const failed = ({ kind, set }: Entry, offset: number, cause: string) =>
    refusal(
      `${path} has a record of kind "${kind}" in the set "${set}" at byte ${offset}, which cannot be replayed (${cause}): ` +
        "start the program that wrote it, or restore a backup"
    )

  const applyMetadata = (record: Entry, offset: number): JournalError | undefined => {
    const { boot, kind, name } = record
    if (kind === "checkpoint" && Predicate.isString(boot)) metadata.bootId = boot
    else if (kind === "cluster" && Predicate.isString(name)) metadata.cluster = name
    else if (kind === "checkpoint" || kind === "cluster")
      return failed(record, offset, "a field is missing or no string")
    else return unknown(record)
    if (cluster === undefined || (metadata.cluster ?? cluster) === cluster) return undefined
    const clusters = `the cluster ${JSON.stringify(metadata.cluster)}, not to ${JSON.stringify(cluster)}`
    return refusal(`${folder} belongs to ${clusters}: join that cluster, or use another folder`)
  }

  const applyRecord = (record: Entry, offset: number, bytes: number): JournalError | undefined => {
    if (record.set === Records.metadataSet) return applyMetadata(record, offset)
    try {
      return void apply(record, bytes)
    } catch (error) {
      return error instanceof UnknownKind
        ? unknown(record)
        : failed(record, offset, String(error).replaceAll(/\s+/g, " "))
    }
  }

  const repair = Effect.fnUntraced(function* (line: Reader.Line) {
    yield* requireTorn(file, target, metadata, line.offset)
    const salvaged = TornWrite.salvage(line) ?? new Uint8Array()
    const record = Records.decode(salvaged)
    const error = record && applyRecord(record, line.offset, salvaged.length + 1)
    if (error !== undefined) return yield* error
    const end = line.offset + (record === undefined ? 0 : salvaged.length)
    if (end < file.size()) yield* cutOff(file, target, end)
    if (record !== undefined) yield* file.run(AppendFile.append(Uint8Array.of(Records.lineFeed)))
  })

  for (let offset = yield* readHeader(file, target); offset < file.size();) {
    for (const line of yield* Reader.readLines(file.source(), offset, file.size())) {
      offset = line.end
      if (line.bytes.length === 0) {
        metadata.markedBytes = offset
        continue
      }
      const record = line.isComplete ? Records.decode(line.bytes) : undefined
      if (record === undefined) return yield* Effect.as(repair(line), metadata)
      const error = applyRecord(record, line.offset, line.end - line.offset)
      if (error !== undefined) return yield* error
    }
  }
  return metadata
})

/**
 * Restricts the mode of a path that other users can access. Only the path's owner may do so. A failure is just a
 * warning, because the journal still works.
 */
const restrictMode = Effect.fnUntraced(
  function* (path: string, mode: number) {
    const fs = yield* FileSystem.FileSystem
    if (((yield* fs.stat(path)).mode & 0o077) !== 0) yield* fs.chmod(path, mode)
  },
  (effect, path) =>
    Effect.catch(effect, (error) => Effect.logWarning(`${path} stays open to other users (${reasonOf(error)})`))
)

/** Makes sure that a locked folder has a journal, and no draft. */
export const prepare = Effect.fnUntraced(function* (target: Target, executor: Executor, dirname: Folders.Dirname) {
  const fs = yield* FileSystem.FileSystem
  // Remove any leftover draft first, because recovery may need its disk space.
  yield* fs.remove(target.draftPath, { force: true })
  if (!(yield* fs.exists(target.path))) yield* create(target, executor, dirname)
})

/** Opens the journal in a prepared folder, until the scope closes. All that was replayed is on disk when it returns. */
export const open = Effect.fnUntraced(function* (
  target: Target,
  pool: Pool,
  apply: (record: Entry, bytes: number) => void
) {
  const { bootId, cluster, folder, path, syncsEachCommit } = target
  const file = yield* AppendFile.open(path, pool)
  const metadata = yield* replay(file, target, apply)
  yield* restrictMode(folder, Folders.folderMode)
  yield* restrictMode(path, Folders.fileMode)
  if (metadata.cluster === undefined && cluster !== undefined) {
    yield* file.run(AppendFile.append(Records.encode([Records.clusterRecord(cluster)])))
  } else if (metadata.cluster !== undefined && cluster === undefined) {
    const name = JSON.stringify(metadata.cluster)
    yield* Effect.logWarning(`${folder} belongs to the cluster ${name}, which will get whatever this node adds to it`)
  }
  // The last process may have been killed before it had synced its records, or the name of the file.
  yield* Folders.sync(file.executor, folder)
  yield* file.run(AppendFile.sync)
  if (metadata.markedBytes < file.size()) yield* file.run(AppendFile.append(Records.marker))
  // Recovery accepts zeroed sectors only after a sync marker, so the first marker must itself be on disk.
  if (metadata.markedBytes === 0) yield* file.run(AppendFile.sync)
  if (!syncsEachCommit && metadata.bootId !== bootId) {
    yield* file.run(AppendFile.append(Records.encode([Records.checkpointRecord(bootId)])))
  }
  const opened: Opened = { file, pool, cluster: metadata.cluster ?? cluster }
  return opened
})
