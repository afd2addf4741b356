/**
 * The node as the HTTP server sees it.
 *
 * In the executable the server is a bundle of its own, with an Effect of its own, so that other commands need not load it. This module runs on
 * the node's side, and nothing but plain values and promises passes between the two.
 */
import * as Cause from "effect/Cause"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import { tooLarge } from "../../node/gossip/Admission.ts"
import { asGSet } from "../../node/gossip/data/GSet.ts"
import { Gossip, LocalNode, type Status } from "../../node/gossip/Gossip.ts"
import { stateIn } from "../../node/gossip/Status.ts"
import { outOfMemory } from "../../node/gossip/transitions/Pull.ts"
import { drawWriter } from "../map/data/Version.ts"
import type { Change, Entry } from "../map/Messages.ts"
import * as ReplicatedMap from "../map/ReplicatedMap.ts"
import * as Journal from "../../node/runtime/Journal.ts"
import { Self } from "../../node/runtime/Self.ts"
import { NodeState } from "../../node/runtime/State.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import { ErrorCode } from "../../node/protocol/Message.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { print } from "./Json.ts"
import { limits } from "./Limits.ts"

/** A refused call, with its Maelstrom error code. */
export interface Refusal {
  readonly code: number
  readonly message: string
  /** Whether no message can carry the value. The code does not tell that from a malformed one. */
  readonly isTooLarge?: boolean
}

/** The result of a call. Its promise rejects only for a defect. */
export type Outcome<A> = { readonly value: A } | { readonly refusal: Refusal }

/** The first elements of a sequence. */
export interface Page<A> {
  readonly elements: ReadonlyArray<A>
  readonly hasMore: boolean
}

/** A key that the node announces. */
export interface Announcement {
  readonly version: string
  /** Resolves if the node has refused to announce the value again, after a later announcement of the key. */
  readonly lost: Promise<void>
  readonly withdraw: () => Promise<void>
}

/** What a watcher is sent. */
export type WatchEvent = Change | { readonly type: "synced"; readonly current: boolean }

/** A running node. Writes resolve when they are on its disk, if it has one. */
export interface Backend {
  /** Random, and another in every process. */
  readonly processId: string
  /** Resolves when the node has caught up for the first time, or requests have waited long enough for that. */
  readonly started: Promise<void>
  /** Whether the node has anything to answer reads from. Once true, it stays so. */
  readonly isReadable: () => boolean
  /** Why the node is not ready; undefined if it is. */
  readonly whyNotCurrent: () => string | undefined
  /** Refused while the node reads its journal. */
  readonly status: () => Promise<Outcome<Status>>
  readonly put: (key: string, value: Value, options: ReplicatedMap.PutOptions) => Promise<Outcome<string>>
  readonly remove: (key: string, options: ReplicatedMap.RemoveOptions) => Promise<Outcome<void>>
  readonly announce: (key: string, value: Value) => Promise<Outcome<Announcement>>
  readonly entries: (key: string) => Promise<Outcome<ReadonlyArray<Entry>>>
  readonly list: (prefix: string, after: string | undefined, limit: number) => Promise<Outcome<Page<Entry>>>
  /** Batches are pulled, so nothing piles up for a slow reader. */
  readonly watch: (prefix: string) => AsyncIterable<ReadonlyArray<WatchEvent>>
  readonly add: (value: Value) => Promise<Outcome<void>>
  /** The values of the set from an index on, in the order in which this process has learned them. */
  readonly values: (from: number, limit: number) => Promise<Outcome<Page<Value>>>
}

const toWire = ({ ttlMs, ...entry }: ReplicatedMap.Entry): Entry =>
  ttlMs === undefined ? entry : { ...entry, ttl_ms: ttlMs }

const firstPage = <A extends Value>(all: Stream.Stream<A>, limit: number): Effect.Effect<Page<A>> =>
  Effect.suspend(() => {
    let [bytes, hasMore] = [0, false]
    const fitting = Stream.takeWhile(all, (element, index) => {
      bytes += byteLength(print(element))
      hasMore = index === limit || (index > 0 && bytes > limits.pageBytes)
      return !hasMore
    })
    return Effect.map(Stream.runCollect(fitting), (elements) => ({ elements, hasMore }))
  })

const unavailable = (message: string): Effect.Effect<never, Refusal> =>
  Effect.fail({ code: ErrorCode.temporarilyUnavailable, message })

/** A node's pending operations are interrupted when it stops. */
const settle = <A>(effect: Effect.Effect<A, Refusal>): Effect.Effect<Outcome<A>> =>
  effect.pipe(
    Effect.catchCauseIf(Cause.hasInterruptsOnly, () => unavailable("this node is shutting down: ask another one")),
    Effect.match({
      onSuccess: (value) => ({ value }),
      onFailure: ({ code, message }) => ({ refusal: { code, message, isTooLarge: message.startsWith(tooLarge) } })
    })
  )

/**
 * Waits until a node's answers mean something. Before it has caught up, it would deny keys that exist, and show removed ones from a backup. But
 * if it has a journal and cannot catch up, old data is all there is.
 */
const awaitReadable = ({ ready, status }: LocalNode["Service"], hasJournal: boolean): Effect.Effect<unknown> => {
  const stuck = Effect.repeat(Effect.delay(status, "1 second"), {
    until: ({ connected, reason }) => !connected || reason === outOfMemory
  })
  // The first look waits for the journal to be read, which must not count as time to connect.
  return hasJournal ? Effect.raceFirst(ready, Effect.andThen(status, stuck)) : ready
}

/** The backend of the node that this is a part of. */
export const make: Effect.Effect<
  Backend,
  never,
  Gossip | LocalNode | ReplicatedMap.ReplicatedMap | NodeState | Scope.Scope | Self
> = Effect.gen(function* () {
  const [gossip, local, map] = [yield* Gossip, yield* LocalNode, yield* ReplicatedMap.ReplicatedMap]
  const [state, { awake }, journal] = [yield* NodeState, yield* Self, yield* Journal.Journal]
  const context = yield* Effect.context<never>()
  const runPromise = Effect.runPromiseWith(context)
  const run = <A>(effect: Effect.Effect<A, Refusal>) => runPromise(settle(effect))

  const [readable, started] = [yield* Deferred.make<unknown>(), yield* Deferred.make<unknown>()]
  const onceAwake = (wait: Effect.Effect<unknown>, done: Deferred.Deferred<unknown>) =>
    Effect.forkScoped(Deferred.into(Effect.andThen(Deferred.await(awake), wait), done))
  yield* onceAwake(awaitReadable(local, journal !== Journal.none), readable)
  yield* onceAwake(Effect.timeoutOption(Deferred.await(readable), limits.catchUpWaitMs), started)

  const whyNotCurrent = (): string | undefined => {
    const { health } = Ref.getUnsafe(state)
    return health === undefined || !Deferred.isDoneUnsafe(awake) ? "starting" : health.notCurrent
  }

  const toEvent = (event: ReplicatedMap.Change | ReplicatedMap.Synced): WatchEvent => {
    if (event.type === "synced") return { ...event, current: whyNotCurrent() === undefined }
    return event.type === "put" ? { ...toWire(event), type: "put" } : event
  }

  const announce = Effect.fnUntraced(function* (key: string, value: Value) {
    const scope = yield* Scope.make()
    const lost = yield* Deferred.make<void>()
    const onLost = () => void Deferred.doneUnsafe(lost, Effect.void)
    const version = yield* Scope.provide(map.announce(key, value, { onLost }), scope)
    return {
      version,
      lost: runPromise(Deferred.await(lost)),
      withdraw: () => runPromise(Scope.close(scope, Exit.void))
    }
  })

  const values = Effect.fnUntraced(function* (from: number, limit: number) {
    const store = stateIn(yield* Ref.get(state))?.store
    yield* journal.synced
    const all = store === undefined ? [] : asGSet(store).valuesFrom(from)
    // Small chunks, because each value is parsed, and may have a megabyte.
    return yield* firstPage(Stream.fromIterable(all, { chunkSize: 8 }), limit)
  })

  return {
    processId: drawWriter(yield* Random.Random),
    started: runPromise(Effect.asVoid(Effect.exit(Deferred.await(started)))),
    isReadable: () => Deferred.isDoneUnsafe(readable),
    whyNotCurrent,
    status: () => run(Deferred.isDoneUnsafe(awake) ? local.status : unavailable("this node is starting")),
    put: (key, value, options) => run(map.put(key, value, options)),
    remove: (key, options) => run(map.remove(key, options)),
    announce: (key, value) => run(announce(key, value)),
    entries: (key) => run(Effect.map(map.entries(key), (found) => found.map(toWire))),
    list: (prefix, after, limit) => run(firstPage(Stream.map(map.list(prefix, { after }), toWire), limit)),
    watch: (prefix) => Stream.toAsyncIterableWith(Stream.chunks(Stream.map(map.mirror(prefix), toEvent)), context),
    add: (value) =>
      run(
        Effect.mapError(gossip.add(value), ({ code, message, refusalCode = code }) => ({ code: refusalCode, message }))
      ),
    values: (from, limit) => run(values(from, limit))
  }
})
