/**
 * Lets a busy node drain its listen queue before it runs Effect's scheduled tasks.
 *
 * Node accepts one connection in each turn of its event loop, but reads from all open connections. If the tasks make a
 * turn last 10 ms, Node accepts only 100 connections a second, and clients without keep-alive wait for seconds.
 *
 * So an accepted connection begins a **hold**, during which tasks are queued instead of run. The turns are then short.
 * The hold ends after a turn that accepts no connection, because that shows that the listen queue is empty. Timers and
 * I/O callbacks are not held.
 *
 * In a flood of connections, the listen queue is never empty. A token bucket then keeps the tasks from starving: time
 * outside a hold fills the bucket, and a hold also ends when it has emptied the bucket.
 *
 * Messages from peers outrank new connections. Replication runs in tasks, so holds could leave the node seconds behind
 * its peers. So while the node's inbox has a backlog, a hold ends with its current turn.
 *
 * Reads run in I/O callbacks, so holds do not help at a node that is saturated with reads. Reads are not held,
 * because a flood of connections would then delay the reads of keep-alive clients too.
 */
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Scheduler from "effect/Scheduler"

/** The capacity of the token bucket. A hold that has lasted this long ends with its current turn. */
export const maxHoldMs = 100

/**
 * How many ms of hold the bucket earns for each ms outside a hold. So tasks are postponed for at most three quarters of
 * the time. Holds need that much, because Node also spends their turns on reading the requests of open connections.
 */
const refillRate = 3

/** What the scheduler needs of the event loop. */
export interface EventLoop {
  /** Monotonic time. */
  readonly nowMs: () => number
  /** Runs a callback after the event loop has next polled for I/O. Returns a function that cancels the callback. */
  readonly setImmediate: (callback: () => void) => () => void
}

/** A scheduler, and the function that tells it of each accepted connection. */
export interface AcceptPriority {
  readonly scheduler: Scheduler.Scheduler
  readonly onAccept: () => void
}

/** Makes a scheduler that holds its tasks back while connections are being accepted, unless `hasBacklog` is true. */
export const make = ({ nowMs, setImmediate }: EventLoop, hasBacklog: () => boolean): AcceptPriority => {
  const heldTasks = new Set<() => void>()
  let isHolding = false
  let hasAcceptedInTurn = false
  let tokensMs = maxHoldMs
  let updatedAtMs = nowMs()

  /**
   * A hold lasts at least until the end of its first turn, so the bucket can go into debt. If new connections take
   * nearly all of the node's time anyway, the bucket stays in debt, and the tasks run in every turn. The debt is
   * limited, so that holds work again soon after a flood, or after a pause of the process.
   */
  const updateBucket = (): void => {
    const elapsedMs = nowMs() - updatedAtMs
    updatedAtMs += elapsedMs
    tokensMs = isHolding
      ? Math.max(-maxHoldMs, tokensMs - elapsedMs)
      : Math.min(maxHoldMs, tokensMs + refillRate * elapsedMs)
  }

  const onTurnEnd = (): void => {
    updateBucket()
    isHolding = hasAcceptedInTurn && tokensMs > 0 && !hasBacklog()
    hasAcceptedInTurn = false
    if (isHolding) return void setImmediate(onTurnEnd)
    for (const task of heldTasks) {
      heldTasks.delete(task)
      task()
    }
  }

  const onAccept = (): void => {
    hasAcceptedInTurn = true
    if (isHolding) return
    updateBucket()
    isHolding = true
    setImmediate(onTurnEnd)
  }

  const schedule = (task: () => void): (() => void) => {
    const cancel = setImmediate(() => (isHolding ? heldTasks.add(task) : task()))
    return () => {
      cancel()
      heldTasks.delete(task)
    }
  }

  return { scheduler: new Scheduler.MixedScheduler("async", schedule), onAccept }
}

/** What a server calls after it has accepted a connection, to begin or prolong a hold. Default: does nothing. */
export const OnAccept = Context.Reference<() => void>("maelstrom-gossip/http/OnAccept", {
  defaultValue: () => constVoid
})

/** Runs a whole node on the scheduler of {@link make}. Holding back only its requests would leave the turns long. */
export const provide = <A, E, R>(node: Effect.Effect<A, E, R>, hasBacklog: () => boolean): Effect.Effect<A, E, R> =>
  Effect.flatMap(Clock.Clock, (clock) => {
    const eventLoop: EventLoop = {
      nowMs: () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6,
      setImmediate: new Scheduler.MixedScheduler().setImmediate
    }
    const { onAccept, scheduler } = make(eventLoop, hasBacklog)
    return node.pipe(Effect.provideService(Scheduler.Scheduler, scheduler), Effect.provideService(OnAccept, onAccept))
  })
