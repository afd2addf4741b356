/**
 * What a program waits for apart from timers and input. It is awaited in real time, while virtual time stands still.
 *
 * Work is found by a barrier, not by its kind, so that new functions of Node need nothing here. The thread pool has one
 * thread, so a job that is queued now ends after all earlier ones. If no other callback has run by then, none has begun
 * new work.
 *
 * What waits for another thread, process or machine keeps Node alive, and is awaited for as long as it does.
 */
import { createHook } from "node:async_hooks"
import fs from "node:fs"
import type { Worker } from "node:worker_threads"
import type { Channel } from "./Channel.ts"

// The shim or the program may replace these.
const { access } = fs
const [realSetImmediate, realSetTimeout, realNowNs] = [setImmediate, setTimeout, process.hrtime.bigint]

/** The active resources that never end, because they only listen or are kept for reuse. Any other is awaited. */
const permanent = new Set([
  "MessagePort",
  "PipeWrap",
  "TTYWrap",
  "TCPServerWrap",
  "UDPWrap",
  "FSEventWrap",
  "StatWatcher",
  "FileHandleReadWrap"
])

/** What users call the resources that may never end. */
const names = new Map([
  ["Worker", "a worker thread"],
  ["ProcessWrap", "a child process"],
  ["TCPSocketWrap", "a TCP connection"]
])

interface Handle {
  readonly hasRef: () => boolean
}

const isHandle = (resource: object): resource is Handle => "hasRef" in resource

/** Watches the resources of the program. */
export class RealWork {
  /** Whether the program has ever had a handle, through which something outside can call it. */
  hasHandles = false
  readonly #channel: Channel
  readonly #maxWaitMs: number
  #callbacks = 0
  /**
   * Node does not list workers as active. One runs the module hooks, and is referenced while an import waits for it.
   */
  readonly #workerHandles: Array<Handle> = []
  readonly #workers = new Set<Worker>()

  /** The program is refused if one wait takes more than `maxWaitMs` of real time. */
  constructor(channel: Channel, maxWaitMs: number) {
    this.#channel = channel
    this.#maxWaitMs = maxWaitMs
    createHook({
      init: (_id, type, _trigger, resource) => {
        if (type === "Immediate" || type === "Timeout" || !isHandle(resource)) return
        this.hasHandles = true
        if (type === "WORKER") this.#workerHandles.push(resource)
      },
      before: () => this.#callbacks++
    }).enable()
    process.on("worker", (worker) => this.#workers.add(worker.once("exit", () => this.#workers.delete(worker))))
  }

  /** Calls back in a later turn of Node's loop, when all work has ended. */
  whenDone(callback: () => void, sinceNs = realNowNs()): void {
    const retry = () => this.whenDone(callback, sinceNs)
    // An immediate runs after the microtasks of the current callback, and after the events that are ready.
    realSetImmediate(() => {
      const expected = this.#callbacks + 2
      access(".", () =>
        realSetImmediate(() => {
          if (this.#callbacks !== expected) return retry()
          const awaited = this.#findAwaited()
          if (awaited === undefined) return callback()
          if (Number(realNowNs() - sinceNs) / 1e6 < this.#maxWaitMs) return void realSetTimeout(retry, 1)
          this.#channel.refuse(`waits for ${names.get(awaited) ?? `Node's ${awaited}`} that does not end`)
        })
      )
    })
  }

  #findAwaited(): string | undefined {
    // An unreferenced worker is left alone, unless the program listens to it, and so may be waiting for its result.
    const hasMessageListener = [...this.#workers].some((worker) => worker.listenerCount("message") > 0)
    if (hasMessageListener || this.#workerHandles.some((handle) => handle.hasRef())) return "Worker"
    return process.getActiveResourcesInfo().find((name) => !permanent.has(name))
  }
}
