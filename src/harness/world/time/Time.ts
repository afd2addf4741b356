/**
 * The world's event scheduler. Simulations use {@link VirtualTime}, tests use {@link ClockTime}, and runs of
 * executables use `drivers/process/RealTime`.
 */

/** A scheduled callback. It is an object, so that a stateful event needs no closure. */
export interface Event {
  /** Whether the event wakes a sleeping fiber. Default: false. */
  readonly isWakeUp?: boolean
  run(): void
}

/** A clock and a queue of scheduled events. */
export abstract class Time {
  /** The time in ms since the start. */
  abstract readonly now: number

  /**
   * If a process sends a message within this time after receiving one, the sent message counts as a reaction, and
   * inherits the `cause` of the received message.
   */
  readonly reactionMs: number = 0

  /** Schedules an event for a time in ms since the start, or for now if that has passed. */
  abstract schedule(time: number, event: Event): void

  /** Runs a function before the next event, but after all tasks that are already runnable. */
  abstract soon(run: () => void): void

  /** Runs a function at a time in ms since the start, or now if that has passed. */
  at(time: number, run: () => void): void {
    this.schedule(time, { run })
  }

  /**
   * Like {@link at}, for an external action such as the start of a fault. In virtual time, it runs before the ordinary
   * events that were scheduled for the same time.
   */
  act(time: number, run: () => void): void {
    this.at(time, run)
  }

  /** Runs a function in `delay` ms. */
  after(delayMs: number, run: () => void): void {
    this.at(this.now + delayMs, run)
  }
}

/** Runs a callback at once, or defers it while its process is paused. */
export type Gate = (run: () => void) => void
