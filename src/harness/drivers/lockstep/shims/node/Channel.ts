/**
 * The process's side of the lock-step protocol: blocking reads and writes on the real standard streams.
 */
import fs from "node:fs"
import { clockReadNs, formatMarker, formatRefusal, parseStep } from "../../Protocol.ts"

// Keep the originals, because the shim later replaces some of these functions.
const { readSync, writeSync } = fs
const { wait } = Atomics

/** After this many readings of the clock in one step, the program is taken to be spinning on it. */
const maxClockReadsPerStep = 1000

const lineFeed = 0x0a

/** Performs a system call until it succeeds: the program may have made a standard stream non-blocking. */
const blocking = (call: () => number): number => {
  for (;;) {
    try {
      return call()
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "EAGAIN")) throw error
      wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)
    }
  }
}

/** Writes all of the bytes to a file descriptor. */
export const writeAll = (fd: number, bytes: Uint8Array): void => {
  for (let offset = 0; offset < bytes.length;) offset += blocking(() => writeSync(fd, bytes, offset))
}

/** This process's end of the lock-step protocol: its virtual time, and its pending input. */
export class Channel {
  /** What the program has not read yet from its standard input. */
  readonly input: Array<Buffer> = []
  /** How much the program has written to `process.stdout`. */
  printedBytes = 0
  readonly #buffer = Buffer.allocUnsafeSlow(64 * 1024)
  #nowNs = 0
  /** The wall clock minus the monotonic clock. */
  #wallOffsetNs = 0n
  #clockReads = 0

  /** Shows the harness that the shim is loaded, and waits for the first step. */
  constructor() {
    this.wait(Infinity)
  }

  /** The monotonic clock, for the shim's own use: reading it takes no time. */
  get nowNs(): number {
    return this.#nowNs
  }

  /** Reads the monotonic clock for the program. */
  readMonotonicNs(): number {
    if (++this.#clockReads > maxClockReadsPerStep) this.reportBusy()
    return (this.#nowNs += clockReadNs)
  }

  /** Reads the wall clock for the program. */
  readWallNs(): bigint {
    return BigInt(this.readMonotonicNs()) + this.#wallOffsetNs
  }

  /** Reads the wall clock for the program, in whole ms. */
  readWallMs(): number {
    return Number(this.readWallNs() / 1_000_000n)
  }

  /** Ends the step, and blocks until there is input or `untilNs` has come. */
  wait(untilNs: number): void {
    writeAll(1, Buffer.from(formatMarker(untilNs)))
    this.#beginStep()
  }

  /** Ends the step although there is more to do, so that a little time passes. */
  reportBusy(): void {
    this.wait(0)
  }

  /**
   * Tells the harness that the program cannot go on in virtual time, and blocks until the process is killed. It does
   * not throw, because the program could catch an exception.
   */
  refuse(reason: string): never {
    writeAll(1, Buffer.from(formatRefusal(reason)))
    for (;;) this.#readLine()
  }

  #beginStep(): void {
    const { line, nowNs, wallNs } = parseStep(this.#readLine())
    this.#nowNs = Math.max(this.#nowNs, nowNs)
    this.#wallOffsetNs = wallNs - BigInt(nowNs)
    this.#clockReads = 0
    if (line !== undefined) this.input.push(Buffer.from(`${line}\n`, "latin1"))
  }

  /**
   * Reads a line as Latin-1, which preserves its bytes. The harness sends one line per step, so a read never goes past
   * the line feed.
   */
  #readLine(): string {
    for (let text = ""; ;) {
      const count = blocking(() => readSync(0, this.#buffer))
      // The harness is gone. Exit handlers of the program must not run: they may wait for the harness.
      if (count === 0) process.kill(process.pid, "SIGKILL")
      text += this.#buffer.toString("latin1", 0, count)
      if (this.#buffer[count - 1] === lineFeed) return text
    }
  }
}
