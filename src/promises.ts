/**
 * The Promise API: embeds a node of a cluster on NATS in an application that does not use Effect.
 *
 * @module
 * @since 0.2.0
 */
import * as Cause from "effect/Cause"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Data from "effect/Data"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as GossipNode from "./node/api/Gossip.ts"
import { Value } from "./node/protocol/Value.ts"
import * as State from "./node/runtime/step/State.ts"
import { ReplicatedMap } from "./service/map/ReplicatedMap.ts"
import type { NatsError } from "./service/nats/NatsError.ts"
import * as Committed from "./service/promises/Committed.ts"
import * as OptionNames from "./service/promises/OptionNames.ts"
import * as Logging from "./service/promises/Logging.ts"
import * as Loops from "./service/promises/Loops.ts"
import * as SharedMap from "./service/promises/Map.ts"
import { type JoinOptions, problemOf, type StandaloneOptions, toService } from "./service/promises/Options.ts"
import * as Service from "./service/Service.ts"
import * as Startup from "./service/promises/Startup.ts"
import * as Timers from "./service/promises/Timers.ts"

export type {
  InMemory,
  JoinOptions,
  OnDisk,
  OnNats,
  Options,
  Standalone,
  StandaloneOptions
} from "./service/promises/Options.ts"
export type { Status } from "./node/api/Gossip.ts"
export type { Change, Entry, RemoveOptions, RemovePrefixOptions, Synced } from "./service/map/ReplicatedMap.ts"
export type { Announcement, NodeMap, PutOptions, SharedMap } from "./service/promises/Map.ts"
export type { Logger } from "./service/promises/Logging.ts"
export { AbortError, type LoopOptions } from "./service/promises/Loops.ts"
export { InvalidValue } from "./node/api/Gossip.ts"
export { Undelivered } from "./node/runtime/loop/Shutdown.ts"
export { JournalError } from "./service/journal/JournalError.ts"
export { MapError } from "./service/map/ReplicatedMap.ts"
export { AccessDenied, NameTaken, NatsError } from "./service/nats/NatsError.ts"
export { NotCaughtUp } from "./service/promises/Startup.ts"
export { StrayName } from "./service/StrayNames.ts"

/**
 * A set of values that all nodes of a cluster share. It only grows.
 *
 * @category models
 * @since 0.2.0
 */
export interface Gossip {
  /**
   * Adds a value to the set. The value must be JSON at run time, whatever its static type. Resolves when this node has
   * stored the value (on disk, if it has a journal). The other nodes get the value eventually.
   */
  readonly add: (value: Value | object) => Promise<void>
  /** Resolves to copies of all values in the set, in the order in which this node learned them. */
  readonly known: () => Promise<ReadonlyArray<Value>>
  /**
   * Yields copies of all values in the set, and then each new value as it arrives. No value is yielded twice. The
   * iteration ends when the node leaves the cluster, and throws if the node has failed.
   */
  readonly learned: (options?: Loops.LoopOptions) => AsyncIterable<Value>
  /**
   * Shuts down gracefully: hands the writes that no other node has yet to a peer, and leaves the cluster.
   *
   * Rejects with {@link Undelivered} if no peer could take these writes, because they may then be lost. It does not
   * reject if the node has a journal, is standalone, or is the last to leave a cluster that is wholly in memory.
   */
  readonly close: () => Promise<void>
  /**
   * Resolves when the node has left the cluster. Rejects if the node has failed, for example because its disk is full
   * or another node has the same name. The node logs such a failure in any case.
   */
  readonly closed: () => Promise<void>
}

/**
 * A node that has joined a cluster.
 *
 * @category models
 * @since 0.3.0
 */
export interface Member extends Gossip {
  /** The replicated map of keys and values. */
  readonly map: SharedMap.SharedMap
  /** Whether this node's set has a value that is equal to `value` as JSON. */
  readonly has: (value: Value | object) => Promise<boolean>
  /** The members of the cluster as this node sees them, itself included. */
  readonly members: () => Promise<ReadonlyArray<string>>
  /**
   * Reports whether the node is connected and up to date (`current`), how many of its writes may not have reached
   * another node, and more.
   */
  readonly status: () => Promise<GossipNode.Status>
  /**
   * Resolves as soon as the node is connected to NATS and has caught up with its cluster. It also resolves if the node
   * has lost contact with all its peers, although `status` then reports `current: false`.
   */
  readonly ready: () => Promise<void>
}

/** The type of `Symbol.asyncDispose`, or `never` in a project whose `lib` lacks that symbol. */
type AsyncDisposeKey = SymbolConstructor extends { readonly asyncDispose: infer Key extends symbol } ? Key : never

/**
 * The result of {@link join}. `await using node = await join(…)` closes the node at the end of the block.
 *
 * @category models
 * @since 0.11.0
 */
export interface JoinedNode extends Member, Readonly<Record<AsyncDisposeKey, () => Promise<void>>> {
  readonly map: SharedMap.NodeMap
}

/**
 * The error of every read and write after the node has left its cluster.
 *
 * @category errors
 * @since 0.10.0
 */
export class HasLeft extends Data.TaggedError("HasLeft") {
  override readonly message = "this node has left its cluster"
}

const isValue = Schema.is(Value)

/** Waits until the node can answer reads, and returns its services. */
const start = ({ follow }: Committed.Committed) =>
  Effect.andThen(Startup.awaitData, Effect.all([GossipNode.Gossip, GossipNode.LocalNode, ReplicatedMap, follow]))

/** Logs why a node has failed, because its program may never await `closed`. */
const logFailure = (exit: Exit.Exit<void, Error>): Effect.Effect<void> => {
  if (Exit.isSuccess(exit) || Cause.hasInterruptsOnly(exit.cause)) return Effect.void
  const error = exit.cause.reasons.find(Cause.isFailReason)?.error
  return Effect.logError(`this node has stopped: ${error?.message ?? Cause.pretty(exit.cause)}`)
}

/**
 * Joins a cluster on NATS. The package `@nats-io/transport-node` must be installed, unless the node is `standalone`.
 * The options need either `data` or `inMemory: true`. An unknown option is refused.
 *
 * Resolves when this node has caught up, which means that it has copied the data of its peers, or has concluded that it
 * is the first node of the cluster. A node cannot catch up in these cases:
 *
 * - No NATS server answers.
 * - The cluster's data takes more than 1.5 times `maxMemoryMb`.
 * - The copying makes no progress for 30 seconds.
 *
 * `join` then rejects, unless the folder in `data` has a complete copy of the data from an earlier run. With such a
 * copy, it logs a warning and resolves. `status` then says why the node is not up to date, and `ready` waits until the
 * node has caught up.
 *
 * ```ts
 * const gossip = await join({ servers: "nats://m1", cluster: "shop", data: "/var/lib/shop" })
 * await gossip.add({ block: "203.0.113.9" })
 * await gossip.map.put("flag/checkout", true, { ttl: "1 hour" })
 * for await (const change of gossip.map.watch("flag/")) console.log(change)
 * ```
 *
 * @category constructors
 * @since 0.2.0
 */
export const join = async (options: JoinOptions | StandaloneOptions): Promise<JoinedNode> => {
  const problem = problemOf(options)
  if (problem !== undefined) throw new TypeError(problem)
  const { logger, signal } = options
  signal?.throwIfAborted()
  const logging = Logging.contextOf(logger)
  const state = Ref.makeUnsafe(State.initial)
  const context = Layer.mergeAll(
    Layer.succeedContext(logging),
    Layer.succeed(State.NodeState, state),
    // Effect's default provider has a copy of the variables from the start of the process.
    ConfigProvider.layer(ConfigProvider.fromEnv())
  )
  const committed = Committed.make(state)
  // The options are read before the first `await`, since the caller may change them for its next node.
  const [converted] = await Promise.all([
    Effect.runPromise(Effect.provide(toService(options), context)),
    Timers.check(options.standalone === true)
  ])
  const service = { ...converted, wrapJournal: committed.wrap }
  const started = Deferred.makeUnsafe<Effect.Success<ReturnType<typeof start>>, NatsError>()
  const starter = Layer.effectDiscard(Effect.forkScoped(Deferred.into(start(committed), started)))
  const node = Service.run(service, starter).pipe(
    Effect.mapError(OptionNames.replaceInError),
    Effect.provide(context),
    Effect.runFork
  )
  /** Waits until the node has stopped, and fails unless that was requested. */
  const closed = Effect.flatMap(Fiber.await(node), (exit) =>
    Exit.isFailure(exit) && !Exit.hasInterrupts(exit) ? Effect.failCause(exit.cause) : Effect.void
  )
  const ended = Effect.andThen(
    closed,
    Effect.suspend(() => new HasLeft())
  )
  const hasEnded = (): boolean => node.pollUnsafe() !== undefined
  /** Runs an effect, and fails if the node stops first. */
  const run = <A, E>(effect: Effect.Effect<A, E>, runOptions?: Effect.RunOptions): Promise<A> => {
    // A node's pending operations are interrupted when it stops.
    const working = Effect.catchCauseIf(effect, Cause.hasInterruptsOnly, () => ended)
    return Effect.runPromiseWith(logging)(Effect.raceFirst(ended, working), runOptions)
  }
  const iterate = <A, E>(stream: Stream.Stream<A, E>, loopOptions: Loops.LoopOptions | undefined): AsyncIterable<A> => {
    const end = Stream.fromEffectDrain(closed)
    const working = Stream.interruptWhen(
      Stream.catchCauseIf(stream, Cause.hasInterruptsOnly, () => end),
      closed
    )
    const unlessEnded = Stream.suspend(() => (hasEnded() ? end : working))
    return Loops.iterate(unlessEnded, logging, loopOptions)
  }
  const close = Effect.andThen(Fiber.interrupt(node), Effect.provide(Service.checkDelivered(service), context))
  const joined = Effect.mapError(Deferred.await(started), OptionNames.replaceInError)
  const [{ add, known, learned }, local, map, readCommitted] = await run(joined, { signal }).catch(
    async (error: unknown) => {
      const reason: unknown = signal?.aborted === true ? signal.reason : error
      await Effect.runPromise(Fiber.interrupt(node))
      throw reason
    }
  )
  // A failure before this point is the rejection of `join`.
  node.addObserver((exit) => Effect.runForkWith(logging)(logFailure(exit)))
  const getCommitted = () => (hasEnded() ? Effect.runSync(ended) : readCommitted())
  return {
    add: (value) => run(isValue(value) ? add(value) : Effect.fail(new GossipNode.InvalidValue({ value }))),
    known: () => run(known),
    learned: (loopOptions) => iterate(learned, loopOptions),
    map: SharedMap.make(map, { getCommitted, iterate, run }),
    has: (value) => run(isValue(value) ? local.has(value) : Effect.succeed(false)),
    members: () => run(Effect.map(local.status, ({ members }) => members)),
    status: () => run(local.status),
    ready: () => run(local.ready),
    close: () => Effect.runPromise(close),
    [Symbol.asyncDispose]: () => Effect.runPromise(close),
    closed: () => Effect.runPromise(closed)
  }
}
