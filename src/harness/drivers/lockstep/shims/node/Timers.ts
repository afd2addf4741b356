/**
 * Node's timers on the virtual event loop: the globals, `node:timers`, `node:timers/promises` and their relatives.
 */
import { AsyncResource } from "node:async_hooks"
import timers from "node:timers"
import promises from "node:timers/promises"
import { promisify } from "node:util"
import type { Channel } from "./Channel.ts"
import type { EventLoop, Task } from "./EventLoop.ts"

type Callback = (...args: Array<unknown>) => void

/** The longest delay of a timer. Node uses 1 ms instead if a delay is longer, is below 1 ms, or is not a number. */
const maxDelayMs = 2 ** 31 - 1

const checkCallback = (callback: unknown): void => {
  if (typeof callback === "function") return
  const error = new TypeError(`The "callback" argument must be of type function. Received ${String(callback)}`)
  throw Object.assign(error, { code: "ERR_INVALID_ARG_TYPE" })
}

const makeCallbackApi = (loop: EventLoop, channel: Channel) => {
  /** The timers that the program has converted to numeric ids, which `clearTimeout` also accepts. */
  const numbered = new Map<number, Handle>()
  let lastNumber = 0

  /** What `setTimeout`, `setInterval` and `setImmediate` return. Only an immediate has no delay. */
  class Handle {
    readonly #number = ++lastNumber
    readonly #call: () => void
    readonly #delayMs: number | undefined
    readonly #repeats: boolean
    #task: Task | undefined
    #hasRef = true
    #isClosed = false

    constructor(callback: Callback, args: Array<unknown>, delayMs: number | undefined, repeats: boolean) {
      checkCallback(callback)
      // This carries the `AsyncLocalStorage` of the caller to the callback.
      const context = new AsyncResource("Timeout")
      this.#call = () => context.runInAsyncScope(callback, this, ...args)
      this.#delayMs = delayMs
      this.#repeats = repeats
      this.refresh()
    }

    refresh(): this {
      this.#cancel()
      if (this.#isClosed) return this
      const task: Task = { deadlineNs: channel.nowNs + (this.#delayMs ?? 0) * 1e6, run: () => this.#fire() }
      this.#task = task
      if (this.#delayMs === undefined) loop.immediates.add(task)
      else loop.timers.add(task)
      return this.#hasRef ? this.ref() : this
    }

    ref(): this {
      this.#hasRef = true
      if (this.#task !== undefined) loop.referenced.add(this.#task)
      loop.wake()
      return this
    }

    unref(): this {
      this.#hasRef = false
      if (this.#task !== undefined) loop.referenced.delete(this.#task)
      return this
    }

    hasRef(): boolean {
      return this.#hasRef
    }

    close(): this {
      this.#isClosed = true
      numbered.delete(this.#number)
      this.#cancel()
      return this
    }

    [Symbol.dispose](): void {
      this.close()
    }

    [Symbol.toPrimitive](): number {
      numbered.set(this.#number, this)
      return this.#number
    }

    #cancel(): void {
      if (this.#task === undefined) return
      if (!loop.immediates.delete(this.#task)) loop.timers.remove(this.#task)
      loop.referenced.delete(this.#task)
      this.#task = undefined
    }

    #fire(): void {
      if (this.#repeats) this.refresh()
      else {
        numbered.delete(this.#number)
        this.#cancel()
      }
      this.#call()
    }
  }

  const set =
    (repeats: boolean) =>
    (callback: Callback, delay?: unknown, ...args: Array<unknown>) => {
      const ms = Number(delay)
      return new Handle(callback, args, ms >= 1 && ms <= maxDelayMs ? Math.trunc(ms) : 1, repeats)
    }
  const clear = (timer: unknown): void => {
    if (timer instanceof Handle) timer.close()
    else if (typeof timer === "number" || typeof timer === "string") numbered.get(Number(timer))?.close()
  }
  return {
    setTimeout: set(false),
    setInterval: set(true),
    setImmediate: (callback: Callback, ...args: Array<unknown>) => new Handle(callback, args, undefined, false),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear
  }
}

type CallbackApi = ReturnType<typeof makeCallbackApi>

interface PromiseOptions {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

const abortError = (cause: unknown): Error =>
  Object.assign(new Error("The operation was aborted", { cause }), { name: "AbortError", code: "ABORT_ERR" })

const makePromiseApi = (api: CallbackApi, channel: Channel) => {
  const resolveAfter = (
    set: (callback: () => void) => ReturnType<CallbackApi["setTimeout"]>,
    value: unknown,
    { ref = true, signal }: PromiseOptions = {}
  ) =>
    new Promise((resolve, reject) => {
      if (signal?.aborted === true) return reject(abortError(signal.reason))
      const onAbort = () => {
        handle.close()
        reject(abortError(signal?.reason))
      }
      const handle = set(() => {
        signal?.removeEventListener("abort", onAbort)
        resolve(value)
      })
      if (!ref) handle.unref()
      signal?.addEventListener("abort", onAbort, { once: true })
    })
  const sleep = (delay: unknown, value?: unknown, options?: PromiseOptions) =>
    resolveAfter((callback) => api.setTimeout(callback, delay), value, options)
  return {
    setTimeout: sleep,
    setImmediate: (value?: unknown, options?: PromiseOptions) => resolveAfter(api.setImmediate, value, options),
    /** As in Node, a slow consumer gets the ticks that it has missed. */
    async *setInterval(delay: unknown, value?: unknown, options?: PromiseOptions) {
      const periodNs = Math.max(1, Number(delay) || 1) * 1e6
      for (let dueNs = channel.nowNs + periodNs; ; dueNs += periodNs) {
        if (options?.signal?.aborted === true) throw abortError(options.signal.reason)
        const remainingMs = Math.ceil((dueNs - channel.nowNs) / 1e6)
        yield remainingMs > 0 ? sleep(remainingMs, value, options) : value
      }
    }
  }
}

/** `Atomics.wait` with a timeout is how a program sleeps synchronously. */
const installAtomicsWait = (channel: Channel): void => {
  const { wait } = Atomics
  Object.assign(Atomics, {
    wait: (array: Int32Array, index: number, value: number, timeoutMs = Infinity) => {
      if (timeoutMs === Infinity) return wait(array, index, value)
      const result = wait(array, index, value, 0)
      const untilNs = result === "timed-out" ? channel.nowNs + timeoutMs * 1e6 : 0
      while (channel.nowNs < untilNs) channel.wait(untilNs)
      return result
    }
  })
}

/**
 * Reimplements `Atomics.waitAsync` on virtual timers. V8's version would time out in real time, and would resolve in a
 * task that Node's async hooks do not report.
 */
const installAtomicsWaitAsync = (api: CallbackApi): void => {
  const { notify, wait, waitAsync: realWaitAsync } = Atomics
  const waiters = new Set<{ readonly buffer: unknown; readonly offset: number; readonly end: (how: unknown) => void }>()
  const offsetOf = (array: Int32Array, index: number) => array.byteOffset + index * array.BYTES_PER_ELEMENT
  Object.assign(Atomics, {
    waitAsync: (array: Int32Array, index: number, expected: number, timeoutMs = Infinity) => {
      const result = wait(array, index, expected, 0)
      if (result === "not-equal" || timeoutMs <= 0) return { async: false, value: result }
      const value = new Promise((resolve) => {
        const end = (how: unknown) => {
          waiters.delete(waiter)
          api.clearTimeout(timer)
          resolve(how)
        }
        const waiter = { buffer: array.buffer, offset: offsetOf(array, index), end }
        const timer = timeoutMs <= maxDelayMs ? api.setTimeout(() => end("timed-out"), timeoutMs).unref() : undefined
        waiters.add(waiter)
        // Without a timeout, also wait for a real `notify` from another thread. Node itself waits in this way for the
        // thread that runs module hooks.
        if (timer === undefined) void Promise.resolve(realWaitAsync(array, index, expected).value).then(end)
      })
      return { async: true, value }
    },
    notify: (array: Int32Array, index: number, count = Infinity) => {
      const woken = [...waiters]
        .filter(({ buffer, offset }) => buffer === array.buffer && offset === offsetOf(array, index))
        .slice(0, Math.max(0, count))
      for (const { end } of woken) end("ok")
      return Math.max(woken.length, notify(array, index, count))
    }
  })
}

/** Replaces the timers. */
export const install = (loop: EventLoop, channel: Channel): void => {
  const api = makeCallbackApi(loop, channel)
  const promised = makePromiseApi(api, channel)
  Object.assign(api.setTimeout, { [promisify.custom]: promised.setTimeout })
  Object.assign(api.setImmediate, { [promisify.custom]: promised.setImmediate })
  Object.assign(globalThis, api)
  Object.assign(timers, api)
  Object.assign(promises, promised)
  Object.assign(promises.scheduler, {
    wait: (delay: unknown, options?: PromiseOptions) => promised.setTimeout(delay, undefined, options),
    yield: () => promised.setImmediate()
  })
  AbortSignal.timeout = (delay) => {
    const controller = new AbortController()
    const abort = () => controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"))
    api.setTimeout(abort, delay).unref()
    return controller.signal
  }
  installAtomicsWaitAsync(api)
  installAtomicsWait(channel)
}
