/**
 * The messages of a gossiping node: what it handles, {@link Request}, and what it sends, {@link Sent}.
 *
 * A `gossip` has four variants and a `gossip_sketch` two. On the wire they differ in which fields are present; here they are
 * tagged by `kind`. A peer that reads nothing of a `gossip` but its `messages` still learns all values.
 */
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import * as Struct from "effect/Struct"
import * as Output from "../runtime/parts/Output.ts"
import { BroadcastOk, Broadcast, Topology, TopologyOk } from "../protocol/Broadcast.ts"
import { Printed } from "../protocol/JsonText.ts"
import * as Message from "../protocol/Message.ts"
import { Value, Values } from "../protocol/Value.ts"
import * as HashTrie from "./data/HashTrie.ts"
import * as MeetingClock from "./data/MeetingClock.ts"
import * as Pages from "./data/Pages.ts"
import * as Settings from "./Settings.ts"

/** The number of values in a set, and the sum of their hashes. */
export const Digest = Schema.Struct({ count: Schema.Int, sum: Schema.Int })

/** A time in ms since the epoch, by the meeting clock. */
const Time = Schema.Finite.check(
  Schema.isBetween({ minimum: -MeetingClock.horizonMs, maximum: MeetingClock.horizonMs })
)

/** A signed difference of two times, in ms. */
const Difference = Schema.Finite.check(
  Schema.isBetween({ minimum: -2 * MeetingClock.horizonMs, maximum: 2 * MeetingClock.horizonMs })
)

/** A duration in ms. */
const Millis = Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 2 * MeetingClock.horizonMs }))

/** The digest of the values that were listed at the sender up to a time. On the wire its field is `confirmed`. */
const ListedDigest = Schema.Struct({ up_to: Time, ...Digest.fields })

/** Asks one receiver for a `gossip_ack` once it has stored the values. */
const AckRequest = Schema.Struct({ id: Schema.Int, by: Schema.String })

/** The fields of all variants that carry values. */
const valueFields = { type: Schema.tag("gossip"), values: Values, ack: Schema.optional(AckRequest) }

/** New values, to be stored and forwarded. Third-party peers send nothing but the values. */
const Forward = Schema.Struct({
  ...valueFields,
  kind: Schema.tag("forward"),
  /**
   * When forwarding ends: the start of their meeting, after which they are only stored. Undefined if forwarding does
   * not end.
   */
  until: Schema.optional(Time)
})

/** Values that the sender brings to a meeting. The receiver is its host. */
const Arrival = Schema.Struct({
  ...valueFields,
  kind: Schema.tag("arrival"),
  /** When the meeting begins. */
  meeting: Time,
  /** If a guest missed the last list that the sender sent as a host: how long the sender should have waited, in ms. */
  needed: Schema.optional(Millis)
})

/** Values that are sent to all nodes: those of a meeting, from its host, or a node's own in a publish. */
const List = Schema.Struct({
  ...valueFields,
  kind: Schema.tag("list"),
  /** When the meeting begins. */
  meeting: Time,
  /** How long the host waited, in ms. */
  wait: Millis,
  /** How long it should have waited, in ms; undefined if it cannot tell. */
  needed: Schema.optional(Millis),
  /**
   * What was listed at the host `ago` ms before the meeting began. Undefined where repair is off, and in all but the last
   * message of a meeting.
   */
  earlier: Schema.optional(Schema.Struct({ ago: Difference, ...Digest.fields }))
})

/** The sender's digest. An equal one is not answered. */
const Compare = Schema.Struct({ type: Schema.tag("gossip"), kind: Schema.tag("compare"), confirmed: ListedDigest })

const GossipVariant = Schema.Union([Forward, Arrival, List, Compare]).pipe(Schema.toTaggedUnion("kind"))

const GossipBody = Message.body("gossip", {
  messages: Schema.optionalKey(Values),
  /** A single value, from third-party peers. */
  message: Schema.optionalKey(Value),
  until: Schema.optionalKey(Time),
  meeting: Schema.optionalKey(Time),
  wait: Schema.optionalKey(Millis),
  needed: Schema.optionalKey(Millis),
  confirmed: Schema.optionalKey(ListedDigest),
  ack: Schema.optionalKey(AckRequest),
  /**
   * `ago`, `count` and `sum` are the `earlier` of a list. They are inlined to save bytes, because most messages have
   * them.
   */
  ago: Schema.optionalKey(Difference),
  ...Struct.map(Digest.fields, Schema.optionalKey)
}).check(
  Schema.makeFilter(
    (gossip) =>
      gossip.messages !== undefined ||
      gossip.message !== undefined || { path: ["messages"], issue: "either messages or message is required" }
  )
)

const ackField = (ack: typeof AckRequest.Type | undefined) => (ack === undefined ? {} : { ack })

const decodeGossip = (body: typeof GossipBody.Type): typeof GossipVariant.Type => {
  const { ack, ago, confirmed, count, meeting, message, messages = [], needed, sum, until, wait } = body
  const values = message === undefined ? messages : [...messages, message]
  if (meeting !== undefined) {
    if (wait === undefined) return { type: "gossip", kind: "arrival", values, meeting, needed, ...ackField(ack) }
    const earlier = ago === undefined || count === undefined || sum === undefined ? undefined : { ago, count, sum }
    return { type: "gossip", kind: "list", values, meeting, wait, needed, earlier, ...ackField(ack) }
  }
  return confirmed !== undefined && values.length === 0
    ? { type: "gossip", kind: "compare", confirmed }
    : { type: "gossip", kind: "forward", values, ...(until === undefined ? {} : { until }), ...ackField(ack) }
}

type GossipOnWire = typeof GossipBody.Type

const encodeGossip = GossipVariant.match({
  forward: ({ ack, type, until, values }): GossipOnWire => ({
    type,
    messages: values,
    ...(until === undefined ? {} : { until }),
    ...ackField(ack)
  }),
  arrival: ({ ack, meeting, needed, type, values }): GossipOnWire => ({
    type,
    messages: values,
    meeting,
    ...(needed === undefined ? {} : { needed }),
    ...ackField(ack)
  }),
  list: ({ ack, earlier, meeting, needed, type, values, wait }): GossipOnWire => ({
    type,
    messages: values,
    meeting,
    wait,
    ...(needed === undefined ? {} : { needed }),
    ...earlier,
    ...ackField(ack)
  }),
  compare: ({ confirmed, type }): GossipOnWire => ({ type, messages: [], confirmed })
})

/** Values from a peer. */
export const Gossip = GossipBody.pipe(
  Schema.decodeTo(
    Schema.toType(GossipVariant),
    SchemaTransformation.transform({
      decode: decodeGossip,
      encode: encodeGossip
    })
  )
)
/** Values from a peer. */
export type Gossip = typeof Gossip.Type
/** A `gossip` of kind `forward`. */
export type Forward = typeof Forward.Type
/** A `gossip` of kind `arrival`. */
export type Arrival = typeof Arrival.Type
/** A `gossip` of kind `list`. */
export type List = typeof List.Type
/** A `gossip` of kind `compare`. */
export type Compare = typeof Compare.Type

/** Handles a `gossip` by its kind. */
export const matchGossip = GossipVariant.match

/** A summary covers the hashes with the remainder `part` modulo `parts`. */
const partFields = {
  part: Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  parts: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))
}

const senderFields = {
  /** The sender's own digest, if the summary answers the digest in a host's list. */
  confirmed: Schema.optional(ListedDigest),
  /** Whether the sender speaks `gossip_pull`, as nodes do from 0.3.0 on. */
  pulls: Schema.optional(Schema.Boolean)
}

const Cells = Schema.Array(Schema.Int).check(
  Schema.makeFilter(
    ({ length }) => (length > 0 && length % 9 === 0) || "must be three tables of cells, three numbers each"
  )
)

const Hashes = Schema.Array(Schema.Int)

/** A summary as an IBLT. */
const Sketched = Schema.Struct({
  type: Schema.tag("gossip_sketch"),
  kind: Schema.tag("sketch"),
  ...partFields,
  ...senderFields,
  cells: Cells
})

/** A summary as a plain list of hashes. */
const Listed = Schema.Struct({
  type: Schema.tag("gossip_sketch"),
  kind: Schema.tag("hashes"),
  ...partFields,
  ...senderFields,
  hashes: Hashes
})

const SummaryVariant = Schema.Union([Sketched, Listed]).pipe(Schema.toTaggedUnion("kind"))

const SummaryBody = Message.body("gossip_sketch", {
  ...partFields,
  confirmed: Schema.optionalKey(ListedDigest),
  pulls: Schema.optionalKey(Schema.Boolean),
  cells: Schema.optionalKey(Cells),
  hashes: Schema.optionalKey(Hashes)
}).check(
  Schema.makeFilter(
    ({ cells, hashes }) =>
      cells !== undefined || hashes !== undefined || { path: ["cells"], issue: "either cells or hashes is required" }
  )
)

/** A summary of the sender's listed values in one part of the hash space: an IBLT or a list of hashes. */
export const GossipSketch = SummaryBody.pipe(
  Schema.decodeTo(
    Schema.toType(SummaryVariant),
    SchemaTransformation.transform({
      decode: ({ cells, confirmed, hashes = [], part, parts, pulls, type }): typeof SummaryVariant.Type => {
        const head = { type, part, parts, confirmed, ...(pulls === undefined ? {} : { pulls }) }
        return cells === undefined ? { ...head, kind: "hashes", hashes } : { ...head, kind: "sketch", cells }
      },
      encode: (summary): typeof SummaryBody.Type => {
        const { confirmed, part, parts, pulls, type } = summary
        return {
          type,
          part,
          parts,
          ...(confirmed === undefined ? {} : { confirmed }),
          ...(pulls === undefined ? {} : { pulls }),
          ...(summary.kind === "sketch" ? { cells: summary.cells } : { hashes: summary.hashes })
        }
      }
    })
  )
)

/** Values that the receiver lacks, and the hashes of values that the sender wants from it. */
export const GossipRepair = Message.body("gossip_repair", { messages: Values, want: Schema.Array(Schema.Int) })

const Bucket = Schema.Int.check(Schema.makeFilter((number) => HashTrie.isBucket(number) || "must name a bucket"))

/** Asks for the next page of a pull. */
export const GossipPull = Message.body("gossip_pull", {
  id: Schema.Int,
  /** Buckets, each with count and sum of the sender's digest. */
  buckets: Schema.Array(Schema.Tuple([Bucket, Schema.Natural, Schema.Natural])).check(
    Schema.isMaxLength(Pages.maxBuckets)
  ),
  /** Asks for the receiver's digest as of this time, too. */
  up_to: Schema.optionalKey(Time),
  /** The `digest` of the pull's last page: this page should come from the same state. */
  snapshot: Schema.optionalKey(Digest),
  /** The size limit of messages at the sender. */
  max_bytes: Schema.optionalKey(Schema.Natural),
  /** The sender is out of memory, and may drop what it gets. Nodes before 0.7.0 do not say. */
  full: Schema.optionalKey(Schema.Boolean)
})

const Split = Schema.Array(Schema.Int).check(
  Schema.makeFilter(
    ([bucket = 0, ...numbers]) =>
      (HashTrie.isBucket(bucket) && numbers.length === 2 * HashTrie.arity) || "must be a bucket and 16 digests"
  )
)

/** The answer to the `gossip_pull` with this id. */
export const GossipPage = Message.body("gossip_page", {
  id: Schema.Int,
  /** How many of the buckets that were asked for it covers. */
  covered: Schema.Natural,
  messages: Values,
  splits: Schema.Array(Split),
  /** How many values of these buckets are left out, because no message can carry them any more. */
  omitted: Schema.optionalKey(Schema.Natural),
  /** Their labels. Nodes before 0.4.0 send none. */
  omitted_labels: Schema.optionalKey(Schema.Array(Schema.String)),
  /** The digest of the state that the page comes from. */
  digest: Digest,
  /** Whether that is not the snapshot that was asked for. Nodes before 0.4.0 keep no snapshots, and do not say. */
  torn: Schema.optionalKey(Schema.Boolean),
  /** Whether the sender has caught up with its cluster. */
  current: Schema.Boolean,
  /** If it has not: whether its initial sync is done. Nodes before 0.7.0 do not say. */
  initial_sync_done: Schema.optionalKey(Schema.Boolean),
  /** If that is not done: a node from which it still expects the data. */
  source: Schema.optionalKey(Schema.String),
  confirmed: Schema.optionalKey(ListedDigest)
})

/** A page as it is received. */
export type Page = typeof GossipPage.Type

/** A page as it is sent. Its values are stored as text, and go out without being parsed. */
const PrintedPage = Schema.Struct({ ...GossipPage.fields, messages: Schema.instanceOf(Printed) })

/** Invites the receiver to pull: the sender has values that it may lack. */
export const GossipOffer = Message.body("gossip_offer", {
  /** The time as of which their digests differed. */
  up_to: Schema.optionalKey(Time),
  /** Asks for a `gossip_ack` with this id once the pull is complete. */
  ack: Schema.optionalKey(Schema.Int),
  /** The sender has no disk, and is shutting down. */
  leaving: Schema.optionalKey(Schema.Boolean)
})

/** The sender has stored the values of the `gossip`, or all those of the `gossip_offer`, that asked for this id. */
export const GossipAck = Message.body("gossip_ack", {
  id: Schema.Int,
  /** Whether the copy outlives the sender's process. Default: false. */
  durable: Schema.optionalKey(Schema.Boolean)
})

/** Asks a node for its counters. */
export const GossipStats = Message.body("gossip_stats", {})
/** What a node has counted since it started. */
export const GossipStatsOk = Message.body("gossip_stats_ok", {
  /** Broadcast requests of clients, repeats included. */
  broadcasts_received: Schema.Int,
  /** Messages sent to peers to spread values. */
  gossip_messages_sent: Schema.Int,
  /** Messages sent divided by broadcasts received; 0 when there were no broadcasts. */
  messages_per_op: Schema.Finite,
  /** How many different values the node knows. */
  unique_messages: Schema.Int
})

const configurable = {
  /** Resets all settings to this profile's, except those given in the same message. */
  profile: Schema.Literals(Settings.profileNames),
  ...Settings.fields
}

/** Changes settings of a running node. Without a profile, the other settings are kept. */
export const Configure = Message.body("configure", Struct.map(configurable, Schema.optionalKey)).check(
  Schema.makeFilter(
    (configure) =>
      Object.keys(configurable).some((name) => name in configure) || {
        path: [],
        issue: `give at least one of ${Object.keys(configurable).join(", ")}`
      }
  )
)
/** Acknowledges `configure`: the new settings are in effect. */
export const ConfigureOk = Message.body("configure_ok", {})

/** The longest that a `read` may wait for a value. */
const maxWaitMs = 60_000

/** Asks for every value known, or for a page of them if one of the fields is there. */
export const Read = Message.body("read", {
  /** How many of the values, oldest first, are skipped. */
  after: Schema.optionalKey(Schema.Natural),
  /** How many values are wanted at most. */
  limit: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
  /** Makes it a long poll: if there is no value after `after`, the answer waits this long for one. */
  wait_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxWaitMs })))
})
/** The answer to `read`: values, printed by the store. */
export const ReadOk = Message.body("read_ok", {
  messages: Schema.instanceOf(Printed),
  /** The cursor: the `after` for the next page. Present only if a page was requested. */
  next: Schema.optionalKey(Schema.Int)
})

const peerMessages = [Gossip, GossipSketch, GossipRepair, GossipPull, GossipOffer, GossipAck] as const

/** The messages that nodes exchange among themselves. */
export const PeerMessage = Message.union(...peerMessages, GossipPage)
/** A message from one node to another. */
export type PeerMessage = typeof PeerMessage.Type

/** Every message that a gossiping node handles. */
export const Request = Message.union(Topology, Broadcast, Read, GossipStats, Configure, ...peerMessages, GossipPage)
/** A message that a gossiping node handles. */
export type Request = typeof Request.Type

/** Every body that a gossiping node sends. */
export const Sent = Message.union(
  TopologyOk,
  BroadcastOk,
  ReadOk,
  GossipStatsOk,
  ConfigureOk,
  Message.ErrorReply,
  ...peerMessages,
  PrintedPage
)
/** A body that a gossiping node sends. */
export type Sent = typeof Sent.Type

/** Constructors of what a gossiping node sends. */
export const { reply, send } = Output.of<Sent>()
