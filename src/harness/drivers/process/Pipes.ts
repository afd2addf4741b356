/**
 * Spawns processes whose standard streams are pipes, as under Maelstrom.
 *
 * What Node.js calls a pipe is a Unix socket, and on Linux a process cannot open a socket by a name such as
 * `/dev/stderr`. Node.js has no binding for `pipe(2)`, but an unlinked FIFO is the same thing. Other operating systems
 * can open sockets by such names, so sockets are used there. Sockets are also the fallback if FIFOs cannot be created.
 */
import { type ChildProcess, execFileSync, spawn, type SpawnOptions } from "node:child_process"
import { closeSync, constants, mkdtempSync, openSync, rmSync } from "node:fs"
import { Socket } from "node:net"
import { platform, tmpdir } from "node:os"
import { join } from "node:path"
import type { Readable, Writable } from "node:stream"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"

/** A child process, with the parent's ends of its standard streams. */
export interface Spawned {
  readonly child: ChildProcess
  readonly stdin: Writable
  readonly stdout: Readable
  readonly stderr: Readable
}

/** The file descriptors of a pipe. */
interface Pipe {
  readonly read: number
  readonly write: number
}

/** The pipes of one process. */
type Stdio = readonly [stdin: Pipe, stdout: Pipe, stderr: Pipe]

/** How many processes get their pipes from one call of `mkfifo`, which blocks the event loop for a few ms. */
const batchSize = 8

const closeAll = (pipes: ReadonlyArray<Pipe>): void => {
  for (const { read, write } of pipes) {
    closeSync(read)
    closeSync(write)
  }
}

/**
 * Opens both ends of a FIFO. Opening one end blocks until the other end is open, so a temporary read-write descriptor
 * is opened first.
 */
const openFifo = (path: string): Pipe => {
  const both = openSync(path, constants.O_RDWR)
  try {
    return { read: openSync(path, constants.O_RDONLY), write: openSync(path, constants.O_WRONLY) }
  } finally {
    closeSync(both)
  }
}

/** Creates the pipes of {@link batchSize} processes. Throws if it cannot. */
const createBatch = (): Array<Stdio> => {
  const folder = mkdtempSync(join(tmpdir(), "maelstrom-gossip-"))
  const opened: Array<Pipe> = []
  const open = (index: number): Pipe => {
    const pipe = openFifo(join(folder, String(index)))
    opened.push(pipe)
    return pipe
  }
  try {
    const names = Array.from({ length: 3 * batchSize }, (_, index) => String(index))
    execFileSync("mkfifo", names, { cwd: folder, stdio: "ignore" })
    return Array.from({ length: batchSize }, (_, index) => [open(3 * index), open(3 * index + 1), open(3 * index + 2)])
  } catch (error) {
    closeAll(opened)
    throw error
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Spawns a process on these pipes, and takes ownership of their descriptors. */
const spawnOn = (stdio: Stdio, file: string, args: ReadonlyArray<string>, options: SpawnOptions): Spawned => {
  const [input, output, log] = stdio
  const childEnds = [input.read, output.write, log.write]
  const spawned = Result.try(() => spawn(file, args, { ...options, stdio: childEnds }))
  if (Result.isFailure(spawned)) {
    closeAll(stdio)
    throw spawned.failure
  }
  // Close the parent's copies of the child's ends. Otherwise the parent would never see EOF on the child's output.
  for (const fd of childEnds) closeSync(fd)
  const stdin = new Socket({ fd: input.write, readable: false, writable: true })
  const reader = ({ read }: Pipe) => new Socket({ fd: read, readable: true, writable: false })
  const child = spawned.success.once("exit", () => stdin.destroy())
  return { child, stdin, stdout: reader(output), stderr: reader(log) }
}

const spawnOnSockets = (file: string, args: ReadonlyArray<string>, options: SpawnOptions): Spawned => {
  const child = spawn(file, args, { ...options, stdio: ["pipe", "pipe", "pipe"] })
  // Without free descriptors, Node.js returns a child that has no streams.
  if (!Predicate.isObject(child.stdin)) {
    child.on("error", constVoid)
    throw new Error("too many files are open; raise ulimit -n, or start fewer nodes")
  }
  return { child, stdin: child.stdin, stdout: child.stdout, stderr: child.stderr }
}

/** Makes a function that spawns processes, and throws as `spawn` does. All pipes are closed with the scope. */
export const makeSpawner = Effect.gen(function* () {
  let spare: Array<Stdio> = []
  let hasFifos = platform() === "linux"
  const streams = new Set<Readable | Writable>()
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      closeAll(spare.splice(0).flat())
      for (const stream of streams) stream.destroy()
    })
  )
  return (file: string, args: ReadonlyArray<string>, options: SpawnOptions): Spawned => {
    if (hasFifos && spare.length === 0) {
      spare = Result.getOrElse(Result.try(createBatch), () => [])
      hasFifos = spare.length > 0
    }
    const stdio = spare.pop()
    const spawned = stdio === undefined ? spawnOnSockets(file, args, options) : spawnOn(stdio, file, args, options)
    for (const stream of [spawned.stdin, spawned.stdout, spawned.stderr]) {
      streams.add(stream)
      stream.once("close", () => streams.delete(stream))
    }
    return spawned
  }
})
