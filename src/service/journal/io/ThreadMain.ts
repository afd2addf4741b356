/**
 * The program of an I/O thread. It runs each list of operations that it receives as synchronous calls, which need no
 * thread pool, and answers with one message.
 *
 * The build bundles this program into a string, so that it needs no file at run time, and a user's bundler cannot
 * rewrite it. It does without Effect, which every thread would have to load.
 */
import * as Fs from "node:fs"
import { type MessagePort, workerData } from "node:worker_threads"
import { findMismatch, freeBytesOf, type Operation, type Outcome, type Result } from "./Operation.ts"

/** What a thread is started with. */
export interface ThreadData {
  readonly port: MessagePort
  /** One counter in shared memory: how many operations have returned. The watchdog reads it while a list runs. */
  readonly progress: Int32Array
}

/** An error of a system call as plain data, because a cloned `Error` loses `code` and `errno`. */
export interface SystemError {
  readonly code: string | undefined
  readonly errno: number | undefined
  readonly message: string
}

const { port, progress }: ThreadData = workerData

const freeBytes = (path: string): number => {
  try {
    return freeBytesOf(Fs.statfsSync(path))
  } catch {
    return Infinity
  }
}

const perform = (operation: Operation): Result => {
  switch (operation.call) {
    case "open":
      return Fs.openSync(operation.path, operation.flag, operation.mode)
    case "close":
      return Fs.closeSync(operation.fd)
    case "fdatasync":
      return Fs.fdatasyncSync(operation.fd)
    case "fsync":
      return Fs.fsyncSync(operation.fd)
    case "read": {
      const bytes = new Uint8Array(operation.length)
      return bytes.subarray(0, Fs.readSync(operation.fd, bytes, 0, bytes.length, operation.position))
    }
    case "write": {
      const { bytes, fd } = operation
      for (let written = 0; written < bytes.length;) written += Fs.writeSync(fd, bytes, written)
      return
    }
    case "truncate":
      return Fs.ftruncateSync(operation.fd, operation.size)
    case "stat": {
      const { dev, ino, size } = Fs.statSync(operation.path)
      return { id: `${dev}:${ino}`, size }
    }
    case "statfs":
      return freeBytes(operation.path)
    case "rename":
      return Fs.renameSync(operation.from, operation.to)
    case "unlink":
      return Fs.unlinkSync(operation.path)
  }
}

const performAll = (operations: ReadonlyArray<Operation>): Outcome<SystemError> => {
  const results: Array<Result> = []
  for (const operation of operations) {
    try {
      const result = perform(operation)
      const failure = findMismatch(operation, result)
      if (failure !== undefined) return { results, failure }
      results.push(result)
    } catch (error) {
      if (!(error instanceof Error)) throw error
      const { code, errno, message }: NodeJS.ErrnoException = error
      return { results, failure: { code, errno, message } }
    } finally {
      Atomics.add(progress, 0, 1)
    }
  }
  return { results }
}

/**
 * Frees the buffers that were written or read. Left to the garbage collector, tens of megabytes of them would pile up
 * in each thread.
 */
const freeBuffers = (operations: ReadonlyArray<Operation>, results: ReadonlyArray<Result>): void => {
  const written = operations.filter((operation) => operation.call === "write").map(({ bytes }) => bytes)
  const read = results.filter((result) => result instanceof Uint8Array)
  for (const { buffer } of [...written, ...read]) {
    if (buffer instanceof ArrayBuffer && !buffer.detached) buffer.transfer(0)
  }
}

port.on("message", (operations: ReadonlyArray<Operation>) => {
  const outcome = performAll(operations)
  port.postMessage(outcome)
  freeBuffers(operations, outcome.results)
})
