/**
 * The state of a node: one immutable value, in one `Ref`.
 *
 * Besides what every node has (its identity, its next message id) the state has one slice per component, which holds
 * that component's own state. Only `Ref.modify` and `Ref.update` change the `Ref`, and no value in it is ever mutated:
 * stepping again from an old state gives the same outputs.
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
import type { CallError } from "../contract/CallError.ts"
import * as LogRateLimit from "../diagnostics/LogRateLimit.ts"
import type { InitialSync } from "../persistence/InitialSync.ts"
import type { Health } from "../cluster/Link.ts"
import * as Readiness from "../cluster/Readiness.ts"
import * as Slices from "../contract/Slices.ts"
import type { Identity } from "../transport/Identity.ts"
import * as Availability from "../cluster/Availability.ts"

export type { Identity } from "../transport/Identity.ts"

/** A pending call. */
interface PendingCall {
  /** The callee. Replies from any other node are ignored. */
  readonly dest: NodeId
  /**
   * The `Deferred` on which the caller waits. The step is pure, so the state only stores it, and the node's loop
   * completes it.
   */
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
   * When the node became active ("awake"), in ms of `Env.now`; undefined if it is not awake yet. A node wakes at its
   * first message other than `init`, or at its first membership update. Until then it sends only replies, because
   * Maelstrom treats a peer that has not started yet as a nonexistent address. A node that restarts from saved state,
   * such as a journal with a record, has running peers, so it is awake as soon as it knows its identity.
   */
  readonly awake: number | undefined
  /** The time of the next tick, in ms of `Env.now`; `Infinity` if none is scheduled. */
  readonly alarm: number
  /**
   * The suspended components, by name, each with the end of its suspension in ms of `Env.now`. After a defect in its
   * tick or its `due`, a component gets no ticks for a while. Otherwise it would fail in a busy loop.
   */
  readonly suspendedUntilMs: ReadonlyMap<string, number>
  /** The log rate limit for warnings about skipped lines. */
  readonly skipLogLimit: LogRateLimit.LogRateLimit
  /**
   * The codes of the unhandled error replies that the node has warned of.
   *
   * @since 0.8.8
   */
  readonly loggedErrorCodes: ReadonlyArray<number>
  /** The states of the components. */
  readonly slices: Slices.Slices
  /**
   * The combined health of all components. Undefined if `identity` has no `link`, as under Maelstrom.
   *
   * @since 0.3.0
   */
  readonly health?: Health | undefined
  /**
   * Whether the node was readable, ready and current at its last step, as decided from the components' health.
   * Undefined if `identity` has no `link`.
   *
   * @since 0.7.0
   */
  readonly availability?: Availability.Availability | undefined
  /**
   * The progress of the node's initial sync, in which it first copies its cluster's data. Undefined until the journal
   * is replayed or a component reports the progress.
   *
   * @since 0.7.0
   */
  readonly initialSync?: InitialSync | undefined
  /**
   * Reads that the node holds back at the start of its initial sync, until it knows whether its cluster is new.
   *
   * @since 0.7.0
   */
  readonly earlyReads?: ReadonlyArray<Received<Tagged>> | undefined
  /**
   * Whether the node has ever had a peer on a transport with a `link`. The journal keeps this across restarts.
   *
   * @since 0.13.0
   */
  readonly hasHadPeer?: boolean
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
  suspendedUntilMs: new Map(),
  skipLogLimit: LogRateLimit.initial,
  loggedErrorCodes: [],
  slices: Slices.empty,
  health: undefined,
  availability: undefined,
  initialSync: undefined,
  earlyReads: undefined,
  hasHadPeer: false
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
 * The state that a node restarts with after a crash. Its time and message ids continue, so that no id is reused.
 * Pending calls are dropped, and new calls get fresh ids. Its identity comes with the next `init`. Each component
 * decides what survives of its slice.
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
 * Decides three things about a node: whether it answers all reads (readable), whether it should be sent requests
 * (ready), and whether it is up to date (current).
 *
 * `nowMs` and `wallMs` are the times at which to decide, as for {@link readiness}. They matter because a node counts as
 * up to date only for a limited time after a peer has confirmed its data. If the process was paused, that time may have
 * run out since the node's last step.
 *
 * @category accessors
 * @since 0.7.0
 */
export const availability = (
  state: State,
  nowMs: number = state.time,
  wallMs: number = 0
): Availability.Availability => {
  const { availability: last, health, identity } = state
  if (last === undefined || health === undefined)
    return identity === undefined ? Availability.starting : Availability.current
  const hasExpired = nowMs >= (health.currentUntilMs ?? Infinity) || wallMs >= (health.currentUntilWallMs ?? Infinity)
  if (!hasExpired) return last
  return Availability.decide({ ...last, assessed: Readiness.worse(last.assessed, Readiness.unverified) })
}

/**
 * The readiness of a node at a given time.
 *
 * - `nowMs` is the time in ms of `Env.now`. Default: the time of the node's last step.
 * - `wallMs` is the time of the wall clock, which also advances while the machine is suspended. Default: the wall clock
 *   is not checked.
 *
 * A node whose transport reports no `link`, as under Maelstrom, is `current` as soon as it knows its identity.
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
