/**
 * The options of `join`, and their validation.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Parts from "../../node/api/Parts.ts"
import * as Settings from "../../node/api/Settings.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import * as Range from "../../node/text/Range.ts"
import * as FileJournal from "../journal/FileJournal.ts"
import * as FailureTimeout from "../nats/FailureTimeout.ts"
import type * as NatsTransport from "../nats/NatsTransport.ts"
import { withEnvironment } from "../nats/Options.ts"
import type * as Service from "../Service.ts"
import * as StorageChoice from "../StorageChoice.ts"
import { isLogger, type Logger } from "./Logging.ts"
import * as UnknownOption from "./UnknownOption.ts"

/**
 * The options of a node that keeps its data in a folder.
 *
 * @category models
 * @since 0.9.0
 */
export interface OnDisk {
  /** The folder in which the node keeps its journal. The node has its data after a restart, even while NATS is down. */
  readonly data: string
  /**
   * What an acknowledged write survives: a power cut with `disk`, or only a killed process with `process`. See
   * `journal/FileJournal`. Default: `disk`.
   */
  readonly durability?: FileJournal.Durability | undefined
  readonly inMemory?: false | undefined
}

/**
 * The options of a node that keeps nothing on disk.
 *
 * @category models
 * @since 0.9.0
 */
export interface InMemory {
  /**
   * The data ends with the last node that has it, and a killed node can lose the acknowledged writes of about its last
   * 80 ms.
   */
  readonly inMemory: true
  readonly data?: undefined
  readonly durability?: undefined
}

/**
 * Which cluster on NATS to join, and how. Connection options that you leave out are read from the environment variables
 * `NATS_URL`, `NATS_USER`, `NATS_PASSWORD`, `NATS_CREDS`, `NATS_CA`, `NATS_CERT`, `NATS_KEY` and `NATS_TLSFIRST`.
 *
 * @category models
 * @since 0.9.0
 */
export interface OnNats extends Omit<NatsTransport.Options, "servers"> {
  /** The URLs of the NATS servers, as a list or separated by commas. Default: the value of `NATS_URL`. */
  readonly servers?: NatsTransport.Options["servers"] | undefined
  readonly standalone?: false | undefined
  /**
   * Makes the node spread writes by gossip, with the settings of this profile, as it does under Maelstrom. Default:
   * the node publishes each write to all nodes in one message. It also does so with `plain`, which turns repair off.
   */
  readonly profile?: Settings.Profile | undefined
  readonly settings?: Settings.Changes | undefined
  /**
   * The memory limit in MB. It applies to the set and to the map separately. `add` and `put` reject a write that would
   * exceed it. Default: about a quarter of the heap.
   */
  readonly maxMemoryMb?: number | undefined
  /** Whether the node answers the message `configure` with an error. Default: false. */
  readonly refuseConfigure?: boolean | undefined
  /**
   * The application's logger, such as `console` or a logger of pino. Default: warnings and errors go to standard error.
   *
   * @since 0.10.0
   */
  readonly logger?: Logger | undefined
  /**
   * Gives up a `join` that still waits. It then stops the node, and rejects with the signal's reason. Once `join` has
   * resolved, the signal has no effect, so `AbortSignal.timeout` is a timeout for joining. Default: none.
   *
   * @since 0.10.0
   */
  readonly signal?: AbortSignal | undefined
}

/**
 * A cluster of one node, which needs no NATS.
 *
 * @category models
 * @since 0.9.0
 */
export interface Standalone extends Pick<OnNats, "logger" | "maxMemoryMb" | "signal"> {
  readonly standalone: true
  /** The name of this node, and of its subfolder of `data`. Default: `standalone`. */
  readonly node?: string | undefined
  /**
   * The name of the cluster that the folder in `data` belongs to. Nodes of other clusters refuse to open the folder.
   * Default: none. A new folder then belongs to the first cluster with which it is opened later.
   */
  readonly cluster?: string | undefined
}

/**
 * The options of `join` for a cluster on NATS. They need either `data` or `inMemory: true`.
 *
 * @category models
 * @since 0.3.0
 */
export type JoinOptions = OnNats & (OnDisk | InMemory)

/**
 * {@link JoinOptions} that name the NATS servers.
 *
 * @category models
 * @since 0.2.0
 */
export type Options = JoinOptions & Pick<NatsTransport.Options, "servers">

/**
 * The options of `join` for a cluster of one node. They need either `data` or `inMemory: true`.
 *
 * @category models
 * @since 0.3.0
 */
export type StandaloneOptions = Standalone & (OnDisk | InMemory)

const text = Schema.optional(Schema.String)
const toggle = Schema.optional(Schema.Boolean)

/** Not by `instanceof`: a test environment such as jsdom has a class `AbortSignal` of its own. */
export const isSignal = (value: unknown): value is AbortSignal =>
  Predicate.hasProperty(value, "aborted") && Predicate.hasProperty(value, "addEventListener")

const tlsFields = { ca: text, certificate: text, key: text }

const fields = {
  cluster: text,
  credentials: text,
  data: Schema.optional(Schema.String.check(Schema.makeFilter((folder) => folder !== "" || "is empty; name a folder"))),
  durability: Schema.optional(Schema.Literals(FileJournal.durabilities)),
  failureTimeout: Schema.optional(
    Schema.Union([Schema.Finite, Schema.String]).check(
      Schema.makeFilter(
        (timeout) =>
          FailureTimeout.parseMs(timeout) !== undefined || `must be ${FailureTimeout.expected}; a number is in ms`
      )
    )
  ),
  inMemory: toggle,
  logger: Schema.optional(Schema.declare(isLogger, { expected: "an object with the methods warn and error" })),
  maxMemoryMb: Schema.optional(Range.schema(Settings.maxMemoryRange)),
  node: text,
  password: text,
  profile: Schema.optional(Schema.Literals(Settings.profileNames)),
  refuseConfigure: toggle,
  servers: Schema.optional(Schema.Union([Schema.String, Schema.Array(Schema.String)])),
  settings: Schema.optional(Schema.Struct(Record.map(Settings.fields, (field) => Schema.optional(field)))),
  signal: Schema.optional(Schema.declare(isSignal, { expected: "an AbortSignal" })),
  standalone: toggle,
  tls: Schema.optional(Schema.Struct(tlsFields)),
  tlsFirst: toggle,
  user: text,
  waitForServer: toggle
} satisfies Record<keyof JoinOptions, Schema.Top>

const storageNames: StorageChoice.Names = {
  data: "the option data",
  durability: "the option durability",
  inMemory: "inMemory: true"
}

const decode = Schema.decodeUnknownResult(
  Schema.Struct(fields).check(
    Schema.makeFilter(({ cluster, servers, standalone }) =>
      standalone === true
        ? servers === undefined || { path: ["servers"], issue: "a standalone node has none; leave out one of the two" }
        : cluster !== undefined || { path: ["cluster"], issue: "is missing" }
    ),
    Schema.makeFilter((options) => StorageChoice.problemOf(options, storageNames))
  )
)

/**
 * Why `join` refuses these options; undefined if they are valid. They are validated at run time, because JavaScript
 * callers have no type checks, and options often come from variables or files.
 */
export const problemOf = (options: unknown): string | undefined => {
  const given = Predicate.isObject(options) ? options : {}
  const decoded = decode(options)
  // Unknown names come first: with `dataDir` for `data`, the misspelling is the cause of the missing folder.
  return (
    UnknownOption.find("options", given, Object.keys(fields)) ??
    UnknownOption.find("options.settings", given["settings"], Settings.names) ??
    UnknownOption.find("options.tls", given["tls"], Object.keys(tlsFields)) ??
    (Result.isFailure(decoded) ? Issue.format(decoded.failure.issue, ["options"]) : undefined)
  )
}

/** The node that these options describe. */
export const toService = Effect.fnUntraced(function* (options: JoinOptions | StandaloneOptions) {
  const { cluster, data, durability, maxMemoryMb, node } = options
  const { profile, refuseConfigure, settings = {} }: Partial<Omit<OnNats, "cluster" | "standalone">> = options
  return {
    nats: options.standalone === true ? undefined : yield* withEnvironment(options),
    node,
    journal: data === undefined ? undefined : { folder: data, durability, cluster },
    gossip: Parts.ofService({ profile, settings, peers: "all", maxMemoryMb, refuseConfigure })
  } satisfies Service.Options
})
