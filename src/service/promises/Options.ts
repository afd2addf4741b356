/**
 * The options of `join`, and their validation.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as Parts from "../../node/api/Parts.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Range from "../../node/text/Range.ts"
import * as Stray from "../../node/text/Stray.ts"
import * as FileJournal from "../journal/FileJournal.ts"
import * as FailureTimeout from "../nats/FailureTimeout.ts"
import type * as NatsTransport from "../nats/NatsTransport.ts"
import { withEnvironment } from "../nats/Options.ts"
import type * as Service from "../Service.ts"

/**
 * Which cluster to join, and how.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options extends NatsTransport.Options {
  /**
   * The folder in which the node keeps its journal on disk. With a journal, the node can start while NATS is down.
   * Default: none; the node keeps its data only in memory.
   */
  readonly data?: string | undefined
  /**
   * What an acknowledged write survives if the node has `data`: a power cut with `disk`, or only a killed process with
   * `process`. See `journal/FileJournal`. Default: `disk`.
   */
  readonly durability?: FileJournal.Durability | undefined
  /**
   * Makes the node spread writes by gossip, with the settings of this profile, as it does under Maelstrom. Default:
   * none. The node then publishes each write to all nodes in one message, unless `settings` has a `fanout`.
   */
  readonly profile?: Settings.Profile | undefined
  readonly settings?: Settings.Changes | undefined
  /**
   * The memory limit in MB. It applies to the set and to the map separately. `add` and `put` reject a write that would
   * exceed it. Default: about a quarter of the heap.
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
 * The options of `join`. Connection options that you leave out are read from the environment variables `NATS_URL`,
 * `NATS_USER`, `NATS_PASSWORD`, `NATS_CREDS`, `NATS_CA`, `NATS_CERT`, `NATS_KEY` and `NATS_TLSFIRST`.
 *
 * @category models
 * @since 0.3.0
 */
export interface JoinOptions extends Omit<Options, "servers"> {
  readonly servers?: Options["servers"] | undefined
  readonly standalone?: false | undefined
}

/**
 * The options of `join` for a cluster of one node, which needs no NATS.
 *
 * @category models
 * @since 0.3.0
 */
export interface StandaloneOptions extends Pick<Options, "data" | "durability" | "maxMemoryMb"> {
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
 * Options are validated at run time: JavaScript callers have no type checks, and options often come from variables or
 * files.
 */
export const check = Schema.decodeUnknownResult(
  Schema.Struct({
    servers: Schema.optional(Schema.Union([Schema.String, Schema.Array(Schema.String)])),
    cluster: Schema.optional(Schema.String),
    user: Schema.optional(Schema.String),
    password: Schema.optional(Schema.String),
    tlsFirst: Schema.optional(Schema.Boolean),
    standalone: Schema.optional(Schema.Boolean),
    node: Schema.optional(Schema.String),
    data: Schema.optional(Schema.String),
    durability: Schema.optional(Schema.Literals(FileJournal.durabilities)),
    profile: Schema.optional(Schema.Literals(Settings.profileNames)),
    settings: Schema.optional(Schema.Struct(Record.map(Settings.fields, (field) => Schema.optional(field)))),
    maxMemoryMb: Schema.optional(Range.schema(Settings.maxMemoryRange)),
    refuseConfigure: Schema.optional(Schema.Boolean),
    failureTimeout: Schema.optional(
      Schema.Union([Schema.Finite, Schema.String]).check(
        Schema.makeFilter(
          (timeout) =>
            FailureTimeout.parseMs(timeout) !== undefined || `must be ${FailureTimeout.expected}; a number is in ms`
        )
      )
    )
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
  failureTimeout: true,
  maxMemoryMb: true,
  node: true,
  password: true,
  profile: true,
  refuseConfigure: true,
  servers: true,
  settings: true,
  standalone: true,
  tls: true,
  tlsFirst: true,
  user: true,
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

/** The node that these options describe. */
export const toService = Effect.fnUntraced(function* (options: JoinOptions | StandaloneOptions) {
  yield* warnOfUnknownOptions(options)
  for (const name of ["cluster", "node", "data"] as const) {
    const warning = Stray.warningOf(`options.${name}`, options[name])
    if (warning !== undefined) yield* Effect.logWarning(warning)
  }
  const given: Partial<Omit<Options, "cluster" | "servers">> = options
  const { data, durability = "disk", maxMemoryMb, node, profile, refuseConfigure, settings = {} } = given
  return {
    nats: options.standalone === true ? undefined : yield* withEnvironment(options),
    node,
    journal: data === undefined ? undefined : { folder: data, durability, cluster: options.cluster },
    gossip: Parts.ofService({ profile, settings, peers: "all", maxMemoryMb, refuseConfigure })
  } satisfies Service.Options
})
