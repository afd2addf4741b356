/**
 * The clock of a node. It may be wrong, and it wakes sleepers a little late, as the timers of a real process do.
 *
 * Only what the clock shows can be wrong. A sleep takes its time whatever the clock shows meanwhile, because a system
 * measures sleeps with its monotonic clock. The clock belongs to the machine, not to the process: it stays the same when a
 * node crashes and another process starts.
 */
import type * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import type { ClockOffset } from "../faults/Injector.ts"
import type { Gate } from "./Time.ts"
import type { VirtualTime } from "./VirtualTime.ts"

/** What clocks are like. These are settings of a scenario. */
export interface Clocks {
  /** How far a clock is off throughout the run, at most, in ms. */
  readonly clock_skew: number
  /** How late a sleeper wakes at most, in ms. */
  readonly timer_lateness: number
}

/**
 * The time that a correct clock shows at the start of a run, in ms since the epoch. It is large enough that no clock error
 * drawn at random leads to a time before the epoch. It is smaller than today's date, because larger numbers have less
 * precise fractions.
 */
export const epoch = 1e9

/** The clock of one node. */
export class NodeClock {
  readonly #time: VirtualTime
  readonly #random: Random.Random
  readonly #lateness: number
  /** How far it is off throughout the run, in ms. */
  readonly #skew: number
  /** The error that a fault has given it, and since when. */
  #error: ClockOffset | undefined
  #since = 0

  /** `random` is this clock's own source of chance. */
  constructor(time: VirtualTime, random: Random.Random, { clock_skew, timer_lateness }: Clocks) {
    this.#time = time
    this.#random = random
    this.#lateness = timer_lateness
    this.#skew = (2 * random.nextDoubleUnsafe() - 1) * clock_skew
  }

  /** Gives the clock this error from now on. Without an error, only its skew remains. */
  set(error: ClockOffset | undefined): void {
    this.#error = error
    this.#since = this.#time.now
  }

  /** The clock service of a process of the node. Its sleepers wake through the gate. */
  service(gate: Gate): Clock.Clock {
    const clock = this.#time.clock(gate)
    const millis = () => epoch + this.#time.now + this.#off()
    const nanos = () => BigInt(Math.round(millis() * 1e6))
    return {
      ...clock,
      currentTimeMillisUnsafe: millis,
      currentTimeMillis: Effect.sync(millis),
      currentTimeNanosUnsafe: nanos,
      currentTimeNanos: Effect.sync(nanos),
      sleep: (duration) =>
        Effect.suspend(() => clock.sleep(Duration.millis(Duration.toMillis(duration) + this.#late())))
    }
  }

  /** How far it is off now, in ms. */
  #off(): number {
    return this.#error === undefined ? this.#skew : this.#skew + this.#error(this.#time.now - this.#since)
  }

  /** How much too late the next sleeper wakes, in ms. */
  #late(): number {
    return this.#random.nextDoubleUnsafe() * this.#lateness
  }
}
