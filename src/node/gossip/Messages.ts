/**
 * The messages of a gossiping node: what it handles, {@link Request}, and what it sends, {@link Sent}.
 *
 * The message `gossip` has four variants, and `gossip_sketch` has two. On the wire, the variants differ in which fields
 * are present. Once decoded, they are tagged by `kind`. Every `gossip` has its values in the field `messages`, so a
 * peer that ignores all other fields still learns all values.
 */
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import * as Struct from "effect/Struct"
import * as Output from "../runtime/contract/Output.ts"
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

/** The fields of all variants that carry values. */
const valueFields = { type: Schema.tag("gossip"), values: Values }

/** New values, to be stored and forwarded. Nodes of other implementations send this variant, with only the values. */
export const Forward = Schema.Struct({
  ...valueFields,
  kind: Schema.tag("forward"),
  /**
   * When forwarding ends: the start of the meeting to which the values will be brought. A node that receives them later
   * stores them without forwarding them. Undefined if forwarding does not end.
   */
  until: Schema.optional(Time),
  /** Whatever the sender's forwarding policy says about these values, such as their hops. See Forwarding.ts. */
  header: Schema.optional(Schema.Unknown)
})

/** Values that the sender, a guest, brings to a meeting. The receiver acts as the meeting's host. */
export const Arrival = Schema.Struct({
  ...valueFields,
  kind: Schema.tag("arrival"),
  /** When the meeting begins. */
  meeting: Time,
  /**
   * How long the sender should have waited when it last hosted a meeting, in ms. Present only if a guest missed the
   * list of that meeting.
   */
  needed: Schema.optional(Millis)
})

/** Values that are sent to all nodes, as a host sends the values of its meeting. */
export const List = Schema.Struct({
  ...valueFields,
  kind: Schema.tag("list"),
  /** When the meeting begins. */
  meeting: Time,
  /** How long the host waited, in ms. */
  wait: Millis,
  /** How long the host should have waited, in ms; undefined if the host has no measurement. */
  needed: Schema.optional(Millis),
  /**
   * The digest of the values that were listed at the host `ago` ms before the meeting began. Undefined if repair is
   * turned off. If a list takes several messages, only the last one has the digest.
   */
  earlier: Schema.optional(Schema.Struct({ ago: Difference, ...Digest.fields }))
})

/** The sender's digest, for anti-entropy. A receiver whose own digest is equal does not answer. */
export const Compare = Schema.Struct({
  type: Schema.tag("gossip"),
  kind: Schema.tag("compare"),
  confirmed: ListedDigest
})

const GossipVariant = Schema.Union([Forward, Arrival, List, Compare]).pipe(Schema.toTaggedUnion("kind"))

/** A `gossip` in its wire form. */
export const GossipBody = Message.body("gossip", {
  messages: Schema.optionalKey(Values),
  /** A single value instead of `messages`, as nodes of other implementations may send it. */
  message: Schema.optionalKey(Value),
  until: Schema.optionalKey(Time),
  header: Schema.optionalKey(Schema.Unknown),
  meeting: Schema.optionalKey(Time),
  wait: Schema.optionalKey(Millis),
  needed: Schema.optionalKey(Millis),
  confirmed: Schema.optionalKey(ListedDigest),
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

/** The field `header` of a forward, which is absent if there is no header. */
export const headerField = (header: unknown): { readonly header?: unknown } => (header === undefined ? {} : { header })

/** Finds the variant of a `gossip` from the fields that it has. */
export const decodeGossip = (body: typeof GossipBody.Type): typeof GossipVariant.Type => {
  const { ago, confirmed, count, header, meeting, message, messages = [], needed, sum, until, wait } = body
  const values = message === undefined ? messages : [...messages, message]
  if (meeting !== undefined) {
    if (wait === undefined) return { type: "gossip", kind: "arrival", values, meeting, needed }
    const earlier = ago === undefined || count === undefined || sum === undefined ? undefined : { ago, count, sum }
    return { type: "gossip", kind: "list", values, meeting, wait, needed, earlier }
  }
  return confirmed !== undefined && values.length === 0
    ? { type: "gossip", kind: "compare", confirmed }
    : {
        type: "gossip",
        kind: "forward",
        values,
        ...(until === undefined ? {} : { until }),
        ...headerField(header)
      }
}

type GossipOnWire = typeof GossipBody.Type

/** The wire form of a `gossip`. */
export const encodeGossip = GossipVariant.match({
  forward: ({ header, type, until, values }): GossipOnWire => ({
    type,
    messages: values,
    ...(until === undefined ? {} : { until }),
    ...headerField(header)
  }),
  arrival: ({ meeting, needed, type, values }): GossipOnWire => ({
    type,
    messages: values,
    meeting,
    ...(needed === undefined ? {} : { needed })
  }),
  list: ({ earlier, meeting, needed, type, values, wait }): GossipOnWire => ({
    type,
    messages: values,
    meeting,
    wait,
    ...(needed === undefined ? {} : { needed }),
    ...earlier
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

/** A summary covers the hashes for which `hash % parts === part`. */
const partFields = {
  part: Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  parts: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))
}

const senderFields = {
  /** The sender's own digest. Present if the sender sends this summary because a host's list had a different digest. */
  confirmed: Schema.optional(ListedDigest)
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
      decode: ({ cells, confirmed, hashes = [], part, parts, type }): typeof SummaryVariant.Type => {
        const head = { type, part, parts, confirmed }
        return cells === undefined ? { ...head, kind: "hashes", hashes } : { ...head, kind: "sketch", cells }
      },
      encode: (summary): typeof SummaryBody.Type => {
        const { confirmed, part, parts, type } = summary
        return {
          type,
          part,
          parts,
          ...(confirmed === undefined ? {} : { confirmed }),
          ...(summary.kind === "sketch" ? { cells: summary.cells } : { hashes: summary.hashes })
        }
      }
    })
  )
)

/** Values that the receiver lacks (`messages`), and the hashes of values that the sender lacks (`want`). */
export const GossipRepair = Message.body("gossip_repair", { messages: Values, want: Schema.Array(Schema.Int) })

const Bucket = Schema.Int.check(Schema.makeFilter((number) => HashTrie.isBucket(number) || "must name a bucket"))

/** Asks for the next page of a pull. A page is one pull response; see {@link GossipPage}. */
export const GossipPull = Message.body("gossip_pull", {
  id: Schema.Int,
  /** The buckets of hashes to compare. Each entry is a bucket, and the count and sum of the sender's digest of it. */
  buckets: Schema.Array(Schema.Tuple([Bucket, Schema.Natural, Schema.Natural])).check(
    Schema.isMaxLength(Pages.maxBuckets)
  ),
  /** Asks for the receiver's digest as of this time, too. */
  up_to: Schema.optionalKey(Time),
  /** The `digest` of the previous page. It asks the receiver to serve this page from the same state of its replica. */
  snapshot: Schema.optionalKey(Digest),
  /** The size limit of messages at the sender. */
  max_bytes: Schema.optionalKey(Schema.Natural),
  /** Whether the sender is out of memory, and so may drop what it gets. Default: false. */
  full: Schema.optionalKey(Schema.Boolean)
})

const Split = Schema.Array(Schema.Int).check(
  Schema.makeFilter(
    ([bucket = 0, ...numbers]) =>
      (HashTrie.isBucket(bucket) && numbers.length === 2 * HashTrie.arity) || "must be a bucket and 16 digests"
  )
)

/** A page: the response to the `gossip_pull` with this id. */
export const GossipPage = Message.body("gossip_page", {
  id: Schema.Int,
  /** How many of the requested buckets this page answers, counted from the first. */
  covered: Schema.Natural,
  messages: Values,
  splits: Schema.Array(Split),
  /** How many values of these buckets are left out, because they exceed the present size limit of a message. */
  omitted: Schema.optionalKey(Schema.Natural),
  /** The labels of the omitted values (see `Replica.labelOf`). Absent if no value is omitted. */
  omitted_labels: Schema.optionalKey(Schema.Array(Schema.String)),
  /** The digest of the state of the sender's replica from which this page was served. */
  digest: Digest,
  /** True if the sender no longer has the requested `snapshot`, and has served this page from its present state. */
  torn: Schema.optionalKey(Schema.Boolean),
  /** Whether the sender's data is up to date, as far as the sender can tell. */
  current: Schema.Boolean,
  confirmed: Schema.optionalKey(ListedDigest)
})

/** A page as it is received. */
export type Page = typeof GossipPage.Type

/** A page as it is sent. Its values are stored as text, and go out without being parsed. */
const PrintedPage = Schema.Struct({ ...GossipPage.fields, messages: Schema.instanceOf(Printed) })

/** Invites the receiver to pull: the sender has values that it may lack. */
export const GossipOffer = Message.body("gossip_offer", {
  /** If the offer was caused by digests that differed: the time as of which they were taken. */
  up_to: Schema.optionalKey(Time)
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

/** Asks for all values that the node knows. */
const Read = Message.body("read", {})
/** The answer to `read`: values, printed by the store. */
export const ReadOk = Message.body("read_ok", { messages: Schema.instanceOf(Printed) })

const peerMessages = [Gossip, GossipSketch, GossipRepair, GossipPull, GossipOffer] as const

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
