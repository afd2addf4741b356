/**
 * The module `fs` as a Go program sees it. Every operation is performed at once, and its callback is queued, so that
 * operations complete in the order in which they began. Standard input consists of the messages that the harness sends
 * with each step.
 */
import fs from "node:fs"
import { type Channel, writeAll } from "../node/Channel.ts"
import { stdinPaths, takeInput } from "../node/Stdio.ts"

type Callback = (error: unknown, result?: unknown) => void

/** The operations of Go's package `syscall`, apart from `open`, `read` and `write`. */
const operations = [
  ..."close fstat stat lstat fsync ftruncate truncate rename unlink mkdir rmdir readdir".split(" "),
  ..."chmod fchmod chown fchown lchown utimes link symlink readlink".split(" ")
]

const writeSync = (fd: number, bytes: Uint8Array): number => {
  writeAll(fd, bytes)
  return bytes.length
}

/** The file operations of one program. */
export class Files {
  /** What Go expects as the global `fs`. */
  readonly api: object
  readonly #channel: Channel
  readonly #completed: Array<() => void> = []
  readonly #stdinReads: Array<() => void> = []

  constructor(channel: Channel) {
    this.#channel = channel
    const delegate =
      (name: string) =>
      (...args: Array<Callback>) =>
        this.#perform(args.pop(), () => Reflect.get(fs, `${name}Sync`)(...args))
    type Transfer = (
      fd: number,
      bytes: Uint8Array,
      offset: number,
      size: number,
      at: number | null,
      done: Callback
    ) => void
    const read: Transfer = (fd, bytes, offset, size, at, done) => {
      if (fd === 0) this.#stdinReads.push(() => done(null, takeInput(channel, bytes.subarray(offset, offset + size))))
      else this.#perform(done, () => fs.readSync(fd, bytes, offset, size, at))
    }
    const write: Transfer = (fd, bytes, offset, size, at, done) =>
      this.#perform(done, () =>
        at === null ? writeSync(fd, bytes.subarray(offset, offset + size)) : fs.writeSync(fd, bytes, offset, size, at)
      )
    const delegated = Object.fromEntries(operations.map((name) => [name, delegate(name)]))
    const open = (path: string, flags: number, mode: number, done: Callback) =>
      this.#perform(done, () => (stdinPaths.has(path) ? 0 : fs.openSync(path, flags, mode)))
    this.api = { ...delegated, constants: fs.constants, open, read, write, writeSync }
  }

  /** Whether the program waits for standard input. */
  get isReading(): boolean {
    return this.#stdinReads.length > 0
  }

  /** Runs the callback of one completed operation. Returns false if no operation has completed. */
  completeNext(): boolean {
    const next = this.#completed.shift() ?? (this.#channel.input.length > 0 ? this.#stdinReads.shift() : undefined)
    next?.()
    return next !== undefined
  }

  #perform(done: Callback | undefined, operation: () => unknown): void {
    try {
      const result = operation()
      this.#completed.push(() => done?.(null, result))
    } catch (error) {
      this.#completed.push(() => done?.(error))
    }
  }
}
