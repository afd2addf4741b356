/**
 * The time of a `Clock`: that of a test, which passes when the test says so, or the real one.
 *
 * Events that are due wait until whoever drives this time takes them.
 */
import type * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import { type Event, Time } from "./Time.ts"

/** The time since this was made, by a clock that never jumps. */
export class ClockTime extends Time {
  readonly #clock: Clock.Clock
  readonly #start: bigint
  readonly #fork: (effect: Effect.Effect<void>) => void
  readonly #isDue: () => void
  readonly #due: Array<Event> = []
  /** The time of the latest event that was due. Timers may wake a little early, but no event sees a time before its own. */
  #least = 0

  /** `fork` runs the effects that wait for time. `isDue` is called when there is an event to take. */
  constructor(options: {
    readonly clock: Clock.Clock
    readonly fork: (effect: Effect.Effect<void>) => void
    readonly isDue: () => void
  }) {
    super()
    this.#clock = options.clock
    this.#start = options.clock.monotonicTimeNanosUnsafe()
    this.#fork = options.fork
    this.#isDue = options.isDue
  }

  get now(): number {
    return Math.max(this.#least, this.#passed)
  }

  /** How much time the clock says has passed. It may be a little less than {@link now}. */
  get #passed(): number {
    return Number(this.#clock.monotonicTimeNanosUnsafe() - this.#start) / 1e6
  }

  schedule(time: number, event: Event): void {
    const happen = () => {
      this.#least = Math.max(this.#least, time)
      this.#due.push(event)
      this.#isDue()
    }
    // What woke early has not made time pass. Otherwise each event of a long chain would add to how far this is ahead of the clock.
    const wait = time <= this.now ? 0 : time - this.#passed
    if (wait > 0) this.#fork(Effect.map(this.#clock.sleep(Duration.millis(wait)), happen))
    else happen()
  }

  soon(run: () => void): void {
    run()
  }

  /** Takes the event that has been due for the longest time; undefined if none is. */
  take(): Event | undefined {
    return this.#due.shift()
  }
}
