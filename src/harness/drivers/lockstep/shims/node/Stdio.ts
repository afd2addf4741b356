/**
 * Replaces the standard streams. Whichever API the program reads stdin with, it gets the messages that the harness
 * sends with each step. Output is written synchronously, so that it precedes the end-of-step marker.
 */
import fs from "node:fs"
import { Socket } from "node:net"
import { Readable, Writable } from "node:stream"
import { type Channel, writeAll } from "./Channel.ts"
import type { EventLoop, Reader } from "./EventLoop.ts"

/** The paths under which a program can open its standard input. */
export const stdinPaths = new Set<unknown>(["/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"])

/** Stubs for socket members. Without the shim the standard streams are sockets, so programs may use these members. */
const socketMembers = (fd: number) => ({ fd, _handle: { setBlocking: () => 0 }, ref: () => {}, unref: () => {} })

const makeOutput = (channel: Channel, fd: number): Writable => {
  const write = (chunk: Buffer, _encoding: unknown, done: () => void) => {
    writeAll(fd, chunk)
    if (fd === 1) channel.printedBytes += chunk.length
    done()
  }
  return Object.assign(new Writable({ write }), socketMembers(fd))
}

/** Makes a stream get its data from the harness, by replacing its method `_read`. */
const feedInput = (stream: Readable, loop: EventLoop, channel: Channel): Readable => {
  let wantsData = false
  stream._read = () => {
    wantsData = true
    loop.wake()
  }
  loop.readers.add({
    // A stream with a "readable" listener reports that it is paused, although the program is reading it.
    isReading: () => wantsData && !stream.destroyed && (!stream.isPaused() || stream.listenerCount("readable") > 0),
    read: () => {
      wantsData = false
      stream.push(channel.input.shift())
    }
  })
  return stream.on("resume", loop.wake)
}

/** The libuv stream behind a socket. */
interface SocketHandle {
  readonly fd: number
  readonly reading?: boolean
  readonly setBlocking: (isBlocking: boolean) => void
}

/**
 * Diverts the sockets that a program opens on file descriptor 0, as with `new net.Socket({ fd: 0 })`. They would read
 * the raw lines of the lock-step protocol.
 */
const installSocketReads = (loop: EventLoop, channel: Channel): void => {
  const { _read: read } = Socket.prototype
  Socket.prototype._read = function (this: Socket & { readonly _handle?: SocketHandle | null }, size: number): void {
    if (this._handle?.fd !== 0) return read.call(this, size)
    // With the option `onread`, a socket bypasses its stream, and has begun to read by now.
    if (this._handle.reading === true) channel.refuse("reads standard input through a socket with the option onread")
    // The socket has made the descriptor non-blocking, so the channel would have to poll it.
    this._handle.setBlocking(true)
    feedInput(this, loop, channel)._read(size)
  }
}

/** The part of a buffer that `fs.read` or `fs.readSync` is to fill, given the arguments that follow the buffer. */
export const targetOf = (buffer: NodeJS.ArrayBufferView, [first, second]: ReadonlyArray<unknown>): Uint8Array => {
  const range: { readonly offset?: unknown; readonly length?: unknown } =
    typeof first === "object" && first !== null ? first : { offset: first, length: second }
  const offset = Number(range.offset ?? 0)
  return new Uint8Array(buffer.buffer, buffer.byteOffset + offset, Number(range.length ?? buffer.byteLength - offset))
}

/** Moves input into the target, and returns the number of bytes. */
export const takeInput = ({ input }: Channel, target: Uint8Array): number => {
  const chunk = input.shift() ?? Buffer.alloc(0)
  const count = chunk.copy(target)
  if (count < chunk.length) input.unshift(chunk.subarray(count))
  return count
}

/** Diverts the functions of `fs` that read file descriptor 0. File streams are built on them. */
const installFileReads = (loop: EventLoop, channel: Channel): void => {
  const { open, openSync, read, readSync } = fs
  const readStdinSync = (buffer: NodeJS.ArrayBufferView, ...range: Array<unknown>): number => {
    while (channel.input.length === 0) channel.wait(Infinity)
    return takeInput(channel, targetOf(buffer, range))
  }
  const readStdin = (...args: Array<unknown>): void => {
    const callback = args.pop()
    if (typeof callback !== "function") throw new TypeError('The "cb" argument must be of type function')
    // `fs.read` takes the buffer as an argument or in an options object, or else allocates one itself.
    const [first] = args
    const given = ArrayBuffer.isView(first) ? first : Reflect.get(Object(first), "buffer")
    const buffer = given ?? Buffer.alloc(16 * 1024)
    const reader: Reader = {
      isReading: () => true,
      read: () => {
        loop.readers.delete(reader)
        callback(null, takeInput(channel, targetOf(buffer, buffer === first ? args.slice(1) : args)), buffer)
      }
    }
    loop.readers.add(reader)
    loop.wake()
  }
  const openStdin = (...args: Array<unknown>): void => {
    const callback = args.at(-1)
    if (typeof callback === "function") process.nextTick(callback, null, 0)
  }
  /** Wraps `real` so that calls on stdin go to `fake`. A proxy keeps the symbols that `util.promisify` looks for. */
  const divert = <F extends object>(real: F, isStdin: (first: unknown) => boolean, fake: (...args: never) => unknown) =>
    new Proxy(real, {
      apply: (target: F & Function, self, args) =>
        isStdin(args[0]) ? Reflect.apply(fake, self, args.slice(1)) : Reflect.apply(target, self, args)
    })
  const isFd = (fd: unknown) => fd === 0
  const isPath = (path: unknown) => stdinPaths.has(path)
  Object.assign(fs, {
    open: divert(open, isPath, openStdin),
    openSync: divert(openSync, isPath, () => 0),
    read: divert(read, isFd, readStdin),
    readSync: divert(readSync, isFd, readStdinSync)
  })
  // A `FileHandle` bypasses the functions above, so it would read the raw lines of the lock-step protocol.
  const refuse = () => channel.refuse("opens standard input through fs/promises")
  Object.assign(fs.promises, { open: divert(fs.promises.open, isPath, refuse) })
}

/** Replaces the standard streams. */
export const install = (loop: EventLoop, channel: Channel): void => {
  const stdin = Object.assign(feedInput(new Readable(), loop, channel), socketMembers(0))
  const streams = { stdin, stdout: makeOutput(channel, 1), stderr: makeOutput(channel, 2) }
  for (const [name, value] of Object.entries(streams)) Object.defineProperty(process, name, { value })
  installFileReads(loop, channel)
  installSocketReads(loop, channel)
}
