/**
 * Time that passes only when everybody has done what there was to do.
 *
 * Events wait in a queue, ordered by time and then by when they were scheduled. Before the next event is taken, all Effects
 * that are ready run until they wait for something. So nothing depends on the speed of the machine: one seed, one trace.
 */
import type * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import type * as Scheduler from "effect/Scheduler"
import { EventQueue } from "./EventQueue.ts"
import { type Event, type Gate, Time } from "./Time.ts"

const open: Gate = (run) => run()

/** A clock with the events that are to come, and a scheduler that runs Effects between them. */
export class VirtualTime extends Time {
  #now = 0
  readonly #future = new EventQueue()
  /** Events that are due at once. They come after the events of the same time in the queue. */
  readonly #present: Array<Event> = []
  readonly #tasks: Array<() => void> = []

  get now(): number {
    return this.#now
  }

  /** Whether anything is left to happen. */
  get isIdle(): boolean {
    return this.#future.size === 0 && this.#present.length === 0 && this.#tasks.length === 0
  }

  /** When the next event happens; infinite if there is none. */
  get next(): number {
    return this.#present.length > 0 ? this.#now : (this.#future.nextTime ?? Infinity)
  }

  schedule(time: number, event: Event): void {
    if (time > this.#now) this.#future.push(time, event)
    else this.#present.push(event)
  }

  /** Runs what is ready, then the next event if there is one, then what that made ready. */
  step(): void {
    this.settle()
    this.#take()?.run()
    this.settle()
  }

  /**
   * Lets time pass until then: all events before that time happen, and none at it. Ends early after so many events, or when
   * nothing more is to happen; says whether it did so because of the number of events.
   */
  advance(to: number, most: number, isDone: () => boolean): boolean {
    this.settle()
    for (let count = 0; this.#present.length > 0 || this.next < to; count++) {
      if (isDone()) return false
      if (count === most) return true
      this.step()
    }
    if (to < Infinity) this.#now = Math.max(this.#now, to)
    return false
  }

  /** Runs what is ready, and what that makes ready, until nothing is. */
  settle(): void {
    for (let task = this.#tasks.shift(); task !== undefined; task = this.#tasks.shift()) task()
  }

  soon(run: () => void): void {
    this.#tasks.push(run)
  }

  /** Runs Effects in the order in which they become ready. */
  readonly scheduler: Scheduler.Scheduler = {
    executionMode: "async",
    shouldYield: () => false,
    makeDispatcher: () => ({
      scheduleTask: (task) => this.soon(task),
      flush: () => this.settle()
    })
  }

  /** A clock that shows this time. Sleepers wake through the gate. */
  clock(gate: Gate = open): Clock.Clock {
    const millis = () => this.#now
    const nanos = () => BigInt(Math.round(this.#now * 1e6))
    return {
      currentTimeMillisUnsafe: millis,
      currentTimeMillis: Effect.sync(millis),
      currentTimeNanosUnsafe: nanos,
      currentTimeNanos: Effect.sync(nanos),
      monotonicTimeNanosUnsafe: nanos,
      monotonicTimeNanos: Effect.sync(nanos),
      // A fiber that was interrupted in the meantime ignores that it is woken.
      sleep: (duration) =>
        Effect.callback<void>((resume) => {
          const wake = () => resume(Effect.void)
          this.after(Duration.toMillis(duration), () => gate(wake))
        })
    }
  }

  #take(): Event | undefined {
    const { nextTime } = this.#future
    if (this.#present.length > 0 && nextTime !== this.#now) return this.#present.shift()
    this.#now = nextTime ?? this.#now
    return this.#future.pop()
  }
}
