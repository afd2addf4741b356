/**
 * What a program waits for apart from timers and input. Node reports each such resource to `async_hooks`, and there are
 * two kinds:
 *
 * - Work ends by itself: a file operation, a compression, a message to a port of the same thread. It is awaited in
 *   real time while virtual time stands still.
 * - A handle waits for another thread, process or machine, which does not follow virtual time. It is refused.
 */
import { AsyncResource, createHook } from "node:async_hooks"
import fs from "node:fs"
import type { Channel } from "./Channel.ts"

// The shim or the program may replace these.
const { access } = fs
const realSetImmediate = setImmediate

/** The types of resource that either run at once, or that `getActiveResourcesInfo` lists until they are done. */
const listedWork = /^(?:PROMISE|TickObject|Microtask|Immediate|Timeout|FSREQ.*|FILEHANDLE.*)$/

/** The handles that are harmless by themselves. Whatever could wake them from outside is refused in its turn. */
const passiveHandles = new Set([
  "MESSAGEPORT",
  "SIGNALWRAP",
  "TCPSERVERWRAP",
  "PIPESERVERWRAP",
  "TTYWRAP",
  "ELDHISTOGRAM"
])

/** The names under which `getActiveResourcesInfo` lists work. It lists handles too. */
const workInProgress = /Req|^Immediate$|^Timeout$/

const startsChild = "starts a child process"

const refusals = new Map([
  ["WORKER", "starts a worker thread"],
  ["TCPWRAP", "uses a TCP connection"],
  ["UDPWRAP", "uses a UDP socket"],
  ["PIPEWRAP", "opens a pipe or a Unix socket"],
  ["QUERYWRAP", "asks a DNS server"],
  ["FSEVENTWRAP", "watches files"],
  ["STATWATCHER", "watches files"]
])

interface Handle {
  readonly hasRef: () => boolean
}

const isHandle = (resource: object): resource is Handle => "hasRef" in resource

/** Whether Node itself is starting the worker that runs the module hooks of `--import` or `--loader`. */
const isStartingLoader = (): boolean => new Error().stack?.includes("new InternalWorker") === true

/** Node's types lack WebAssembly. */
declare const WebAssembly:
  | {
      readonly Module: new (bytes: unknown) => object
      readonly Instance: new (module: object, imports: unknown) => object
    }
  | undefined

/** V8 compiles WebAssembly on threads of its own, of which Node reports nothing. So it is compiled synchronously. */
const compileSynchronously = (): void => {
  if (typeof WebAssembly === "undefined") return
  const { Instance, Module } = WebAssembly
  const compile = async (bytes: unknown) => new Module(bytes)
  const instantiate = async (source: unknown, imports: unknown) => {
    const module = source instanceof Module ? source : new Module(source)
    const instance = new Instance(module, imports)
    return module === source ? instance : { module, instance }
  }
  type Source = Response | Promise<Response>
  const download = async (source: Source) => (await source).arrayBuffer()
  Object.assign(WebAssembly, {
    compile,
    instantiate,
    compileStreaming: async (source: Source) => compile(await download(source)),
    instantiateStreaming: async (source: Source, imports: unknown) => instantiate(await download(source), imports)
  })
}

/** Watches the resources of the program. */
export class RealWork {
  readonly #channel: Channel
  /** Whether the program has had a resource whose work Node does not list, such as a zlib stream. */
  #hasUnlistedWork = false
  /** How many callbacks have run since then. */
  #callbacks = 0
  /** Node references this worker while an import waits for it. */
  #loader: Handle | undefined
  #isStartingChild = false

  constructor(channel: Channel) {
    this.#channel = channel
    createHook({ init: (_id, type, _trigger, resource) => this.#classify(type, resource) }).enable()
    compileSynchronously()
  }

  /** Calls back in a later turn of Node's loop, when all work has ended. */
  whenDone(callback: () => void): void {
    realSetImmediate(() => {
      if (!this.#hasUnlistedWork && !this.#isListedWorkLeft()) return callback()
      // The thread pool has one thread, so this job ends after all earlier ones. They may have begun new ones, unless
      // the only callbacks until then are the two below.
      const expected = this.#hasUnlistedWork ? this.#callbacks + 2 : undefined
      access(".", () =>
        realSetImmediate(() =>
          this.#callbacks === expected && !this.#isListedWorkLeft() ? callback() : this.whenDone(callback)
        )
      )
    })
  }

  #isListedWorkLeft(): boolean {
    return this.#loader?.hasRef() === true || process.getActiveResourcesInfo().some((name) => workInProgress.test(name))
  }

  /** A child without pipes that is unreferenced at once is left alone, because the program does not wait for it. */
  #onChild(child: Handle): void {
    this.#isStartingChild = true
    process.nextTick(() => {
      this.#isStartingChild = false
      if (child.hasRef()) this.#channel.refuse(startsChild)
    })
  }

  #classify(type: string, resource: object): void {
    if (listedWork.test(type) || resource instanceof AsyncResource) return
    if (type === "WORKER" && isHandle(resource) && isStartingLoader()) this.#loader = resource
    else if (type === "PROCESSWRAP" && isHandle(resource)) this.#onChild(resource)
    else if (refusals.has(type) || (isHandle(resource) && !passiveHandles.has(type))) {
      const reason = refusals.get(type) ?? `waits for a handle of the type ${type}`
      this.#channel.refuse(this.#isStartingChild ? startsChild : reason)
    }
    if (!this.#hasUnlistedWork) createHook({ before: () => this.#callbacks++ }).enable()
    this.#hasUnlistedWork = true
  }
}
