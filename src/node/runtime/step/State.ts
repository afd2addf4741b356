/**
 * The state of a node: one immutable value, in one `Ref`.
 *
 * Besides what every node has (its identity, its next message id) there is one slice per component. Only `Ref.modify`
 * and `Ref.update` change the `Ref`, and no value in it is ever mutated: stepping again from an old state gives the
 * same outputs.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import type * as Deferred from "effect/Deferred"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import type { MessageId, NodeId, Tagged } from "../../protocol/Message.ts"
import type { Answer, Received } from "../../protocol/Wire.ts"
import type { CallError } from "../parts/CallError.ts"
import * as LogRateLimit from "../loop/LogRateLimit.ts"
import type { InitialSync } from "../persistence/InitialSync.ts"
import { type Health, type Link, readinessOf } from "../transport/Link.ts"
import * as Readiness from "../transport/Readiness.ts"
import * as Slices from "../parts/Slices.ts"
import * as Availability from "./Availability.ts"

/**
 * The node's name and the cluster's members. They come from `init`, once, or from the transport, after each change.
 *
 * @category models
 * @since 0.1.0
 */
export interface Identity {
  readonly self: NodeId
  /** All nodes of the cluster, this one included, in the order given. */
  readonly nodes: ReadonlyArray<NodeId>
  /**
   * The state of the connection to them. Only a transport with a membership of its own has one.
   *
   * @since 0.3.0
   */
  readonly link?: Link | undefined
}

/** A pending call. */
interface PendingCall {
  /** The callee. Replies from any other node are ignored. */
  readonly dest: NodeId
  /** The state only stores the waiter; the node's loop completes it. */
  readonly waiter: Waiter
}

/**
 * Completed with the reply to a call, or failed when the call times out.
 *
 * @category models
 * @since 0.1.0
 */
export type Waiter = Deferred.Deferred<Answer, CallError>

/**
 * The pending calls, by `msg_id`.
 *
 * @category models
 * @since 0.1.0
 */
export type Calls = HashMap.HashMap<MessageId, PendingCall>

/**
 * The whole state of a node.
 *
 * @category models
 * @since 0.1.0
 */
export interface State {
  /** Undefined until `init`, or until the transport's first membership update. */
  readonly identity: Identity | undefined
  /** The `msg_id` of the next outgoing message other than a call. */
  readonly nextId: MessageId
  /** The `msg_id` of the next call; 0 before the first call, which gets a random id. */
  readonly nextCallId: MessageId
  readonly calls: Calls
  /** How many lines were read. */
  readonly lines: number
  /**
   * The time of the last step, in ms of `Env.now`; 0 before the first. A node that starts with this state continues
   * from that time.
   */
  readonly time: number
  /**
   * When the node became active, in ms of `Env.now`: at its first message other than `init`, or its first membership
   * update; undefined before. Until then it only replies, because Maelstrom treats a peer that has not started yet as a
   * nonexistent address. A node that restarts later already has running peers, so it is awake as soon as it knows its
   * identity.
   */
  readonly awake: number | undefined
  /** The time of the next tick, in ms of `Env.now`; `Infinity` if none is scheduled. */
  readonly alarm: number
  /**
   * Suspended components: until when each gets no ticks, in ms of `Env.now`, after a defect in its tick or its `due`.
   * Without the pause it would fail in a busy loop.
   */
  readonly resting: ReadonlyMap<string, number>
  /** The log rate limit for warnings about skipped lines. */
  readonly complaints: LogRateLimit.LogRateLimit
  /** The states of the components. */
  readonly slices: Slices.Slices
  /**
   * The combined health of all components. Undefined without a link.
   *
   * @since 0.3.0
   */
  readonly health?: Health | undefined
  /**
   * What was decided from that at the last step. Undefined without a link.
   *
   * @since 0.7.0
   */
  readonly availability?: Availability.Availability | undefined
  /**
   * Whether the node has ever had its cluster's data. Undefined until its journal or one of its components says.
   *
   * @since 0.7.0
   */
  readonly initialSync?: InitialSync | undefined
  /**
   * The reads that wait until the node knows whether its cluster is new.
   *
   * @since 0.7.0
   */
  readonly earlyReads?: ReadonlyArray<Received<Tagged>> | undefined
}

/**
 * The state before the first line.
 *
 * @category constants
 * @since 0.1.0
 */
export const initial: State = {
  identity: undefined,
  nextId: 0,
  nextCallId: 0,
  calls: HashMap.empty(),
  lines: 0,
  time: 0,
  awake: undefined,
  alarm: Infinity,
  resting: new Map(),
  complaints: LogRateLimit.initial,
  slices: Slices.empty,
  health: undefined,
  availability: undefined,
  initialSync: undefined,
  earlyReads: undefined
}

/** New values for some fields of a state. No field can be reset to undefined. */
type Changes = { readonly [Name in keyof State]?: NonNullable<State[Name]> }

/**
 * Returns the state with some fields replaced.
 *
 * @category transforming
 * @since 0.1.0
 */
export const update = (state: State, changes: Changes): State => ({ ...state, ...changes })

/**
 * The state that a node restarts with after a crash. Its time and message ids continue, so that none is reused. Pending
 * calls are dropped, and new calls get fresh ids. Its identity comes with the next `init`. Each component decides what
 * survives of its slice.
 *
 * @category transforming
 * @since 0.1.0
 */
export const recover = ({ awake, initialSync, nextId, slices, time }: State): State => ({
  ...initial,
  awake,
  initialSync,
  nextId,
  slices,
  time
})

/**
 * Whether a node is readable, ready and current. The times are those of {@link readiness}: after a pause, its proof
 * that it is current may have run out before it takes a step.
 *
 * @category accessors
 * @since 0.7.0
 */
export const availability = (
  state: State,
  nowMs: number = state.time,
  wallMs: number = 0
): Availability.Availability => {
  const { health, identity } = state
  if (health === undefined) return identity === undefined ? Availability.starting : Availability.current
  // A program may have made the state itself.
  const last =
    state.availability ??
    Availability.decide({ ...Availability.current, assessed: readinessOf(health), hasBetterPeer: true })
  const hasExpired = nowMs >= (health.currentUntilMs ?? Infinity) || wallMs >= (health.currentUntilWallMs ?? Infinity)
  if (!hasExpired) return last
  return Availability.decide({ ...last, assessed: Readiness.worse(last.assessed, Readiness.unverified) })
}

/**
 * The readiness of a node at a time in ms of `Env.now`, by default that of its last step, and at a time of the wall
 * clock, if that is given. Without a link, as under Maelstrom, it is current as soon as it knows its identity.
 *
 * @category accessors
 * @since 0.4.0
 */
export const readiness = (state: State, nowMs?: number, wallMs?: number): Readiness.Readiness =>
  availability(state, nowMs, wallMs).readiness

/**
 * The `Ref` that holds the state of a node.
 *
 * @category services
 * @since 0.1.0
 */
export class NodeState extends Context.Service<NodeState, Ref.Ref<State>>()("maelstrom-gossip/node/NodeState") {
  /** A node that starts with this state. */
  static readonly layer = (state: State = initial) => Layer.effect(NodeState, Ref.make(state))
}
