/**
 * Virtual time for discrete-event simulation: the clock advances only when every fiber is blocked.
 *
 * Events are ordered by time, and then by when they were scheduled. Before each event, all runnable fibers run until
 * they block. Nothing depends on the speed of the machine, so one seed always gives the same trace.
 */
import type * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as MutableList from "effect/MutableList"
import type * as Scheduler from "effect/Scheduler"
import { EventQueue } from "./EventQueue.ts"
import { type Event, type Gate, Time } from "./Time.ts"

const openGate: Gate = (run) => run()

/** A virtual clock with its event queue, and a scheduler that runs fibers between events. */
export class VirtualTime extends Time {
  #now = 0
  readonly #future = new EventQueue<Event>()
  /**
   * Events that were scheduled for the current time. They run after the queue's events of the same time. Without
   * latency there can be millions, and `Array.shift` would move them all to take one.
   */
  readonly #present = MutableList.make<Event>()
  /**
   * The actions scheduled with `act`. They run before the events in `#future` that have the same time. That is the same
   * order as when a caller advances to that time and then acts manually.
   */
  readonly #actions = new EventQueue<Event>()
  readonly #tasks = MutableList.make<() => void>()
  /** Work outside virtual time that must complete before the next event. */
  readonly #blockers: Array<Effect.Effect<void>> = []

  get now(): number {
    return this.#now
  }

  /** Whether no event and no task is pending. */
  get isIdle(): boolean {
    return this.#future.size + this.#actions.size + this.#present.length === 0 && this.#tasks.length === 0
  }

  /** The time of the next event; infinite if there is none. */
  get next(): number {
    return this.#present.length > 0
      ? this.#now
      : Math.min(this.#future.nextTime ?? Infinity, this.#actions.nextTime ?? Infinity)
  }

  schedule(time: number, event: Event): void {
    if (time > this.#now) this.#future.push(time, event)
    else MutableList.append(this.#present, event)
  }

  override act(time: number, run: () => void): void {
    this.#actions.push(Math.max(time, this.#now), { run })
  }

  /** Runs the pending tasks, then the next event if there is one, then the tasks that it made runnable. */
  step(): void {
    this.settle()
    this.#take()?.run()
    this.settle()
  }

  /**
   * Advances to `to`, running all events strictly before it. Stops early after `maxEvents` events, or once `isDone`
   * holds. Returns true if it stopped because of `maxEvents`, or because it is blocked: see {@link block}.
   */
  advance(to: number, maxEvents: number, isDone: () => boolean): boolean {
    this.settle()
    for (let count = 0; this.#blockers.length > 0 || this.#present.length > 0 || this.next < to; count++) {
      if (isDone()) return false
      if (count === maxEvents || this.#blockers.length > 0) return true
      this.step()
    }
    if (to < Infinity) this.#now = Math.max(this.#now, to)
    return false
  }

  /**
   * Stops the clock for work that takes real time, such as a step of another process. The caller of `advance` must
   * fetch the work with {@link takeBlocker}, and run it.
   */
  block(work: Effect.Effect<void>): void {
    this.#blockers.push(work)
  }

  /** The next work to run before `advance` is called again; undefined if the time is not blocked. */
  takeBlocker(): Effect.Effect<void> | undefined {
    return this.#blockers.shift()
  }

  /** Drops all scheduled events that wake no fiber, and returns how many events are left. */
  keepOnlyWakeUps(): number {
    const events = MutableList.takeAll(this.#present).map((event): readonly [number, Event | undefined] => [
      this.#now,
      event
    ])
    for (const queue of [this.#future, this.#actions])
      while (queue.size > 0) events.push([queue.nextTime ?? this.#now, queue.pop()])
    for (const [time, event] of events) if (event?.isWakeUp === true) this.schedule(time, event)
    return this.#present.length + this.#future.size
  }

  /** Runs tasks until none is runnable. */
  settle(): void {
    for (;;) {
      const task = MutableList.take(this.#tasks)
      if (task === MutableList.Empty) return
      task()
    }
  }

  soon(run: () => void): void {
    MutableList.append(this.#tasks, run)
  }

  /** Runs fibers in the order in which they become runnable. */
  readonly scheduler: Scheduler.Scheduler = {
    executionMode: "async",
    shouldYield: () => false,
    makeDispatcher: () => ({
      scheduleTask: (task) => this.soon(task),
      flush: () => this.settle()
    })
  }

  /** An Effect `Clock` on this time. Its timers fire through the gate. */
  clock(gate: Gate = openGate): Clock.Clock {
    const millis = () => this.#now
    const nanos = () => BigInt(Math.round(this.#now * 1e6))
    return {
      currentTimeMillisUnsafe: millis,
      currentTimeMillis: Effect.sync(millis),
      currentTimeNanosUnsafe: nanos,
      currentTimeNanos: Effect.sync(nanos),
      monotonicTimeNanosUnsafe: nanos,
      monotonicTimeNanos: Effect.sync(nanos),
      // No cancellation is needed: an interrupted fiber ignores the wake-up.
      sleep: (duration) =>
        Effect.callback<void>((resume) => {
          const wake = () => resume(Effect.void)
          this.schedule(this.#now + Duration.toMillis(duration), { isWakeUp: true, run: () => gate(wake) })
        })
    }
  }

  #take(): Event | undefined {
    const { nextTime } = this.#future
    const present = nextTime === this.#now ? MutableList.Empty : MutableList.take(this.#present)
    if (present !== MutableList.Empty) return present
    const isAction = this.#present.length === 0 && (this.#actions.nextTime ?? Infinity) <= (nextTime ?? Infinity)
    const queue = isAction ? this.#actions : this.#future
    this.#now = queue.nextTime ?? this.#now
    return queue.pop()
  }
}
