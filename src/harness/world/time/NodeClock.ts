/**
 * The simulated clock of a node. It can be skewed, and its timers fire slightly late, as in a real process.
 *
 * Faults affect only the wall clock. Sleeps keep their duration, because operating systems time them with the monotonic
 * clock. The clock belongs to the machine, not to the process, so it survives a restart.
 */
import type * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import type { ClockOffset } from "../../faults/Injector.ts"
import type { Gate } from "./Time.ts"
import type { VirtualTime } from "./VirtualTime.ts"

/** The scenario settings for clocks. */
export interface ClockSettings {
  /** The maximum constant skew of a clock, in ms. */
  readonly clock_skew: number
  /** The maximum lateness of a timer, in ms. */
  readonly timer_lateness: number
}

/**
 * The wall-clock time at the start of a run, in ms since the Unix epoch. It is large enough that no random clock error
 * gives a negative time, and smaller than today's date, because larger floats have less precise fractions.
 */
export const startEpochMs = 1e9

/** The clock of one node. */
export class NodeClock {
  readonly #time: VirtualTime
  readonly #random: Random.Random
  readonly #maxLatenessMs: number
  /** The constant skew, in ms. */
  readonly #skewMs: number
  /** The error that a fault has injected, and when it began. */
  #error: ClockOffset | undefined
  #errorSince = 0

  /** `random` must not be shared with other parts of the run. */
  constructor(time: VirtualTime, random: Random.Random, { clock_skew, timer_lateness }: ClockSettings) {
    this.#time = time
    this.#random = random
    this.#maxLatenessMs = timer_lateness
    this.#skewMs = (2 * random.nextDoubleUnsafe() - 1) * clock_skew
  }

  /** Sets the clock's error from now on; undefined clears it. The constant skew applies either way. */
  set(error: ClockOffset | undefined): void {
    this.#error = error
    this.#errorSince = this.#time.now
  }

  /** The `Clock` service for one process of the node. Its timers fire through the gate. */
  service(gate: Gate): Clock.Clock {
    const clock = this.#time.clock(gate)
    const millis = () => startEpochMs + this.#time.now + this.offsetMs()
    const nanos = () => BigInt(Math.round(millis() * 1e6))
    return {
      ...clock,
      currentTimeMillisUnsafe: millis,
      currentTimeMillis: Effect.sync(millis),
      currentTimeNanosUnsafe: nanos,
      currentTimeNanos: Effect.sync(nanos),
      sleep: (duration) =>
        Effect.suspend(() => clock.sleep(Duration.millis(Duration.toMillis(duration) + this.sampleLatenessMs())))
    }
  }

  /** The current offset from true time, in ms. */
  offsetMs(): number {
    return this.#error === undefined ? this.#skewMs : this.#skewMs + this.#error(this.#time.now - this.#errorSince)
  }

  /** Samples the lateness of the next timer, in ms. */
  sampleLatenessMs(): number {
    return this.#random.nextDoubleUnsafe() * this.#maxLatenessMs
  }
}
