/**
 * Gives a program seeded bytes when it reads /dev/urandom or /dev/random. The program opens and reads the real device,
 * so that arguments, errors and timing are Node's own. The bytes are then overwritten before the program sees them.
 *
 * A device is recognized by its number, so it does not matter by which path the program has opened it.
 */
import fs from "node:fs"
import type { FileHandle } from "node:fs/promises"
import { targetOf } from "./Stdio.ts"

// Keep the originals, because the program may replace these functions.
const { fstatSync, statSync } = fs

type Fill = (bytes: Uint8Array) => void

/** The number of a character device. Undefined for any other file, and for one that is missing or forbidden. */
const findDeviceNumber = (stat: () => fs.Stats): number | undefined => {
  try {
    const stats = stat()
    return stats.isCharacterDevice() ? stats.rdev : undefined
  } catch {
    return undefined
  }
}

const isRandomDevice = (fd: number): boolean => {
  const number = findDeviceNumber(() => fstatSync(fd))
  const isThisDevice = (path: string) => findDeviceNumber(() => statSync(path)) === number
  return number !== undefined && ["/dev/urandom", "/dev/random"].some(isThisDevice)
}

/** The buffer of a `read`, or the buffers of a `readv`. */
type Buffers = NodeJS.ArrayBufferView | Array<NodeJS.ArrayBufferView>

/** Overwrites the `count` bytes that a read has put into `buffers`. `args` are its arguments after the descriptor. */
const overwrite = (fill: Fill, buffers: Buffers, count: number, args: ReadonlyArray<unknown>): void => {
  if (Array.isArray(buffers)) for (const buffer of buffers) fill(targetOf(buffer, []))
  else fill(targetOf(buffers, buffers === args[0] ? args.slice(1) : args).subarray(0, count))
}

const seedSync = (fill: Fill, real: Function): Function =>
  new Proxy(real, {
    apply: (_, self, [fd, ...args]) => {
      const count = Reflect.apply(real, self, [fd, ...args])
      if (isRandomDevice(fd)) overwrite(fill, args[0], count, args)
      return count
    }
  })

/** A proxy keeps the symbols that `util.promisify` looks for. */
const seedCallback = (fill: Fill, real: Function): Function =>
  new Proxy(real, {
    apply: (_, self, [fd, ...rest]) => {
      const callback = rest.at(-1)
      if (typeof callback !== "function" || !isRandomDevice(fd)) return Reflect.apply(real, self, [fd, ...rest])
      const args = rest.slice(0, -1)
      const onRead = (error: unknown, count: number, buffers: Buffers): void => {
        if (error === null) overwrite(fill, buffers, count, args)
        callback(error, count, buffers)
      }
      return Reflect.apply(real, self, [fd, ...args, onRead])
    }
  })

/** A `FileHandle` bypasses the functions of `fs`. Its streams use its method `read`. */
const seedHandle = (fill: Fill, handle: FileHandle): FileHandle => {
  const seedMethod =
    (real: Function) =>
    async (...args: Array<unknown>): Promise<unknown> => {
      const result = await Reflect.apply(real, handle, args)
      overwrite(fill, result.buffer ?? result.buffers, result.bytesRead, args)
      return result
    }
  return Object.assign(handle, { read: seedMethod(handle.read), readv: seedMethod(handle.readv) })
}

/** Replaces the functions that read files. File streams and the files of a Go program are built on them. */
export const install = (fill: Fill): void => {
  const { read, readSync, readv, readvSync } = fs
  Object.assign(fs, {
    read: seedCallback(fill, read),
    readv: seedCallback(fill, readv),
    readSync: seedSync(fill, readSync),
    readvSync: seedSync(fill, readvSync)
  })
  const { open } = fs.promises
  fs.promises.open = async (...args) => {
    const handle = await open(...args)
    return isRandomDevice(handle.fd) ? seedHandle(fill, handle) : handle
  }
}
