/**
 * Time that passes by itself: whatever is due happens at once, one thing after the other.
 *
 * Nothing happens before its time, and the time is always the clock's, because latencies are read off it. All events share one timer,
 * because thousands of them wait at once: the timeout of each request stays until its time, even if the answer has come.
 */
import { EventQueue } from "../../world/EventQueue.ts"
import { type Event, Time } from "../../world/Time.ts"

/** A clock and its timers. */
export interface Timers {
  /** The time in ms. It never jumps. */
  readonly now: () => number
  /** Calls `wake` in about so many ms, perhaps sooner. Returns what calls that off. */
  readonly set: (ms: number, wake: () => void) => () => void
}

/** The time since this was made. */
export class RealTime extends Time {
  readonly #timers: Timers
  readonly #start: number
  readonly #fail: (thrown: unknown) => void
  readonly #events = new EventQueue()
  readonly #due: Array<Event> = []
  #alarm: { readonly at: number; readonly cancel: () => void } | undefined
  #state: "waiting" | "busy" | "stopped" = "waiting"

  /** `fail` is told what an event has thrown. Nothing happens after that. */
  constructor(timers: Timers, fail: (thrown: unknown) => void) {
    super()
    this.#timers = timers
    this.#start = timers.now()
    this.#fail = fail
  }

  get now(): number {
    return this.#timers.now() - this.#start
  }

  schedule(time: number, event: Event): void {
    if (time <= this.now) this.#due.push(event)
    else this.#events.push(time, event)
    this.#catchUp()
  }

  soon(run: () => void): void {
    run()
  }

  /** Nothing happens any more. */
  stop(): void {
    this.#state = "stopped"
    this.#alarm?.cancel()
  }

  readonly #wake = (): void => {
    this.#alarm = undefined
    const { now } = this
    while ((this.#events.nextTime ?? Infinity) <= now) {
      const event = this.#events.pop()
      if (event !== undefined) this.#due.push(event)
    }
    this.#catchUp()
  }

  #catchUp(): void {
    if (this.#state !== "waiting") return
    this.#state = "busy"
    try {
      // The list grows meanwhile.
      for (const event of this.#due) if (this.#state === "busy") event.run()
    } catch (thrown) {
      this.stop()
      this.#fail(thrown)
    }
    this.#due.length = 0
    if (this.#state !== "busy") return
    this.#state = "waiting"
    const at = this.#events.nextTime ?? Infinity
    if (at >= (this.#alarm?.at ?? Infinity)) return
    this.#alarm?.cancel()
    this.#alarm = { at, cancel: this.#timers.set(at - this.now, this.#wake) }
  }
}
