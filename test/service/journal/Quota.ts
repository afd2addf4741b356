/**
 * A limit on the space of a simulated disk.
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import * as PlatformError from "effect/PlatformError"

/** As Node reports a full disk and a quota that is used up. */
export const errnos = { ENOSPC: { code: "ENOSPC", errno: -28 }, EDQUOT: { code: "UNKNOWN", errno: -122 } }

export const failure = (errno: object) =>
  Effect.fail(
    PlatformError.systemError({
      _tag: "Unknown",
      module: "FileSystem",
      method: "write",
      cause: Object.assign(new Error("no room"), errno)
    })
  )

/** A file takes room until it has no name and is closed. */
interface Inode {
  size: number
  handles: number
  name: string | undefined
}

export class Quota {
  /** The least room that was ever free. */
  leastFreeBytes = Infinity
  /** How many writes have found too little room, by the name of their file. */
  readonly refusals = new Map<string | undefined, number>()
  limitBytes: number
  readonly #inodes: Array<Inode>
  readonly #errno: object

  /** `sizes` has the files that exist already. */
  constructor(limitBytes: number, sizes: Record<string, number>, errno: object = errnos.ENOSPC) {
    this.limitBytes = limitBytes
    this.#inodes = Object.entries(sizes).map(([name, size]) => ({ name, size, handles: 0 }))
    this.#errno = errno
  }

  readonly usedBytes = (): number =>
    this.#inodes.reduce((sum, { handles, name, size }) => sum + (handles > 0 || name !== undefined ? size : 0), 0)

  readonly freeBytes = (): number => Math.max(0, this.limitBytes - this.usedBytes())

  /** A write that does not fit leaves the part that does. */
  readonly enforce = (files: FileSystem.FileSystem): FileSystem.FileSystem => ({
    ...files,
    remove: (name, options) => Effect.map(files.remove(name, options), () => this.#rename(name, undefined)),
    rename: (from, to) =>
      Effect.map(files.rename(from, to), () => {
        this.#rename(to, undefined)
        this.#rename(from, to)
      }),
    open: (name, options) => Effect.flatMap(files.open(name, options), (file) => this.#track(name, file))
  })

  #rename(from: string, to: string | undefined): void {
    for (const inode of this.#inodes) if (inode.name === from) inode.name = to
  }

  #track(name: string, file: FileSystem.File) {
    const inode = this.#inodes.find((known) => known.name === name) ?? { name, size: 0, handles: 0 }
    if (!this.#inodes.includes(inode)) this.#inodes.push(inode)
    inode.handles++
    const tracked: FileSystem.File = {
      ...file,
      truncate: (size = 0) => Effect.map(file.truncate(size), () => void (inode.size = size)),
      writeAll: (bytes) =>
        Effect.suspend(() => {
          const part = bytes.subarray(0, this.freeBytes())
          inode.size += part.length
          this.leastFreeBytes = Math.min(this.leastFreeBytes, this.freeBytes())
          if (part.length === bytes.length) return file.writeAll(part)
          this.refusals.set(inode.name, (this.refusals.get(inode.name) ?? 0) + 1)
          return Effect.andThen(file.writeAll(part), failure(this.#errno))
        })
    }
    // Closing takes time, during which the file still has its room.
    const close = Effect.map(Effect.sleep(3), () => void inode.handles--)
    return Effect.as(
      Effect.addFinalizer(() => close),
      tracked
    )
  }
}
