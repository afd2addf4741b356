/**
 * Runs a Go program that was built to WebAssembly in lock-step: `node go.cjs wasm_exec.js node.wasm [argument...]`.
 *
 * Such a program has one thread, and gets its clocks, timers, randomness and files from JavaScript. So Go's runtime and
 * its own `wasm_exec.js` run unchanged, and even the order of goroutines, `select` and maps follows from the seed.
 */
import { readFileSync } from "node:fs"
import path from "node:path"
import { runInThisContext } from "node:vm"
import { seedVariable } from "../../Protocol.ts"
import { TimerQueue } from "../../TimerQueue.ts"
import { Channel } from "../node/Channel.ts"
import * as Randomness from "../node/Randomness.ts"
import { Files } from "./Files.ts"
import * as Stubs from "./Stubs.ts"

/** The functions that Go's runtime imports. Their arguments and results are on its stack. */
type Imports = Record<string, (stackPointer: number) => void>

/** What `wasm_exec.js` defines. */
declare class Go {
  argv: ReadonlyArray<string>
  env: NodeJS.ProcessEnv
  exit: (code: number) => void
  readonly mem: DataView
  /** The runtime's imports are under `go` before Go 1.21, and under `gojs` since then. */
  readonly importObject: { readonly go?: Imports; readonly gojs?: Imports }
  _pendingEvent: { readonly id: number }
  _resume(): void
  run(instance: object): Promise<void>
}

/** An export of the WebAssembly module that starts or resumes the Go program. */
type Entry = (...args: Array<number>) => void

/** Node's types lack WebAssembly. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: Record<"run" | "resume", Entry> }
}

interface Timer {
  readonly deadlineNs: number
  readonly run: () => void
}

const [, , support = "", program = "", ...args] = process.argv
Randomness.install(Number(process.env[seedVariable]))
const channel = new Channel()
const files = new Files(channel)
const timers = new TimerQueue<Timer>()

Object.assign(globalThis, {
  path,
  fs: files.api,
  fetch: () => channel.refuse("makes an HTTP request"),
  setTimeout: (run: () => void, delayMs: number): Timer => {
    const timer = { deadlineNs: channel.nowNs + delayMs * 1e6, run }
    timers.add(timer)
    return timer
  },
  clearTimeout: (timer: Timer | undefined) => timer !== undefined && timers.remove(timer)
})
runInThisContext(readFileSync(support, "utf8"), { filename: support })

const go = new Go()
go.argv = [program, ...args]
// Drop long variables, because Go has only 8 kB for its arguments and environment. Also drop variables that differ
// between runs, so that the program's memory is the same in each run.
go.env = Object.fromEntries(
  Object.entries(process.env).filter(
    ([name]) => !/^(MAELSTROM_(LOCKSTEP_.*|GOSSIP_TRIAL)$|npm_|LS_COLORS$|.*PATH$)/.test(name)
  )
)
go.exit = (code) => process.exit(code)

const imports: Imports = {
  ...(go.importObject.gojs ?? go.importObject.go),
  "runtime.nanotime1": (sp) => go.mem.setBigInt64((sp >>> 0) + 8, BigInt(channel.readMonotonicNs()), true),
  // The clock of `wasm_exec.js` has only whole ms, so ids from `UnixNano` would collide, unlike in a native build.
  "runtime.walltime": (sp) => {
    const wallNs = channel.readWallNs()
    go.mem.setBigInt64((sp >>> 0) + 8, wallNs / 1_000_000_000n, true)
    go.mem.setInt32((sp >>> 0) + 16, Number(wallNs % 1_000_000_000n), true)
  }
}
const refusingStubs =
  (entry: Entry): Entry =>
  (...values) => {
    try {
      entry(...values)
    } catch (thrown) {
      const stub = Stubs.findTrapped(thrown)
      if (stub !== undefined) channel.refuse(`calls ${stub}, which Go lacks in WebAssembly`)
      throw thrown
    }
  }

const code = readFileSync(program)
Stubs.insertTraps(code)
const instance = new WebAssembly.Instance(new WebAssembly.Module(code), { go: imports, gojs: imports })
const { exports: entries } = instance
const value = { ...entries, run: refusingStubs(entries.run), resume: refusingStubs(entries.resume) }
void go.run(Object.defineProperty(instance, "exports", { value }))

for (;;) {
  const timer = timers.first
  if (files.completeNext()) continue
  if (timer !== undefined && timer.deadlineNs <= channel.nowNs) {
    timers.remove(timer)
    timer.run()
  } else if (timer !== undefined || files.isReading) channel.wait(timer?.deadlineNs ?? Infinity)
  else {
    // Nothing can wake the program. This event makes Go report the deadlock and exit.
    go._pendingEvent = { id: 0 }
    go._resume()
  }
}
