/**
 * The messages of the membership protocol. They go to all nodes on the subject `@members`, or to one node on its own
 * subject.
 */
import * as Schema from "effect/Schema"

/** What a node says about itself. A field is optional if nodes of earlier versions do not send it. */
export const Description = Schema.Struct({
  /** Distinguishes this process from earlier and later ones of the same name. */
  process: Schema.String,
  /** Grows whenever any other field changes. Nodes before 0.4.0 do not send it. */
  seq: Schema.optionalKey(Schema.Natural),
  /**
   * Despite its name, whether the node is ready: its readiness is `current` or `isolated`. Nodes before 0.3.0 do not
   * send it.
   */
  current: Schema.optionalKey(Schema.Boolean),
  /** Whether the node is ready, but not up to date. Nodes before 0.6.0 do not send it. */
  stale: Schema.optionalKey(Schema.Boolean),
  /** Whether the node has finished its initial sync. Nodes before 0.7.0 do not send it. */
  initial_sync_done: Schema.optionalKey(Schema.Boolean),
  /** Whether the node holds a value, a stored key or a removal. Nodes before 0.7.1 do not send it. */
  has_data: Schema.optionalKey(Schema.Boolean),
  /** The names of the node's replicated components. */
  components: Schema.optionalKey(Schema.Array(Schema.String)),
  /** The `max_payload` of the node's NATS server. */
  max_bytes: Schema.optionalKey(Schema.Natural),
  /** The node's failure timeout. Nodes before 0.5.0 do not send it. */
  timeout_ms: Schema.optionalKey(Schema.Natural),
  /** See `Health.revisions`. */
  revisions: Schema.optionalKey(Schema.Record(Schema.String, Schema.String))
})
/** What a node says about itself. */
export type Description = typeof Description.Type

/** A heartbeat. Nodes send it regularly, and as the answer to the other membership messages. */
export const Here = Schema.Struct({
  type: Schema.tag("here"),
  /**
   * A heartbeat has no `msg_id`, and every message of an application has one. So an application's message of the type
   * `here` is not mistaken for a heartbeat.
   */
  msg_id: Schema.optionalKey(Schema.Never),
  ...Description.fields,
  /** How long the process has run, in ms. */
  age: Schema.optionalKey(Schema.Finite),
  /** How many members the sender has, and its membership digest. */
  view: Schema.optionalKey(Schema.Tuple([Schema.Natural, Schema.Int])),
  /**
   * A challenge: a reading of the sender's clock. The receiver answers with a heartbeat that has this number as its
   * `echo`.
   */
  ask: Schema.optionalKey(Schema.Finite),
  echo: Schema.optionalKey(Schema.Finite),
  /** Sent only to another process of the same name: whether the sender was recently out of contact with its peers. */
  away: Schema.optionalKey(Schema.Boolean)
})
/** A heartbeat. */
export type Here = typeof Here.Type

const Gone = Schema.Struct({
  type: Schema.tag("gone"),
  process: Schema.String,
  initial_sync_done: Description.fields.initial_sync_done,
  has_data: Description.fields.has_data,
  /** Whether the node has a journal, so that its data survives the shutdown. */
  durable: Schema.optionalKey(Schema.Boolean)
})
/** The leave message (goodbye) of a node that shuts down. Nodes before 0.7.1 send only `process`. */
export type Gone = typeof Gone.Type

/** Every message of the protocol. */
export const Message = Schema.Union([
  Here,
  /**
   * Asks all nodes for a heartbeat. With `from`, the sender also introduces itself, and the nodes answer to it alone
   * rather than to all.
   */
  Schema.Struct({
    type: Schema.tag("who"),
    from: Schema.optionalKey(Here),
    /** The sender has not joined yet, and only needs to know whether its name is taken. */
    starting: Schema.optionalKey(Schema.Boolean),
    ask: Here.fields.ask
  }),
  /** The node has not joined yet, and may be replaying its journal. Nodes before 0.7.0 send neither field. */
  Schema.Struct({
    type: Schema.tag("starting"),
    process: Schema.optionalKey(Schema.String),
    /** Whether it has found data in its journal. */
    has_data: Schema.optionalKey(Schema.Boolean)
  }),
  Gone,
  /**
   * Asks one node for a heartbeat. It is used only if one of the two nodes runs 0.4.0; later versions probe with a
   * challenge.
   */
  Schema.Struct({ type: Schema.tag("probe") }),
  /**
   * Reports that `node` has missed a heartbeat and several probes. If `node` is alive, it refutes that with a heartbeat
   * to all nodes.
   */
  Schema.Struct({ type: Schema.tag("suspect"), node: Schema.String }),
  /**
   * A node may have failed together with all its watchers, so every node must send a heartbeat to all to show that it
   * is alive.
   */
  Schema.Struct({ type: Schema.tag("roll_call") })
]).pipe(Schema.toTaggedUnion("type"))
/** A message of the protocol. */
export type Message = typeof Message.Type

/** Decodes a payload. */
export const decode = Schema.decodeUnknownOption(Schema.fromJsonString(Message))
