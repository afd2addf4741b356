/**
 * A node of a cluster on NATS inside an application, for programs without Effect: plain functions with promises.
 *
 * @module
 * @since 0.2.0
 */
import * as Cause from "effect/Cause"
import * as Data from "effect/Data"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as Record from "effect/Record"
import * as References from "effect/References"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as GossipNode from "./gossip/Gossip.ts"
import { Peers } from "./gossip/Peers.ts"
import * as Settings from "./gossip/Settings.ts"
import * as FileJournal from "./journal/FileJournal.ts"
import * as Node from "./node/Node.ts"
import { Self } from "./node/Self.ts"
import * as Issue from "./protocol/Issue.ts"
import { Value } from "./protocol/Value.ts"
import * as NatsTransport from "./transport/NatsTransport.ts"

/**
 * Which cluster to join, and how.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options extends NatsTransport.Options {
  /** The folder in which the node keeps what it learns. Left out: it forgets everything when the process ends. */
  readonly data?: string | undefined
  /** What an acknowledged value survives; see `journal/FileJournal`. */
  readonly durability?: FileJournal.Durability | undefined
  /** The values of all settings that are not given. */
  readonly profile?: Settings.Profile | undefined
  readonly settings?: Settings.Changes | undefined
}

/**
 * A set of values that all nodes of a cluster share. It only grows.
 *
 * @category models
 * @since 0.2.0
 */
export interface Gossip {
  /**
   * Adds a value: any JSON, whatever its type is called. Anything else is refused. Done when this node has the value, on disk if it has
   * one. The others get it soon.
   */
  readonly add: (value: Value | object) => Promise<void>
  /** All values that this node knows, oldest first. */
  readonly known: () => Promise<ReadonlyArray<Value>>
  /** All values that this node knows, then each new one, each once. It ends when the node leaves, and throws if that had to end. */
  readonly learned: () => AsyncIterable<Value>
  /** Leaves the cluster, after the others were told what only this node knows. */
  readonly close: () => Promise<void>
  /** Resolves when the node has left. Rejects if it had to end: its disk is full, or another node has its name. */
  readonly closed: () => Promise<void>
}

/** The node has left its cluster, so it neither takes values nor knows any. */
class HasLeft extends Data.TaggedError("HasLeft") {
  override readonly message = "this node has left its cluster"
}

/** Plain JavaScript has no compiler that looks at options, and they often come from variables or files. */
const checkOptions = Schema.decodeUnknownResult(
  Schema.Struct({
    servers: Schema.Union([Schema.String, Schema.Array(Schema.String)]),
    cluster: Schema.String,
    node: Schema.optional(Schema.String),
    data: Schema.optional(Schema.String),
    durability: Schema.optional(Schema.Literals(FileJournal.durabilities)),
    profile: Schema.optional(Schema.Literals(Settings.profileNames)),
    settings: Schema.optional(Schema.Struct(Record.map(Settings.fields, (field) => Schema.optional(field))))
  })
)

const isValue = Schema.is(Value)

/** Standard output belongs to the application. */
const logger = Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])

/** Loaded only for nodes that keep something. */
const files = Layer.unwrap(
  Effect.map(
    Effect.promise(() => import("./journal/NodeFiles.ts")),
    ({ layer }) => layer
  )
)

const keeping =
  ({ cluster, data, durability = "disk" }: Options) =>
  <E, R>(node: Effect.Effect<void, E, R>) =>
    data === undefined ? node : Effect.provide(FileJournal.keepIn({ folder: data, durability, cluster })(node), files)

/**
 * Joins a cluster on NATS, and resolves when this node is part of it. The package `@nats-io/transport-node` must be installed.
 *
 * ```ts
 * const gossip = await join({ servers: "nats://m1", cluster: "shop", data: "/var/lib/shop" })
 * await gossip.add({ block: "203.0.113.9" })
 * for await (const value of gossip.learned()) console.log(value)
 * ```
 *
 * @category constructors
 * @since 0.2.0
 */
export const join = async (options: Options): Promise<Gossip> => {
  const checked = checkOptions(options)
  if (Result.isFailure(checked)) throw new TypeError(Issue.format(checked.failure.issue, ["options"]))
  const joined = Deferred.makeUnsafe<GossipNode.Gossip["Service"]>()
  const handOver = Effect.gen(function* () {
    const { awake } = yield* Self
    yield* Deferred.await(awake)
    yield* Deferred.succeed(joined, yield* GossipNode.Gossip)
  })
  const gossip = GossipNode.Gossip.layerNoDeps.pipe(
    Layer.provide([Peers.layer, Settings.Settings.layer(options.settings, options.profile)])
  )
  const node = Node.run(Layer.provideMerge(Layer.effectDiscard(Effect.forkScoped(handOver)), gossip)).pipe(
    Effect.provide(NatsTransport.layer(options)),
    Effect.catchTag("OutputClosed", (error) => Effect.fail(NatsTransport.reasonOf(error))),
    keeping(options),
    Effect.provide(logger),
    Effect.provideService(References.MinimumLogLevel, "Warn"),
    Effect.runFork
  )
  /** Waits until the node has ended, and fails if nobody has asked it to. */
  const closed = Effect.flatMap(Fiber.await(node), (exit) =>
    Exit.isFailure(exit) && !Exit.hasInterrupts(exit) ? Effect.failCause(exit.cause) : Effect.void
  )
  const ended = Effect.andThen(closed, Effect.fail(new HasLeft()))
  /** Runs something as long as the node does. */
  const run = <A, E>(effect: Effect.Effect<A, E>): Promise<A> =>
    // What a node does for others is interrupted when it ends.
    Effect.catchCauseIf(effect, Cause.hasInterruptsOnly, () => ended).pipe(
      (working) => Effect.raceFirst(ended, working),
      Effect.runPromise
    )
  const { add, known, learned } = await run(Deferred.await(joined))
  return {
    add: (value) => run(isValue(value) ? add(value) : Effect.fail(new GossipNode.InvalidValue({ value }))),
    known: () => run(known),
    learned: () => Stream.toAsyncIterable(Stream.interruptWhen(learned, closed)),
    close: () => Effect.runPromise(Fiber.interrupt(node)),
    closed: () => Effect.runPromise(closed)
  }
}
