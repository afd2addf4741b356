/**
 * The messages of a replicating node: gossip's messages, with the fields that replication adds, and `gossip_ack`.
 */
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import * as Struct from "effect/Struct"
import * as Base from "../gossip/Messages.ts"
import { Broadcast, BroadcastOk, Topology, TopologyOk } from "../protocol/Broadcast.ts"
import { Printed } from "../protocol/JsonText.ts"
import * as Message from "../protocol/Message.ts"
import * as Output from "../runtime/contract/Output.ts"

/** Asks the receiver named in `by` to send a `gossip_ack` with this `id` once it has stored the values. */
const AckRequest = Schema.Struct({
  id: Schema.Int,
  by: Schema.String,
  /** How many writes the two nodes then share that no disk has acknowledged. See VolatileCopies.ts. */
  unsaved: Schema.optionalKey(Schema.Natural)
})

const withAck = Schema.fieldsAssign({ ack: Schema.optional(AckRequest) })

const GossipVariant = Schema.Union([withAck(Base.Forward), withAck(Base.Arrival), withAck(Base.List), Base.Compare])

const GossipBody = Base.GossipBody.mapFields(
  ({ ago, count, sum, ...fields }) => ({ ...fields, ack: Schema.optionalKey(AckRequest), ago, count, sum }),
  { unsafePreserveChecks: true }
)

/** Values from a peer. */
export const Gossip = GossipBody.pipe(
  Schema.decodeTo(
    Schema.toType(GossipVariant),
    SchemaTransformation.transform({
      decode: (body): typeof GossipVariant.Type => {
        const gossip = Base.decodeGossip(body)
        return gossip.kind === "compare" || body.ack === undefined ? gossip : { ...gossip, ack: body.ack }
      },
      encode: (gossip): typeof GossipBody.Type => {
        const body = Base.encodeGossip(gossip)
        return gossip.kind === "compare" || gossip.ack === undefined ? body : { ...body, ack: gossip.ack }
      }
    })
  )
)
/** Values from a peer. */
export type Gossip = typeof Gossip.Type
/** A `gossip` that carries values, and so may ask for an acknowledgement. */
export type Batch = Exclude<Gossip, Base.Compare>

/** A page: the response to the `gossip_pull` with this id. */
export const GossipPage = Schema.Struct({
  ...Struct.omit(Base.GossipPage.fields, ["confirmed"]),
  /** Whether the sender has finished its initial sync. Sent only if `current` is false. */
  initial_sync_done: Schema.optionalKey(Schema.Boolean),
  /** During the sender's initial sync: a node that the sender knows to have data, and still expects to pull from. */
  source: Schema.optionalKey(Schema.String),
  confirmed: Base.GossipPage.fields.confirmed
})

/** A page as it is received. */
export type Page = typeof GossipPage.Type

/** A page as it is sent. Its values are stored as text, and go out without being parsed. */
const PrintedPage = Schema.Struct({ ...GossipPage.fields, messages: Schema.instanceOf(Printed) })

/** Invites the receiver to pull: the sender has values that it may lack. */
export const GossipOffer = Schema.Struct({
  ...Base.GossipOffer.fields,
  /** Asks for a `gossip_ack` with this id once the pull is complete. */
  ack: Schema.optionalKey(Schema.Int),
  /** The sender has no disk, and is shutting down. */
  leaving: Schema.optionalKey(Schema.Boolean),
  unsaved: AckRequest.fields.unsaved
})

/**
 * Acknowledges the `gossip` or `gossip_offer` that asked for this id. After a `gossip`, it says that the sender has
 * stored that message's values. After a `gossip_offer`, it says that the sender has completed the pull.
 */
export const GossipAck = Message.body("gossip_ack", {
  id: Schema.Int,
  /** Whether the sender has the values on a disk, so that they outlive its process. Default: false. */
  durable: Schema.optionalKey(Schema.Boolean),
  /** Sent to all nodes when a node with a disk shuts down: the digest of all that is on its disk. */
  digest: Schema.optionalKey(Base.Digest)
})

/** The longest that a `read` may wait for a value. */
const maxWaitMs = 60_000

/** Asks for all values that the node knows. With any of the optional fields, it asks for one page of results. */
export const Read = Message.body("read", {
  /** How many of the values, oldest first, are skipped. */
  after: Schema.optionalKey(Schema.Natural),
  /** How many values are wanted at most. */
  limit: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
  /** Makes the read a long poll: if the node has no values beyond the first `after`, it waits this long for one. */
  wait_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxWaitMs })))
})
/** The answer to `read`. */
export const ReadOk = Schema.Struct({
  ...Base.ReadOk.fields,
  /** The cursor: the `after` for the next page. Present only if a page was requested. */
  next: Schema.optionalKey(Schema.Int),
  /**
   * When the node's process started. The node's next process may have the values in another order, so a cursor is valid
   * only while this field stays the same. Present only with `next`, and only if the transport has a link, as on NATS.
   */
  started: Schema.optionalKey(Schema.Int)
})

const peerMessages = [Gossip, Base.GossipSketch, Base.GossipRepair, Base.GossipPull, GossipOffer, GossipAck] as const

/** The messages that nodes exchange among themselves. */
export const PeerMessage = Message.union(...peerMessages, GossipPage)
/** A message from one node to another. */
export type PeerMessage = typeof PeerMessage.Type

/** Every message that a replicating node handles. */
export const Request = Message.union(
  Topology,
  Broadcast,
  Read,
  Base.GossipStats,
  Base.Configure,
  ...peerMessages,
  GossipPage
)
/** A message that a replicating node handles. */
export type Request = typeof Request.Type

/** Every body that a replicating node sends. */
export const Sent = Message.union(
  TopologyOk,
  BroadcastOk,
  ReadOk,
  Base.GossipStatsOk,
  Base.ConfigureOk,
  Message.ErrorReply,
  ...peerMessages,
  PrintedPage
)
/** A body that a replicating node sends. */
export type Sent = typeof Sent.Type

/** Constructors of what a replicating node sends. */
export const { reply, send } = Output.of<Sent>()
