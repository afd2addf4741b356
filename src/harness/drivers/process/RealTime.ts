/**
 * `Time` on the real clock: due events run at once, one at a time.
 *
 * No event runs early, and `now` is the clock's reading, because latencies are measured with it. During an event, `now`
 * stands still, as in virtual time, so that a request has the same time wherever it is recorded. All events share one
 * timer, because thousands are pending at once: the timeout of a request stays queued even after the reply.
 */
import { EventQueue } from "../../world/time/EventQueue.ts"
import { type Event, Time } from "../../world/time/Time.ts"

/** A clock and its timers. */
export interface Timers {
  /** Monotonic time, in ms. */
  readonly now: () => number
  /** Calls `wake` in about `ms` ms, possibly sooner. Returns a function that cancels the timer. */
  readonly set: (ms: number, wake: () => void) => () => void
}

/** Real time since construction. */
export class RealTime extends Time {
  override readonly reactionMs = 100
  readonly #timers: Timers
  readonly #start: number
  readonly #fail: (thrown: unknown) => void
  readonly #events = new EventQueue<Event>()
  readonly #due: Array<Event> = []
  #timer: { readonly at: number; readonly cancel: () => void } | undefined
  #state: "waiting" | "busy" | "stopped" = "waiting"
  /** When the running event began; undefined between events. */
  #eventAt: number | undefined

  /** `fail` is called if an event throws. No event runs after that. */
  constructor(timers: Timers, fail: (thrown: unknown) => void) {
    super()
    this.#timers = timers
    this.#start = timers.now()
    this.#fail = fail
  }

  get now(): number {
    return this.#eventAt ?? this.#timers.now() - this.#start
  }

  schedule(time: number, event: Event): void {
    if (time <= this.now) this.#due.push(event)
    else this.#events.push(time, event)
    this.#runDue()
  }

  soon(run: () => void): void {
    run()
  }

  /** Stops running events, and cancels the timer. */
  stop(): void {
    this.#state = "stopped"
    this.#timer?.cancel()
  }

  readonly #wake = (): void => {
    this.#timer = undefined
    const { now } = this
    while ((this.#events.nextTime ?? Infinity) <= now) {
      const event = this.#events.pop()
      if (event !== undefined) this.#due.push(event)
    }
    this.#runDue()
  }

  #run(event: Event): void {
    this.#eventAt = this.now
    try {
      event.run()
    } finally {
      this.#eventAt = undefined
    }
  }

  #runDue(): void {
    if (this.#state !== "waiting") return
    this.#state = "busy"
    try {
      // Events may append to the list during the loop.
      for (const event of this.#due) if (this.#state === "busy") this.#run(event)
    } catch (thrown) {
      this.stop()
      this.#fail(thrown)
    }
    this.#due.length = 0
    if (this.#state !== "busy") return
    this.#state = "waiting"
    const at = this.#events.nextTime ?? Infinity
    if (at >= (this.#timer?.at ?? Infinity)) return
    this.#timer?.cancel()
    this.#timer = { at, cancel: this.#timers.set(at - this.now, this.#wake) }
  }
}
