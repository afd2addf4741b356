/**
 * A simulated disk, for whatever keeps files by Effect's `FileSystem`.
 *
 * What was written can be read at once, but only a sync brings it to the disk, and that takes time. When the power is cut, chance
 * decides what is there of what was not synced: nothing, everything, or a part, which may have a hole. A folder has its old names then,
 * or the new ones.
 */
import * as ByteSize from "effect/ByteSize"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as PlatformError from "effect/PlatformError"
import type * as Random from "effect/Random"
import type { Gate, Time } from "./Time.ts"

/** Something that has a name on the disk. */
interface Entry {
  /** Begins a sync. What it returns ends it: then all that was there at the beginning is on the disk. */
  readonly sync: () => () => void
  /** Loses what chance does not bring to the disk. */
  readonly tear: (random: Random.Random) => void
}

class File implements Entry {
  /** The content, and room for more. */
  #bytes = new Uint8Array()
  #size = 0
  /** How much has reached the disk. That is more than there is if the file was cut since. */
  #synced = 0

  get size(): number {
    return this.#size
  }

  read(from: number, size: number): Uint8Array {
    return this.#bytes.slice(from, Math.min(from + size, this.#size))
  }

  append(bytes: Uint8Array): void {
    const end = this.#size + bytes.length
    if (end > this.#bytes.length) {
      const room = new Uint8Array(2 * end)
      room.set(this.#bytes)
      this.#bytes = room
    }
    this.#bytes.set(bytes, this.#size)
    this.#synced = Math.min(this.#synced, this.#size)
    this.#size = end
  }

  truncate(size: number): void {
    this.#size = size
  }

  sync(): () => void {
    const size = this.#size
    return () => void (this.#synced = size)
  }

  tear(random: Random.Random): void {
    const synced = this.#synced
    const place = (share: number) => synced + Math.round(share * (this.#size - synced))
    // In one of four cases nothing is there of what was not synced, and in another one everything.
    this.#size = place(Math.min(1, Math.max(0, 2 * random.nextDoubleUnsafe() - 0.5)))
    const [from, to] = [place(random.nextDoubleUnsafe()), place(random.nextDoubleUnsafe())]
    if (from < to) this.#bytes.fill(0, from, to)
    this.#synced = this.#size
  }
}

class Folder implements Entry {
  names = new Map<string, Entry>()
  #synced: ReadonlyMap<string, Entry> = this.names

  sync(): () => void {
    const names = new Map(this.names)
    return () => void (this.#synced = names)
  }

  tear(random: Random.Random): void {
    if (random.nextDoubleUnsafe() < 0.5) this.names = new Map(this.#synced)
    this.#synced = new Map(this.names)
    for (const entry of this.names.values()) entry.tear(random)
  }
}

/** A machine that has a disk, from when it starts until its power is cut. */
export interface Machine {
  readonly files: FileSystem.FileSystem
  /** Whoever uses the disk is interrupted, and nothing reaches it any more. */
  readonly cutPower: () => void
}

const unknown = Option.none()

const infoOf = ({ size }: File): FileSystem.File.Info => ({
  type: "File",
  size: ByteSize.bytes(size),
  dev: 0n,
  mode: 0,
  mtime: unknown,
  atime: unknown,
  birthtime: unknown,
  ino: unknown,
  nlink: unknown,
  uid: unknown,
  gid: unknown,
  rdev: unknown,
  blksize: unknown,
  blocks: unknown
})

const failure = (method: string, reason: PlatformError.SystemErrorTag, path: string) =>
  Effect.fail(PlatformError.systemError({ _tag: reason, module: "FileSystem", method, pathOrDescriptor: path }))

/** What simulated disks cannot do, because nobody needs it. */
const impossible = () => Effect.die(new Error("simulated disks cannot do this"))

/** An empty disk. A sync takes a time drawn uniformly from 0 to `syncTime` ms. `random` is this disk's own source of chance. */
export class Disk {
  readonly #time: Time
  readonly #random: Random.Random
  readonly #syncTime: number
  readonly #root = new Folder()

  constructor(time: Time, random: Random.Random, syncTime: number) {
    this.#time = time
    this.#random = random
    this.#syncTime = syncTime
  }

  /** Starts a machine with this disk. It notices the end of a sync through the gate. */
  start(gate: Gate): Machine {
    let hasPower = true
    const waiting = new Set<(end: Effect.Effect<void>) => void>()
    const use = <A, E>(access: () => Effect.Effect<A, E>) =>
      Effect.suspend((): Effect.Effect<A, E> => (hasPower ? access() : Effect.interrupt))

    const syncing = (entry: Entry) =>
      use(() =>
        Effect.callback<void>((resume) => {
          const end = entry.sync()
          waiting.add(resume)
          this.#time.after(this.#random.nextDoubleUnsafe() * this.#syncTime, () => {
            if (!waiting.delete(resume)) return
            end()
            gate(() => resume(Effect.void))
          })
        })
      )

    const opened = (entry: Entry): FileSystem.File => {
      const access = <A>(what: (file: File) => A) =>
        use(() => (entry instanceof File ? Effect.sync(() => what(entry)) : impossible()))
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
        sync: syncing(entry),
        read: impossible,
        seek: impossible,
        write: impossible
      }
    }

    const files = FileSystem.makeNoop({
      exists: (path) => use(() => Effect.succeed(this.#find(path) !== undefined)),
      makeDirectory: (path) =>
        use(() => {
          const [folder, name] = this.#place(path)
          if (folder === undefined) return failure("makeDirectory", "NotFound", path)
          if (folder.names.has(name)) return failure("makeDirectory", "AlreadyExists", path)
          folder.names.set(name, new Folder())
          return Effect.void
        }),
      open: (path, { flag = "r" } = {}) =>
        use(() => {
          const [folder, name] = this.#place(path)
          let entry = this.#find(path)
          if (entry === undefined) {
            if (folder === undefined || flag === "r") return failure("open", "NotFound", path)
            entry = new File()
            folder.names.set(name, entry)
          }
          if (flag === "w" && entry instanceof File) entry.truncate(0)
          return Effect.succeed(opened(entry))
        }),
      rename: (from, to) =>
        use(() => {
          const [source, old] = this.#place(from)
          const [target, name] = this.#place(to)
          const entry = source?.names.get(old)
          if (entry === undefined || target === undefined) return failure("rename", "NotFound", from)
          source?.names.delete(old)
          target.names.set(name, entry)
          return Effect.void
        })
    })

    const cutPower = () => {
      hasPower = false
      for (const resume of waiting) resume(Effect.interrupt)
      waiting.clear()
      this.#root.tear(this.#random)
    }
    return { files, cutPower }
  }

  /** What has this name. */
  #find(path: string): Entry | undefined {
    const names = path.split("/").filter((name) => name !== "" && name !== ".")
    return names.reduce<Entry | undefined>(
      (entry, name) => (entry instanceof Folder ? entry.names.get(name) : undefined),
      this.#root
    )
  }

  /** The folder in which a name is or would be; undefined if there is no such folder. */
  #place(path: string): readonly [folder: Folder | undefined, name: string] {
    const end = path.lastIndexOf("/")
    const folder = this.#find(path.slice(0, Math.max(0, end)))
    return [folder instanceof Folder ? folder : undefined, path.slice(end + 1)]
  }
}
