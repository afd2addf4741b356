/**
 * A simulated disk, exposed as Effect's `FileSystem`.
 *
 * A write is readable at once, but only an fsync makes it durable, and that takes time. A power cut keeps a random part
 * of the unsynced data: a file may end anywhere within it, and its sectors may read as zeros. A directory keeps either
 * its synced entries or its latest ones.
 *
 * A disk records every fsync, so it can produce a backup as of any earlier time.
 */
import * as ByteSize from "effect/ByteSize"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as PlatformError from "effect/PlatformError"
import type * as Random from "effect/Random"
import { sectorBytes } from "../../../service/journal/TornWrite.ts"
import type { Gate, Time } from "../time/Time.ts"

/** A file or a folder. */
interface Inode {
  readonly number: number
  readonly size: number
  /**
   * Begins an fsync, and returns a function to call with the time at which it completes. The fsync covers only what was
   * written before it began.
   */
  readonly beginSync: () => (nowMs: number) => void
  /** A copy of the content that was durable at `atMs`. */
  readonly backup: (atMs: number) => Inode
  /** Discards a random part of the unsynced data. */
  readonly tear: (random: Random.Random) => void
}

/** What a completed fsync has made durable. */
type Synced<Content> = Content & { readonly atMs: number }

class File implements Inode {
  readonly number: number
  /** The content, and spare capacity. */
  #bytes = new Uint8Array()
  #size = 0
  /** The durable size. It exceeds the size after a truncation that is not synced. */
  #syncedSize = 0
  /**
   * The completed fsyncs, oldest first. They refer to the file's buffer instead of copying it, so synced bytes must
   * never be overwritten in place.
   */
  readonly #syncs: Array<Synced<{ readonly bytes: Uint8Array; readonly size: number }>> = []

  constructor(number: number) {
    this.number = number
  }

  get size(): number {
    return this.#size
  }

  read(from: number, size: number): Uint8Array {
    return this.#bytes.slice(from, Math.min(from + size, this.#size))
  }

  append(bytes: Uint8Array): void {
    const end = this.#size + bytes.length
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(2 * end)
      grown.set(this.#bytes)
      this.#bytes = grown
    }
    this.#bytes.set(bytes, this.#size)
    this.#syncedSize = Math.min(this.#syncedSize, this.#size)
    this.#size = end
  }

  truncate(size: number): void {
    this.#bytes = this.#bytes.slice()
    this.#size = size
  }

  beginSync(): (nowMs: number) => void {
    const bytes = this.#bytes
    const size = this.#size
    return (atMs) => {
      this.#syncedSize = size
      this.#syncs.push({ atMs, bytes, size })
    }
  }

  backup(atMs: number): File {
    const synced = this.#syncs.findLast((sync) => sync.atMs <= atMs)
    const copy = new File(this.number)
    if (synced !== undefined) copy.append(synced.bytes.subarray(0, synced.size))
    copy.beginSync()(-Infinity)
    return copy
  }

  tear(random: Random.Random): void {
    const synced = this.#syncedSize
    // One time in four nothing of the unsynced bytes is kept, and one time in four all of them.
    const keptFraction = Math.min(1, Math.max(0, 2 * random.nextDoubleUnsafe() - 0.5))
    this.#size = synced + Math.round(keptFraction * (this.#size - synced))
    for (let sector = synced - (synced % sectorBytes); sector < this.#size; sector += sectorBytes) {
      if (random.nextDoubleUnsafe() < 0.25) this.#bytes.fill(0, Math.max(sector, synced), sector + sectorBytes)
    }
    this.#syncedSize = this.#size
  }
}

class Folder implements Inode {
  readonly number: number
  readonly size = 0
  entries = new Map<string, Inode>()
  #syncedEntries: ReadonlyMap<string, Inode> = new Map()
  /** The completed fsyncs, oldest first. */
  readonly #syncs: Array<Synced<{ readonly entries: ReadonlyMap<string, Inode> }>> = []

  constructor(number: number) {
    this.number = number
  }

  beginSync(): (nowMs: number) => void {
    const entries = new Map(this.entries)
    return (atMs) => {
      this.#syncedEntries = entries
      this.#syncs.push({ atMs, entries })
    }
  }

  backup(atMs: number): Folder {
    const synced = this.#syncs.findLast((sync) => sync.atMs <= atMs)
    const copy = new Folder(this.number)
    for (const [name, inode] of synced?.entries ?? []) copy.entries.set(name, inode.backup(atMs))
    copy.beginSync()(-Infinity)
    return copy
  }

  tear(random: Random.Random): void {
    if (random.nextDoubleUnsafe() < 0.5) this.entries = new Map(this.#syncedEntries)
    this.#syncedEntries = new Map(this.entries)
    for (const inode of this.entries.values()) inode.tear(random)
  }
}

/** A machine with a disk, from boot until power loss. */
export interface Machine {
  readonly files: FileSystem.FileSystem
  /** Interrupts every pending and later use of `files`, and discards a random part of the unsynced data. */
  readonly cutPower: () => void
}

const unknown = Option.none()

const infoOf = (inode: Inode): FileSystem.File.Info => ({
  type: inode instanceof File ? "File" : "Directory",
  size: ByteSize.bytes(inode.size),
  ino: Option.some(BigInt(inode.number)),
  dev: 0n,
  mode: 0,
  mtime: unknown,
  atime: unknown,
  birthtime: unknown,
  nlink: unknown,
  uid: unknown,
  gid: unknown,
  rdev: unknown,
  blksize: unknown,
  blocks: unknown
})

const failure = (method: string, reason: PlatformError.SystemErrorTag, path: string) =>
  Effect.fail(PlatformError.systemError({ _tag: reason, module: "FileSystem", method, pathOrDescriptor: path }))

/** Stub for the operations that the journal does not use. */
const unsupported = () => Effect.die(new Error("simulated disks cannot do this"))

/** The parent of a path on a simulated disk, whose root is `.`. */
export const dirname = (path: string): string => path.split("/").slice(0, -1).join("/") || "."

/** An initially empty disk. An fsync takes a uniform time from 0 to `maxSyncMs`. `random` must not be shared. */
export class Disk {
  readonly #time: Time
  readonly #random: Random.Random
  readonly #maxSyncMs: number
  #root = new Folder(0)
  #lastInode = 0

  constructor(time: Time, random: Random.Random, maxSyncMs: number) {
    this.#time = time
    this.#random = random
    this.#maxSyncMs = maxSyncMs
  }

  /** A new disk with the data that was durable on this disk at `atMs`, in ms since the start. */
  backup(atMs: number): Disk {
    const copy = new Disk(this.#time, this.#random, this.#maxSyncMs)
    copy.#root = this.#root.backup(atMs)
    copy.#lastInode = this.#lastInode
    return copy
  }

  /** Boots a machine with this disk. Fsync completions pass through the gate, so a paused process sees them late. */
  start(gate: Gate): Machine {
    let hasPower = true
    const pendingSyncs = new Set<(result: Effect.Effect<void>) => void>()
    const powered = <A, E>(access: () => Effect.Effect<A, E>) =>
      Effect.suspend((): Effect.Effect<A, E> => (hasPower ? access() : Effect.interrupt))

    const sync = (inode: Inode) =>
      powered(() =>
        Effect.callback<void>((resume) => {
          const complete = inode.beginSync()
          pendingSyncs.add(resume)
          this.#time.after(this.#random.nextDoubleUnsafe() * this.#maxSyncMs, () => {
            if (!hasPower) return
            complete(this.#time.now)
            gate(() => {
              if (pendingSyncs.delete(resume)) resume(Effect.void)
            })
          })
        })
      )

    const handleOf = (inode: Inode): FileSystem.File => {
      const access = <A>(use: (file: File) => A) =>
        powered(() => (inode instanceof File ? Effect.sync(() => use(inode)) : unsupported()))
      return {
        [FileSystem.FileTypeId]: FileSystem.FileTypeId,
        readAlloc: (size, { position = 0n } = {}) =>
          access((file) => {
            const bytes = file.read(Number(position), size)
            return bytes.length === 0 ? Option.none() : Option.some(bytes)
          }),
        writeAll: (bytes) => access((file) => file.append(bytes)),
        truncate: (size = 0) => access((file) => file.truncate(size)),
        stat: access(infoOf),
        sync: sync(inode),
        read: unsupported,
        seek: unsupported,
        write: unsupported
      }
    }

    const files = FileSystem.makeNoop({
      exists: (path) => powered(() => Effect.succeed(this.#find(path) !== undefined)),
      stat: (path) =>
        powered(() => {
          const inode = this.#find(path)
          return inode === undefined ? failure("stat", "NotFound", path) : Effect.succeed(infoOf(inode))
        }),
      makeDirectory: (path) =>
        powered(() => {
          const [folder, name] = this.#split(path)
          if (folder === undefined) return failure("makeDirectory", "NotFound", path)
          if (folder.entries.has(name)) return failure("makeDirectory", "AlreadyExists", path)
          folder.entries.set(name, new Folder(++this.#lastInode))
          return Effect.void
        }),
      open: (path, { flag = "r" } = {}) =>
        powered(() => {
          const [folder, name] = this.#split(path)
          let inode = this.#find(path)
          if (inode === undefined) {
            if (folder === undefined || flag === "r") return failure("open", "NotFound", path)
            inode = new File(++this.#lastInode)
            folder.entries.set(name, inode)
          }
          if (flag === "w" && inode instanceof File) inode.truncate(0)
          return Effect.succeed(handleOf(inode))
        }),
      remove: (path, { force = false } = {}) =>
        powered(() => {
          const [folder, name] = this.#split(path)
          return folder?.entries.delete(name) === true || force ? Effect.void : failure("remove", "NotFound", path)
        }),
      rename: (from, to) =>
        powered(() => {
          const [source, oldName] = this.#split(from)
          const [target, newName] = this.#split(to)
          const inode = source?.entries.get(oldName)
          if (inode === undefined || target === undefined) return failure("rename", "NotFound", from)
          source?.entries.delete(oldName)
          target.entries.set(newName, inode)
          return Effect.void
        })
    })

    const cutPower = () => {
      hasPower = false
      for (const resume of pendingSyncs) resume(Effect.interrupt)
      pendingSyncs.clear()
      this.#root.tear(this.#random)
    }
    return { files, cutPower }
  }

  #find(path: string): Inode | undefined {
    const names = path.split("/").filter((name) => name !== "" && name !== ".")
    return names.reduce<Inode | undefined>(
      (inode, name) => (inode instanceof Folder ? inode.entries.get(name) : undefined),
      this.#root
    )
  }

  /** Splits a path into its parent folder (undefined if that does not exist) and its base name. */
  #split(path: string): readonly [parent: Folder | undefined, name: string] {
    const parent = this.#find(dirname(path))
    return [parent instanceof Folder ? parent : undefined, path.slice(path.lastIndexOf("/") + 1)]
  }
}
