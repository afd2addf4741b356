/**
 * The virtual event loop. It runs one callback in each turn of Node's own loop, and ends the step when none is left.
 *
 * {@link AsyncIo}, such as file I/O, always completes first. So it takes no virtual time, and never races with a
 * timer, a message or an immediate.
 */
import { AsyncResource } from "node:async_hooks"
import { TimerQueue } from "../../TimerQueue.ts"
import type { Channel } from "./Channel.ts"
import type { AsyncIo } from "./AsyncIo.ts"

/** A scheduled callback. */
export interface Task {
  readonly deadlineNs: number
  readonly run: () => void
}

/** A way of reading standard input. */
export interface Reader {
  readonly isReading: () => boolean
  /** Takes some of the channel's input. */
  readonly read: () => void
}

/** After this many immediates in one step, the program is taken to be spinning on them. */
const maxImmediatesPerStep = 1000

/**
 * Why a program that reacts to external events is unsupported. It would see such an event only in its next step, and so
 * would react later than in real time.
 */
const tooLate = "sends a message in reaction to a socket, a pipe, a signal or a watched file"

/** The timers, immediates and readers of the program. */
export class EventLoop {
  readonly timers = new TimerQueue<Task>()
  readonly immediates = new Set<Task>()
  readonly readers = new Set<Reader>()
  /** The timers and immediates that keep the process alive. */
  readonly referenced = new Set<Task>()
  readonly #channel: Channel
  readonly #asyncIo: AsyncIo
  /** Turns run in this context. Otherwise they would inherit the `AsyncLocalStorage` of whoever woke the loop. */
  readonly #context = new AsyncResource("EventLoop")
  #isScheduled = false
  #immediatesInStep = 0
  /**
   * The value of `printedBytes` before Node handled external events, such as signals, at the start of this step;
   * undefined at other times. If the count grows, the program has sent a message in reaction to such an event.
   */
  #printedBefore: number | undefined

  constructor(channel: Channel, asyncIo: AsyncIo) {
    this.#channel = channel
    this.#asyncIo = asyncIo
  }

  /** Schedules a turn. It must be called whenever something begins to keep the process alive. */
  readonly wake = (): void => {
    if (!this.#isScheduled) this.#asyncIo.whenDone(() => this.#context.runInAsyncScope(this.#turn))
    this.#isScheduled = true
  }

  readonly #turn = (): void => {
    this.#isScheduled = false
    if (this.#printedBefore !== undefined && this.#channel.printedBytes > this.#printedBefore)
      this.#channel.refuse(tooLate)
    this.#printedBefore = undefined
    const reader = [...this.readers].find(({ isReading }) => isReading())
    // Nothing keeps the program alive, so schedule no further turn. The process then exits as it would in real time,
    // unless it is still loading modules.
    if (reader === undefined && this.referenced.size === 0) return
    const run = this.#next(reader)
    this.wake()
    run()
  }

  /** Waits for the next callback. The order is that of Node's phases: timers, input, immediates. */
  #next(reader: Reader | undefined): () => void {
    const channel = this.#channel
    for (;;) {
      const timer = this.timers.first
      if (timer !== undefined && timer.deadlineNs <= channel.nowNs) return timer.run
      if (reader !== undefined && channel.input.length > 0) return reader.read
      const [immediate] = this.immediates
      if (immediate !== undefined && ++this.#immediatesInStep <= maxImmediatesPerStep) return immediate.run

      if (immediate === undefined) channel.wait(timer?.deadlineNs ?? Infinity)
      else channel.reportBusy()
      this.#immediatesInStep = 0
      if (this.#asyncIo.hasHandles) return () => (this.#printedBefore = channel.printedBytes)
    }
  }
}
