/**
 * The time in which the world around nodes happens. It is virtual in simulations ({@link VirtualTime}), that of a `Clock`
 * in tests ({@link ClockTime}), and real around executables (`drivers/process/RealTime`).
 */

/** What happens at some time. An object, so that an event with a state of its own needs no closure. */
export interface Event {
  run(): void
}

/** A clock with the events that are to come. */
export abstract class Time {
  /** The time in ms since the start. */
  abstract readonly now: number

  /** Schedules an event for a time in ms since the start, or for now if that has passed. */
  abstract schedule(time: number, event: Event): void

  /** Runs a function before the next event, after everything that is ready already. */
  abstract soon(run: () => void): void

  /** Runs a function at a time in ms since the start, or now if that has passed. */
  at(time: number, run: () => void): void {
    this.schedule(time, { run })
  }

  /** Runs a function in `delay` ms. */
  after(delay: number, run: () => void): void {
    this.at(this.now + delay, run)
  }
}

/** Runs a function at once, or holds it back until a paused process resumes. */
export type Gate = (run: () => void) => void
