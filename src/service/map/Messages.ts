/**
 * The messages of the map: clients' requests and their replies, gossip messages wrapped in `gossip_map`, and
 * announcements.
 */
import * as Schema from "effect/Schema"
import { RefusalKind } from "../../node/gossip/Admission.ts"
import * as Gossip from "../../node/gossip/Messages.ts"
import * as Replication from "../../node/replication/Messages.ts"
import * as Output from "../../node/runtime/contract/Output.ts"
import { Topology, TopologyOk } from "../../node/protocol/Broadcast.ts"
import { nestsWithin } from "../../node/protocol/Depth.ts"
import { byteLength, Printed } from "../../node/protocol/JsonText.ts"
import * as Message from "../../node/protocol/Message.ts"
import { Value } from "../../node/protocol/Value.ts"
import { maxTtlMs } from "./data/Deltas.ts"

/** The limits of a request. In addition, a value must fit into one message of the transport. */
export const limits = {
  keyBytes: 1024,
  valueDepth: 512,
  ttlMs: maxTtlMs,
  replaces: 256,
  /** Entries in one page of a list. */
  pageSize: 1000,
  waitMs: 60_000,
  /** The total size of the keys and values that one process may announce. They must fit into one message. */
  announcedBytes: 64 * 1024
} as const

/** A key. Lone surrogates are refused, because they cannot be passed in a URL or on a command line. */
export const Key = Schema.String.check(
  Schema.makeFilter(
    (key) =>
      (key !== "" && byteLength(key) <= limits.keyBytes && key.isWellFormed()) ||
      `must be Unicode text of 1 to ${limits.keyBytes} bytes`
  )
)

/** The value of a key. Its depth is limited, because the messages that carry it add further levels of nesting. */
const MapValue = Value.check(
  Schema.makeFilter(
    (value) => nestsWithin(value, limits.valueDepth) || `must be nested at most ${limits.valueDepth} levels deep`
  )
)

/**
 * Versions that the client has seen, perhaps at other nodes. The write replaces them, as it does those that this node
 * holds.
 */
const replaces = Schema.optionalKey(Schema.Array(Schema.String).check(Schema.isMaxLength(limits.replaces)))

/** A key with one of its values. */
export const Entry = Schema.Struct({
  key: Schema.String,
  value: Value,
  /** Identifies the write, the same at every node. */
  version: Schema.String,
  /** How many ms are left of its time to live, if it has one. */
  ttl_ms: Schema.optionalKey(Schema.Int),
  /** The node that has announced it, if it is announced. */
  node: Schema.optionalKey(Schema.String)
})
/** A key with one of its values. */
export type Entry = typeof Entry.Type

/** A change of a key as readers see it: the key has a new value, was removed, or has expired. */
export const Change = Schema.Union([
  Schema.Struct({ type: Schema.tag("put"), ...Entry.fields }),
  Schema.Struct({ type: Schema.Literals(["remove", "expire"]), key: Schema.String })
])
/** A change of a key as readers see it. */
export type Change = typeof Change.Type

/** Sets a key. */
export const Put = Message.body("map_put", {
  key: Key,
  value: MapValue,
  ttl_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: limits.ttlMs }))),
  replaces
})
/** The node has stored the write (on disk, if it has a journal). */
export const PutOk = Message.body("map_put_ok", { version: Schema.String })

/**
 * Sets distinct keys in one step. It is a local request and no part of {@link Request}, so no client or peer can send
 * it.
 */
export interface PutAll {
  readonly type: "map_put_all"
  readonly puts: ReadonlyArray<Pick<typeof Put.Type, "key" | "value" | "ttl_ms">>
}
/** The node has stored the puts, except for those that it has refused. */
export const PutAllOk = Message.body("map_put_all_ok", {
  /** For each put, its refusal if it has one. */
  refusals: Schema.Array(Schema.UndefinedOr(Schema.Struct({ kind: RefusalKind, text: Schema.String })))
})

/** What a removal or a withdrawal has found. Nodes before 0.13.0 send neither field. */
const removalFields = {
  /** Whether the node had a value, and has removed it. */
  removed: Schema.optionalKey(Schema.Boolean),
  /** A node whose announcement of the key stays. */
  announced_at: Schema.optionalKey(Schema.String)
}

/** Removes the versions of a key that the node holds or the request names. */
export const Remove = Message.body("map_remove", { key: Key, replaces })
/** The node has stored the removal (on disk, if it has a journal). */
export const RemoveOk = Message.body("map_remove_ok", removalFields)

/** Removes a page of the keys with a prefix, each as `map_remove` does. */
export const RemovePrefix = Message.body("map_remove_prefix", {
  prefix: Schema.String,
  /** The page begins after this key. */
  after: Schema.optionalKey(Schema.String)
})
/** The node has stored these removals (on disk, if it has a journal). */
export const RemovePrefixOk = Message.body("map_remove_prefix_ok", {
  /** The removed keys. Keys that were only announced, or had expired, are not listed. */
  keys: Schema.Array(Schema.String),
  /** The `after` of the next page; absent in the last one. */
  next: Schema.optionalKey(Schema.String)
})

/** Sets a key for as long as the node's process lives. */
export const Announce = Message.body("map_announce", { key: Key, value: MapValue })
/** The node has the announcement. */
export const AnnounceOk = Message.body("map_announce_ok", { version: Schema.String })

/** Ends the node's announcement of a key. With `version`, it does so only if the announcement has that version. */
export const Withdraw = Message.body("map_withdraw", { key: Key, version: Schema.optionalKey(Schema.String) })
/** The node no longer announces the key, or the given version of it. */
export const WithdrawOk = Message.body("map_withdraw_ok", removalFields)

/** The fields that the replies to all reads share. */
const readFields = {
  /** Whether the node is up to date with its cluster. If false, the reply may be stale. */
  current: Schema.Boolean,
  /** The keys whose entries are left out, because no message can carry their values. Absent if there are none. */
  too_large: Schema.optionalKey(Schema.Array(Schema.String))
}

/**
 * Whether a node in its initial sync should answer from its incomplete data instead of refusing the read. A client sets
 * this before a write, to learn which versions the write must replace.
 */
const partial = Schema.optionalKey(Schema.Boolean)

/** Asks for a key. */
export const Get = Message.body("map_get", { key: Key, partial })
/** What the node has for a key. */
export const GetOk = Message.body("map_get_ok", {
  /** The winning version of the key; null if there is none, or if its value is too large for a message. */
  entry: Schema.NullOr(Entry),
  /** The concurrent values, as many as fit into the message. */
  conflicts: Schema.Array(Entry),
  /**
   * The ids of the key's versions at this node, including expired and masked versions, but no announcements. A write at
   * another node should pass them in `replaces`.
   */
  versions: Schema.Array(Schema.String),
  /** How many concurrent values did not fit. */
  omitted: Schema.optionalKey(Schema.Natural),
  ...readFields
})

/** Asks for a page of the keys with a prefix, in the order of their UTF-16 code units. */
export const List = Message.body("map_list", {
  prefix: Schema.optionalKey(Schema.String),
  /** The page begins after this key. */
  after: Schema.optionalKey(Schema.String),
  limit: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: limits.pageSize }))),
  partial
})
/** A page of keys. */
export const ListOk = Message.body("map_list_ok", {
  entries: Schema.Array(Entry),
  /** The `after` of the next page; absent in the last one. */
  next: Schema.optionalKey(Schema.String),
  /** Pass this to `map_watch` to get the changes since this page was read. */
  cursor: Schema.String,
  ...readFields
})

/** A long poll for the changes of the keys with a prefix. */
export const Watch = Message.body("map_watch", {
  prefix: Schema.optionalKey(Schema.String),
  cursor: Schema.String,
  /**
   * The `current` of the last reply that the client got. The poll is answered as soon as the node's `current` differs
   * from it. Default: the node's `current` when the request arrives.
   */
  current: Schema.optionalKey(Schema.Boolean),
  wait_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limits.waitMs })))
})
/** Changes, oldest first. */
export const WatchOk = Message.body("map_watch_ok", {
  changes: Schema.Array(Change),
  /**
   * The cursor for the next poll. Null if the request's cursor was too old or came from another process. The client
   * must then list the keys again.
   */
  cursor: Schema.NullOr(Schema.String),
  ...readFields
})

/** {@link WatchOk} as a node sends it. `changes` is already JSON text, so that stored values need not be parsed. */
const PrintedWatchOk = Schema.Struct({ ...WatchOk.fields, changes: Schema.instanceOf(Printed) })

/**
 * The keys that a process announces. It sends them after each change, and when a peer asks. Without `entries`, the
 * message is a heartbeat that renews the lease on those keys.
 */
export const Announced = Message.body("gossip_announced", {
  process: Schema.String.check(Schema.isMaxLength(32)),
  /** Grows with every change. */
  revision: Schema.Natural,
  /** `[seq, at, key, value]` for each. */
  entries: Schema.optionalKey(Schema.Array(Schema.Tuple([Schema.Natural, Schema.Int, Key, Value]))),
  /** The `seq` of entries that do not fit into the message. A peer that has them keeps them. */
  omitted: Schema.optionalKey(Schema.Array(Schema.Natural))
})

/** Asks a node for the keys that it announces. */
export const AskAnnounced = Message.body("gossip_announced_ask", {})

/** Every message that the map handles. */
export const Request = Message.union(
  Put,
  Remove,
  RemovePrefix,
  Announce,
  Withdraw,
  Get,
  List,
  Watch,
  Gossip.Configure,
  Topology,
  Announced,
  AskAnnounced,
  Message.body("gossip_map", { message: Replication.PeerMessage })
)
/** A message that the map handles. */
export type Request = typeof Request.Type

/** The error reply to a write. */
export const Refused = Schema.Struct({ ...Message.ErrorReply.fields, kind: RefusalKind })

/** Every body that the map sends. */
export const Sent = Message.union(
  PutOk,
  PutAllOk,
  RemoveOk,
  RemovePrefixOk,
  AnnounceOk,
  WithdrawOk,
  GetOk,
  ListOk,
  PrintedWatchOk,
  Gossip.ConfigureOk,
  TopologyOk,
  Schema.Struct({ ...Refused.fields, kind: Schema.optionalKey(RefusalKind) }),
  Announced,
  AskAnnounced,
  Message.body("gossip_map", { message: Replication.Sent })
)
/** A body that the map sends. */
export type Sent = typeof Sent.Type

/** Constructors of what the map sends. */
export const { reply, send } = Output.of<Sent>()
