/**
 * The messages of the membership protocol. They go to all nodes on the subject `@members`, or to one node on its own subject.
 */
import * as Schema from "effect/Schema"

/** What a node says about itself. Fields are optional where nodes of earlier versions do not send them. */
export const Description = Schema.Struct({
  /** Distinguishes this process from earlier and later ones of the same name. */
  process: Schema.String,
  /** Changes whenever the rest does. Nodes before 0.4.0 have none. */
  seq: Schema.optionalKey(Schema.Natural),
  /** Whether it is ready: current, or isolated. Nodes before 0.3.0 do not say. */
  current: Schema.optionalKey(Schema.Boolean),
  /** Whether it is ready, but not current. Nodes before 0.6.0 do not say. */
  stale: Schema.optionalKey(Schema.Boolean),
  /** Whether it has ever had its cluster's data. Nodes before 0.7.0 do not say. */
  initial_sync_done: Schema.optionalKey(Schema.Boolean),
  /** Whether it holds a value, a stored key or a removal. Nodes before 0.7.1 do not say. */
  has_data: Schema.optionalKey(Schema.Boolean),
  /** Its replicated components. */
  components: Schema.optionalKey(Schema.Array(Schema.String)),
  /** The `max_payload` of its server. */
  max_bytes: Schema.optionalKey(Schema.Natural),
  /** For how long it may be silent. Nodes before 0.5.0 do not say. */
  timeout_ms: Schema.optionalKey(Schema.Natural),
  /** See `Health.revisions`. */
  revisions: Schema.optionalKey(Schema.Record(Schema.String, Schema.String))
})
/** What a node says about itself. */
export type Description = typeof Description.Type

/** A heartbeat, or the answer to any other message. */
export const Here = Schema.Struct({
  type: Schema.tag("here"),
  /** Every message of an application's node has one, which tells its `here` from a heartbeat. */
  msg_id: Schema.optionalKey(Schema.Never),
  ...Description.fields,
  /** How long the process has run, in ms. */
  age: Schema.optionalKey(Schema.Finite),
  /** How many members it knows, and the digest of their descriptions. */
  view: Schema.optionalKey(Schema.Tuple([Schema.Natural, Schema.Int])),
  /** Asks for a heartbeat that has this reading of the sender's clock as its `echo`. */
  ask: Schema.optionalKey(Schema.Finite),
  echo: Schema.optionalKey(Schema.Finite),
  /** For a process of the same name: whether the sender has lately been without its peers. */
  away: Schema.optionalKey(Schema.Boolean)
})
/** A heartbeat. */
export type Here = typeof Here.Type

const Gone = Schema.Struct({
  type: Schema.tag("gone"),
  process: Schema.String,
  initial_sync_done: Description.fields.initial_sync_done,
  has_data: Description.fields.has_data,
  /** Whether it has a journal. */
  durable: Schema.optionalKey(Schema.Boolean)
})
/** A goodbye. Nodes before 0.7.1 send only `process`. */
export type Gone = typeof Gone.Type

/** Every message of the protocol. */
export const Message = Schema.Union([
  Here,
  /** Asks all nodes for a heartbeat. With `from`, the sender introduces itself, and is answered directly. */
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
  /** Asks one node for a heartbeat, from or to a node of 0.4.0. */
  Schema.Struct({ type: Schema.tag("probe") }),
  /** A node has missed its heartbeat and several probes. It may refute that. */
  Schema.Struct({ type: Schema.tag("suspect"), node: Schema.String }),
  /** Several nodes may have failed with all their watchers, so every node is suspected. */
  Schema.Struct({ type: Schema.tag("roll_call") })
]).pipe(Schema.toTaggedUnion("type"))
/** A message of the protocol. */
export type Message = typeof Message.Type

/** Decodes a payload. */
export const decode = Schema.decodeUnknownOption(Schema.fromJsonString(Message))
