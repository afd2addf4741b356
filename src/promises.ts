/**
 * The Promise API: embeds a node of a cluster on NATS in an application that does not use Effect.
 *
 * @module
 * @since 0.2.0
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Data from "effect/Data"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Ref from "effect/Ref"
import * as References from "effect/References"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as GossipNode from "./node/gossip/Gossip.ts"
import * as Parts from "./node/gossip/Parts.ts"
import * as Settings from "./node/gossip/Settings.ts"
import { outOfMemory } from "./node/gossip/transitions/Pull.ts"
import * as FileJournal from "./service/journal/FileJournal.ts"
import { ReplicatedMap } from "./service/map/ReplicatedMap.ts"
import * as Node from "./node/runtime/Node.ts"
import { Self } from "./node/runtime/Self.ts"
import { Undelivered } from "./node/runtime/Shutdown.ts"
import * as State from "./node/runtime/State.ts"
import * as SharedMap from "./service/promises/Map.ts"
import * as Issue from "./node/protocol/Issue.ts"
import { Value } from "./node/protocol/Value.ts"
import * as Range from "./node/text/Range.ts"
import { withEnvironment } from "./service/nats/Options.ts"
import * as NatsTransport from "./service/nats/NatsTransport.ts"
import * as StandaloneTransport from "./service/StandaloneTransport.ts"

export type { Status } from "./node/gossip/Gossip.ts"
export type { Change, Entry, RemoveOptions } from "./service/map/ReplicatedMap.ts"
export type { Announcement, PutOptions, SharedMap } from "./service/promises/Map.ts"

/**
 * Which cluster to join, and how.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options extends NatsTransport.Options {
  /**
   * The folder of the node's journal. With one, the node can start while NATS is down. Default: none; its state is only
   * in memory.
   */
  readonly data?: string | undefined
  /** What an acknowledged value survives; see `journal/FileJournal`. */
  readonly durability?: FileJournal.Durability | undefined
  /** Spreads values as this profile does under Maelstrom. Default: each is published once to all, unless `settings` has a `fanout`. */
  readonly profile?: Settings.Profile | undefined
  readonly settings?: Settings.Changes | undefined
  /**
   * The heap limit of the set and of the map, each, in MB. Beyond that, `add` and `put` reject. Default: a quarter of the heap.
   *
   * @since 0.3.0
   */
  readonly maxMemoryMb?: number | undefined
  /**
   * Whether the node answers the message `configure` with an error. Default: false.
   *
   * @since 0.3.0
   */
  readonly refuseConfigure?: boolean | undefined
}

/**
 * The options of {@link join}. `servers`, `credentials` and the files of `tls` that are not given come from the variables `NATS_URL`, `NATS_CREDS`,
 * `NATS_CA`, `NATS_CERT` and `NATS_KEY`.
 *
 * @category models
 * @since 0.3.0
 */
export interface JoinOptions extends Omit<Options, "servers"> {
  readonly servers?: Options["servers"] | undefined
  readonly standalone?: false | undefined
}

/**
 * The options of {@link join} for a cluster of one, which needs no NATS.
 *
 * @category models
 * @since 0.3.0
 */
export interface StandaloneOptions extends Pick<Options, "data" | "durability" | "maxMemoryMb"> {
  readonly standalone: true
  /** The name of this node, and of its subfolder of `data`. Default: `standalone`. */
  readonly node?: string | undefined
  /** The cluster that the folder in `data` belongs to. Default: the first that it joins later. */
  readonly cluster?: string | undefined
}

/**
 * A set of values that all nodes of a cluster share. It only grows.
 *
 * @category models
 * @since 0.2.0
 */
export interface Gossip {
  /**
   * Adds a value, which must be JSON at run time whatever its static type. Resolves when this node has the value,
   * durably if it has a journal. The other nodes get it eventually.
   */
  readonly add: (value: Value | object) => Promise<void>
  /** Copies of all values that this node knows, oldest first. */
  readonly known: () => Promise<ReadonlyArray<Value>>
  /** Copies of all values that this node knows, then each new one, each once. It ends when the node leaves, and throws if the node has failed. */
  readonly learned: () => AsyncIterable<Value>
  /**
   * Shuts down gracefully: hands undelivered values to a peer, and leaves the cluster. Rejects if no peer could be
   * reached, unless the values are in this node's journal, or it was connected and alone.
   */
  readonly close: () => Promise<void>
  /** Resolves when the node has left. Rejects if it has failed: its disk is full, or another node has its name. */
  readonly closed: () => Promise<void>
}

/**
 * A node that has joined a cluster.
 *
 * @category models
 * @since 0.3.0
 */
export interface Member extends Gossip {
  /** The cluster's keys. */
  readonly map: SharedMap.SharedMap
  /** Whether this node knows a value that is equal to this one as JSON. */
  readonly has: (value: Value | object) => Promise<boolean>
  /** The members of the cluster as this node sees them, itself included. */
  readonly members: () => Promise<ReadonlyArray<string>>
  /** Whether the node is connected and current, how many of its values may not have reached another node, and more. */
  readonly status: () => Promise<GossipNode.Status>
  /** Resolves as soon as the node is connected and current. */
  readonly ready: () => Promise<void>
}

/** The error of every call after the node has left its cluster. */
class HasLeft extends Data.TaggedError("HasLeft") {
  override readonly message = "this node has left its cluster"
}

/**
 * Options are validated at run time: JavaScript callers have no type checks, and options often come from variables or
 * files.
 */
const checkOptions = Schema.decodeUnknownResult(
  Schema.Struct({
    servers: Schema.optional(Schema.Union([Schema.String, Schema.Array(Schema.String)])),
    cluster: Schema.optional(Schema.String),
    standalone: Schema.optional(Schema.Boolean),
    node: Schema.optional(Schema.String),
    data: Schema.optional(Schema.String),
    durability: Schema.optional(Schema.Literals(FileJournal.durabilities)),
    profile: Schema.optional(Schema.Literals(Settings.profileNames)),
    settings: Schema.optional(Schema.Struct(Record.map(Settings.fields, (field) => Schema.optional(field)))),
    maxMemoryMb: Schema.optional(Range.schema(Settings.maxMemoryRange)),
    refuseConfigure: Schema.optional(Schema.Boolean)
  }).check(
    Schema.makeFilter(({ cluster, servers, standalone }) =>
      standalone === true
        ? servers === undefined || { path: ["servers"], issue: "a standalone node has none; leave out one of the two" }
        : cluster !== undefined || { path: ["cluster"], issue: "is missing" }
    )
  )
)

const optionNames: Readonly<Record<keyof JoinOptions, true>> = {
  cluster: true,
  credentials: true,
  data: true,
  durability: true,
  maxMemoryMb: true,
  node: true,
  profile: true,
  refuseConfigure: true,
  servers: true,
  settings: true,
  standalone: true,
  tls: true,
  waitForServer: true
}

const tlsNames: Readonly<Record<keyof NonNullable<Options["tls"]>, true>> = { ca: true, certificate: true, key: true }

const warnOfUnknownKeys = (path: string, given: unknown, known: object): Effect.Effect<void> =>
  Effect.forEach(
    Predicate.isObject(given) ? Object.keys(given).filter((key) => !Object.hasOwn(known, key)) : [],
    (key) => Effect.logWarning(`${path}.${key}: is unknown, and ignored; use one of ${Object.keys(known).join(", ")}`),
    { discard: true }
  )

/** Unknown options are not refused, because programs for 0.2.0 may pass them. */
const warnOfUnknownOptions = Effect.fnUntraced(function* (
  options: Partial<Pick<Options, "node" | "settings" | "tls">>
) {
  yield* warnOfUnknownKeys("options", options, optionNames)
  yield* warnOfUnknownKeys("options.settings", options.settings, Settings.fields)
  yield* warnOfUnknownKeys("options.tls", options.tls, tlsNames)
})

const isValue = Schema.is(Value)

/** Standard output belongs to the application. */
const logger = Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])

/** Loaded only for nodes with a journal. */
const files = Layer.unwrap(
  Effect.map(
    Effect.promise(() => import("./service/journal/NodeFiles.ts")),
    ({ layer }) => layer
  )
)

const withJournal =
  ({ cluster, data, durability = "disk", node: name }: JoinOptions | StandaloneOptions) =>
  <E, R>(node: Effect.Effect<void, E, R>) =>
    data === undefined
      ? node
      : Effect.provide(
          FileJournal.keepIn({ folder: data, durability, cluster, hasDefaultName: name === undefined })(node),
          files
        )

/** Catching up counts as stalled after this long without a new value. */
const stallTimeoutMs = 30_000
/** A node with a journal that has had no connection for this long starts without one. */
const offlineTimeoutMs = 300

const pollInterval = "5 millis"

const hasProgressed = (before: GossipNode.Status, after: GossipNode.Status): boolean =>
  after.memoryBytes !== before.memoryBytes ||
  after.mapMemoryBytes !== before.mapMemoryBytes ||
  after.connected !== before.connected

/**
 * Waits until a node is current. One with a journal may start without that: it has data to serve, and catches up when
 * it can.
 */
const catchUp = Effect.fnUntraced(function* ({ status }: GossipNode.LocalNode["Service"], hasJournal: boolean) {
  const nowMs = Effect.map(Clock.monotonicTimeNanos, (ns) => Number(ns) / 1e6)
  let last = yield* status
  let sinceMs = yield* nowMs
  while (!last.current) {
    const next = yield* Effect.delay(status, pollInterval)
    if (hasProgressed(last, next)) sinceMs = yield* nowMs
    last = next
    const timeoutMs =
      last.reason === outOfMemory ? 0 : hasJournal && !last.connected ? offlineTimeoutMs : stallTimeoutMs
    if (last.current || (yield* nowMs) - sinceMs < timeoutMs) continue
    const message = `this node has not caught up with its cluster (${last.reason})`
    return yield* hasJournal ? Effect.logWarning(message) : new NatsTransport.NatsError({ message })
  }
})

const transportOf = Effect.fnUntraced(function* (options: JoinOptions | StandaloneOptions) {
  if (options.standalone === true) return StandaloneTransport.layer(options.node ?? StandaloneTransport.defaultName)
  const { data, waitForServer = data === undefined } = options
  return NatsTransport.layer({ ...(yield* withEnvironment(options)), waitForServer })
})

const partsOf = ({ maxMemoryMb, profile, refuseConfigure, settings = {} }: Omit<Options, "cluster" | "servers">) =>
  Layer.provide(
    Layer.merge(GossipNode.Gossip.layerNoDeps, ReplicatedMap.layerNoDeps),
    Parts.configuration(Parts.ofService({ profile, settings, peers: "all", maxMemoryMb, refuseConfigure }))
  )

/** Runs a node until it is interrupted. `onAwake` gets its services. */
const runNode = Effect.fnUntraced(
  function* (
    options: JoinOptions | StandaloneOptions,
    state: Ref.Ref<State.State>,
    onAwake: Effect.Effect<unknown, never, GossipNode.Gossip | GossipNode.LocalNode | ReplicatedMap>
  ) {
    yield* warnOfUnknownOptions(options)
    const transport = yield* transportOf(options)
    const awaken = Effect.flatMap(Self, ({ awake }) => Effect.andThen(Deferred.await(awake), onAwake))
    yield* Node.runIn(state, Layer.provideMerge(Layer.effectDiscard(Effect.forkScoped(awaken)), partsOf(options))).pipe(
      Effect.provide(transport),
      Effect.catchTag("OutputClosed", (error) => Effect.fail(NatsTransport.reasonOf(error))),
      withJournal(options)
    )
  },
  // Effect's default provider has a copy of the variables from the start of the process.
  (node) => Effect.provide(node, [logger, ConfigProvider.layer(ConfigProvider.fromEnv())]),
  Effect.provideService(References.MinimumLogLevel, "Warn")
)

/**
 * Joins a cluster on NATS. The package `@nats-io/transport-node` must be installed, unless the node is `standalone`.
 *
 * It resolves when this node has caught up with its cluster, or has good reason to believe that it is the first. With `data` it also resolves
 * if NATS is down: `status` then says so, and `ready` waits. Without `data` it rejects if no server answers, or catching up makes no progress
 * for 30 seconds.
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
export const join = async (options: JoinOptions | StandaloneOptions): Promise<Member> => {
  const checked = checkOptions(options)
  if (Result.isFailure(checked)) throw new TypeError(Issue.format(checked.failure.issue, ["options"]))
  const hasJournal = options.data !== undefined
  const state = Ref.makeUnsafe(State.initial)
  const services = Effect.all([GossipNode.Gossip, GossipNode.LocalNode, ReplicatedMap])
  const awake = Deferred.makeUnsafe<Effect.Success<typeof services>>()
  const node = Effect.runFork(runNode(options, state, Deferred.into(services, awake)))
  /** Waits until the node has stopped, and fails unless that was requested. */
  const closed = Effect.flatMap(Fiber.await(node), (exit) =>
    Exit.isFailure(exit) && !Exit.hasInterrupts(exit) ? Effect.failCause(exit.cause) : Effect.void
  )
  const ended = Effect.andThen(closed, Effect.fail(new HasLeft()))
  /** Runs an effect, and fails if the node stops first. */
  const run = <A, E>(effect: Effect.Effect<A, E>): Promise<A> =>
    // A node's pending operations are interrupted when it stops.
    Effect.catchCauseIf(effect, Cause.hasInterruptsOnly, () => ended).pipe(
      (working) => Effect.raceFirst(ended, working),
      Effect.runPromise
    )
  const iterate = <A, E>(stream: Stream.Stream<A, E>): AsyncIterable<A> =>
    Stream.toAsyncIterable(Stream.interruptWhen(stream, closed))
  const close = Effect.gen(function* () {
    yield* Fiber.interrupt(node)
    const count = (yield* Ref.get(state)).health?.undelivered ?? 0
    if (count > 0 && !hasJournal) return yield* new Undelivered({ count })
  })
  const [{ add, known, learned }, local, map] = await run(Deferred.await(awake))
  await run(catchUp(local, hasJournal).pipe(Effect.provide(logger))).catch(async (error: unknown) => {
    await Effect.runPromise(Fiber.interrupt(node))
    throw error
  })
  return {
    add: (value) => run(isValue(value) ? add(value) : Effect.fail(new GossipNode.InvalidValue({ value }))),
    known: () => run(known),
    learned: () => iterate(learned),
    map: SharedMap.make(map, { iterate, run }),
    has: (value) => run(isValue(value) ? local.has(value) : Effect.succeed(false)),
    members: () => run(Effect.map(local.status, ({ members }) => members)),
    status: () => run(local.status),
    ready: () => run(local.ready),
    close: () => Effect.runPromise(close),
    closed: () => Effect.runPromise(closed)
  }
}
