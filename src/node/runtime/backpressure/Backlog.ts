/**
 * Starts handlers in order, each once it has a permit.
 *
 * While no permit is free, the node normally stops reading its input (backpressure). But in its initial sync, it must
 * go on reading, because its peers' messages end the sync, and the running handlers may be waiting for that. So the
 * handlers that cannot start yet wait in a backlog, and a request that finds the backlog full is refused. After the
 * sync, the node reads on only when that backlog is empty. In a shutdown, it must read on to store its peers' last
 * writes, so it refuses the requests that would have to wait.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as MutableList from "effect/MutableList"
import * as HeapSize from "../../protocol/HeapSize.ts"
import { ErrorCode } from "../../protocol/Message.ts"
import { RequestError } from "../contract/RequestError.ts"
import * as ConditionLog from "../diagnostics/ConditionLog.ts"
import * as HeapLimit from "../environment/HeapLimit.ts"
import type { Task } from "../step/Turn.ts"
import type { Permits } from "./Permits.ts"

/** The limits of the backlog. */
const capacity = { requests: 50_000, shareOfHeap: 1 / 8 }

/** About what a waiting handler takes of the heap besides its message. */
const overheadBytes = 1024

const fullReason = "this node is in its initial sync, and too many requests wait for its handlers"
const stoppingReason = "this node is shutting down, and all its handlers are busy: ask another node"

/** What the backlog does with a task. */
export interface Handlers {
  /** Runs the task's handler, and then releases its permit. */
  readonly handle: (task: Task) => Effect.Effect<void>
  /** Answers the task's request with an error. */
  readonly refuse: (task: Task, error: RequestError) => Effect.Effect<void>
}

/** Starts a handler. Returns when the node may read on. */
export type Start = (task: Task) => Effect.Effect<unknown>

/** Makes the function with which the node's loop starts handlers. `fork` runs an effect in a new fiber. */
export const make = (
  permits: Permits,
  isSyncing: () => boolean,
  stopping: Deferred.Deferred<void>,
  fork: (effect: Effect.Effect<void>) => Effect.Effect<unknown>,
  { handle, refuse }: Handlers
): Start => {
  const start: Start = (task) => Effect.andThen(permits.take, fork(handle(task)))

  const backlog = MutableList.make<{ readonly task: Task; readonly bytes: number }>()
  let backlogBytes = 0
  const isFull = (): boolean =>
    backlog.length >= capacity.requests || backlogBytes >= HeapLimit.current().oldBytes * capacity.shareOfHeap
  const fullLog = ConditionLog.make()
  /** Open while no handler waits in the backlog. */
  const drained = Latch.makeUnsafe(true)
  const drain = Effect.gen(function* () {
    for (let next = MutableList.take(backlog); next !== MutableList.Empty; next = MutableList.take(backlog)) {
      backlogBytes -= next.bytes
      yield* start(next.task)
    }
    drained.openUnsafe()
    yield* fullLog.end("no request waits for a handler any more")
  })
  const enqueue: Start = Effect.fnUntraced(function* (task) {
    const refuseWith = (text: string) =>
      refuse(task, new RequestError({ code: ErrorCode.temporarilyUnavailable, text }))
    if (!isSyncing() && Deferred.isDoneUnsafe(stopping)) return yield* refuseWith(stoppingReason)
    if (isSyncing() && isFull()) {
      yield* fullLog.warn(`${fullReason}: it refuses further requests`, { oncePer: "full" })
      return yield* refuseWith(fullReason)
    }
    const bytes = overheadBytes + HeapSize.ofDecoded(task.received.message)
    backlogBytes += bytes
    MutableList.append(backlog, { task, bytes })
    const wasDrained = drained.closeUnsafe()
    if (wasDrained) yield* fork(drain)
    if (!isSyncing()) yield* Effect.raceFirst(drained.await, Deferred.await(stopping))
  })

  return (task) => Effect.suspend(() => (!drained.isOpen() || permits.areExhausted() ? enqueue(task) : start(task)))
}
