/**
 * Waits for a program's I/O: everything asynchronous apart from timers and standard input, such as reading a file. The
 * wait takes real time, while virtual time stands still.
 *
 * Work in libuv's thread pool is detected with a barrier, so that no Node API needs its own patch. The pool has one
 * thread, so a dummy job that is queued now ends after all earlier jobs. If no other callback has run by then, nothing
 * can have started new work. The barrier costs two switches of threads, so it is left out while there can be no work.
 *
 * Workers, child processes and connections do not use the pool. They are awaited for as long as they keep Node alive.
 */
import { AsyncResource, createHook } from "node:async_hooks"
import fs from "node:fs"
import type { Worker } from "node:worker_threads"
import type { Channel } from "./Channel.ts"

// Keep the originals, because the shim or the program may replace these functions.
const { fstat } = fs
const realSetImmediate = setImmediate
const realSetTimeout = setTimeout
const realNowNs = process.hrtime.bigint

/**
 * The types of active resource that are not awaited: they never end, because they only listen or are kept for reuse.
 */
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

/** The types of resource that have run by the next turn of Node's loop. */
const microtasks = new Set(["TickObject", "Microtask"])

/**
 * The types of resource that can start no further work once the barrier has passed, such as those that load modules.
 * Any other resource may: a zlib stream, for example, uses the pool for each write.
 */
const oneShot = /^(?:FSREQ|FILEHANDLE|Immediate$|Timeout$)/

/** Readable names of resource types, for the error about a wait that does not end. */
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
export class AsyncIo {
  /** Whether the program has ever opened a libuv handle, such as a socket, through which external events can arrive. */
  hasHandles = false
  readonly #channel: Channel
  readonly #maxWaitMs: number
  #callbacks = 0
  /** Whether work may be pending, and whether that will stay so. */
  #mayHaveWork = true
  #hasLastingResource = false
  /**
   * The handles of worker threads, which `getActiveResourcesInfo` does not list. They include Node's own worker for
   * module hooks, which is referenced while an import waits for it.
   */
  readonly #workerHandles: Array<Handle> = []
  readonly #workers = new Set<Worker>()

  /** The program is reported as unsupported if one wait takes more than `maxWaitMs` of real time. */
  constructor(channel: Channel, maxWaitMs: number) {
    this.#channel = channel
    this.#maxWaitMs = maxWaitMs
    createHook({
      init: (_id, type, _trigger, resource) => {
        if (microtasks.has(type) || resource instanceof AsyncResource) return
        this.#mayHaveWork = true
        this.#hasLastingResource ||= !oneShot.test(type)
        if (type === "Immediate" || type === "Timeout" || !isHandle(resource)) return
        this.hasHandles = true
        if (type === "WORKER") this.#workerHandles.push(resource)
      },
      before: () => this.#callbacks++,
      trackPromises: false
    }).enable()
    process.on("worker", (worker) => this.#workers.add(worker.once("exit", () => this.#workers.delete(worker))))
  }

  /** Calls back in a later turn of Node's loop, when all work has ended. */
  whenDone(callback: () => void, sinceNs = realNowNs()): void {
    const retry = () => this.whenDone(callback, sinceNs)
    const mayHaveWork = this.#mayHaveWork
    // An immediate runs after the microtasks of the current callback, and after the events that are ready.
    realSetImmediate(() => {
      if (!this.#mayHaveWork) return callback()
      const expected = this.#callbacks + 2
      // The job uses a descriptor, because `--permission` may deny any path.
      fstat(1, () =>
        realSetImmediate(() => {
          if (this.#callbacks !== expected) return retry()
          const awaited = this.#findAwaited()
          this.#mayHaveWork = this.#hasLastingResource || awaited !== undefined
          if (awaited === undefined) return callback()
          if (Number(realNowNs() - sinceNs) / 1e6 < this.#maxWaitMs) return void realSetTimeout(retry, 1)
          this.#channel.refuse(`waits for ${names.get(awaited) ?? `Node's ${awaited}`} that does not end`)
        })
      )
    })
    // That immediate is no work of the program's.
    this.#mayHaveWork = mayHaveWork
  }

  #findAwaited(): string | undefined {
    // Do not wait for a worker after `unref()`, unless the program listens for its messages and so may need its result.
    const hasMessageListener = [...this.#workers].some((worker) => worker.listenerCount("message") > 0)
    if (hasMessageListener || this.#workerHandles.some((handle) => handle.hasRef())) return "Worker"
    return process.getActiveResourcesInfo().find((name) => !permanent.has(name))
  }
}
