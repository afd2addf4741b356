/**
 * The messages of the membership protocol. They go to all nodes on the subject `@members`, or to one node on its own
 * subject.
 */
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"

/**
 * What a node says about itself. Until the node first reports its health, it omits `stale`, `initial_sync_done`,
 * `has_data` and `revisions`, and `components` is empty.
 */
export const Description = Schema.Struct({
  /** Distinguishes this process from earlier and later ones of the same name. */
  process: Schema.String,
  /** Grows whenever any other field changes. */
  seq: Schema.Natural,
  /** Despite its name, whether the node is ready: its readiness is `current` or `isolated`. */
  current: Schema.Boolean,
  /** Whether the node is ready, but not up to date. */
  stale: Schema.optionalKey(Schema.Boolean),
  /** Whether the node has finished its initial sync. */
  initial_sync_done: Schema.optionalKey(Schema.Boolean),
  /** Whether the node holds a value, a stored key or a removal. */
  has_data: Schema.optionalKey(Schema.Boolean),
  /** Whether the node has a journal. A node of 0.9.0 says that only in its leave message. */
  durable: Schema.optionalKey(Schema.Boolean),
  /** The names of the node's replicated components. */
  components: Schema.Array(Schema.String),
  /** The `max_payload` of the node's NATS server. */
  max_bytes: Schema.optionalKey(Schema.Natural),
  /** The node's failure timeout. */
  timeout_ms: Schema.Natural,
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
  age: Schema.Finite,
  /** How many members the sender has, and its membership digest. Absent during discovery. */
  view: Schema.optionalKey(Schema.Tuple([Schema.Natural, Schema.Int])),
  /**
   * A challenge: a reading of the sender's clock. The receiver answers with a heartbeat that has this number as its
   * `echo`.
   */
  ask: Schema.optionalKey(Schema.Finite),
  echo: Schema.optionalKey(Schema.Finite),
  /** Whether the sender has heard of a peer with a disk. So a node that joins while that peer is down learns of it. */
  disk_seen: Schema.optionalKey(Schema.Boolean),
  /** Sent only to another process of the same name: whether the sender was recently out of contact with its peers. */
  away: Schema.optionalKey(Schema.Boolean)
})
/** A heartbeat. */
export type Here = typeof Here.Type

const Gone = Schema.Struct({
  type: Schema.tag("gone"),
  process: Schema.String,
  initial_sync_done: Schema.Boolean,
  has_data: Schema.Boolean,
  /** Whether the node has a journal, so that its data survives the shutdown. */
  durable: Schema.Boolean
})
/** The leave message (goodbye) of a node that shuts down. */
export type Gone = typeof Gone.Type

/** Every message of the protocol. */
export const Message = Schema.Union([
  Here,
  /**
   * With `from`, the sender introduces itself, and asks all nodes for a heartbeat. With `ask`, it has not joined yet,
   * and only asks whether another process has its name.
   */
  Schema.Struct({
    type: Schema.tag("who"),
    from: Schema.optionalKey(Here),
    ask: Here.fields.ask
  }),
  /** The node has not joined yet, and may be replaying its journal. */
  Schema.Struct({
    type: Schema.tag("starting"),
    process: Schema.String,
    /** Whether it has found data in its journal. */
    has_data: Schema.Boolean
  }),
  Gone,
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
export const decode = Schema.decodeUnknownResult(Schema.fromJsonString(Message))

const AnyHeartbeat = Schema.Struct(Struct.pick(Here.fields, ["type", "msg_id", "process"]))

const decodeAnyHeartbeat = Schema.decodeUnknownOption(
  Schema.fromJsonString(Schema.Union([AnyHeartbeat, Schema.Struct({ type: Schema.tag("who"), from: AnyHeartbeat })]))
)

/** Whether a payload is meant as a heartbeat, or carries one, even if {@link decode} refuses it. */
export const hasHeartbeat = (payload: string): boolean => Option.isSome(decodeAnyHeartbeat(payload))
