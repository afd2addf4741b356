/**
 * `Time` backed by an Effect `Clock`: a `TestClock` or the real one.
 *
 * Due events do not run by themselves. They queue up until the owner calls `take`.
 */
import type * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import { type Event, Time } from "./Time.ts"

/** Monotonic time since construction. */
export class ClockTime extends Time {
  readonly #clock: Clock.Clock
  readonly #start: bigint
  readonly #fork: (effect: Effect.Effect<void>) => void
  readonly #onDue: () => void
  readonly #due: Array<Event> = []
  /**
   * The time of the latest due event, a lower bound for `now`. Timers may fire early, but an event must never see a
   * `now` before its scheduled time.
   */
  #minNow = 0

  /** `fork` runs the sleeping effects. `onDue` is called when there is an event to take. */
  constructor(options: {
    readonly clock: Clock.Clock
    readonly fork: (effect: Effect.Effect<void>) => void
    readonly onDue: () => void
  }) {
    super()
    this.#clock = options.clock
    this.#start = options.clock.monotonicTimeNanosUnsafe()
    this.#fork = options.fork
    this.#onDue = options.onDue
  }

  get now(): number {
    return Math.max(this.#minNow, this.#elapsedMs)
  }

  /** The elapsed time according to the clock, in ms. It may be slightly behind {@link now}. */
  get #elapsedMs(): number {
    return Number(this.#clock.monotonicTimeNanosUnsafe() - this.#start) / 1e6
  }

  schedule(time: number, event: Event): void {
    const markDue = () => {
      this.#minNow = Math.max(this.#minNow, time)
      this.#due.push(event)
      this.#onDue()
    }
    // Sleep relative to the clock, not to `now`. Otherwise early wake-ups would accumulate along a chain of events.
    const waitMs = time <= this.now ? 0 : time - this.#elapsedMs
    if (waitMs > 0) this.#fork(Effect.map(this.#clock.sleep(Duration.millis(waitMs)), markDue))
    else markDue()
  }

  soon(run: () => void): void {
    run()
  }

  /** Removes and returns the oldest due event; undefined if none is due. */
  take(): Event | undefined {
    return this.#due.shift()
  }
}
