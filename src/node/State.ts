/**
 * All that a node knows: one value, in one `Ref`.
 *
 * Beside what every node has (who it is, the id of its next message) there is one slice for each component. Nothing but
 * `Ref.modify` and `Ref.update` ever changes the `Ref`, and nothing changes a value that was in it: whoever keeps an old
 * state and steps from it again gets the same outputs again.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import type * as Deferred from "effect/Deferred"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import type { MessageId, NodeId } from "../protocol/Message.ts"
import type { Answer } from "../protocol/Wire.ts"
import type { CallError } from "./CallError.ts"
import * as Complaints from "./Complaints.ts"
import type { Health, Link } from "./Link.ts"
import * as Slices from "./Slices.ts"

/**
 * Who the node is, and who all nodes are. An `init` says it once, or the transport says it again after each change.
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

/** A call that waits for its reply. */
interface Pending {
  /** Who was asked. Nobody else's reply counts. */
  readonly dest: NodeId
  /** Who waits. The state only keeps it; the node's loop hands it the reply. */
  readonly waiter: Waiter
}

/**
 * Takes the reply to a call, or fails when no reply came in time.
 *
 * @category models
 * @since 0.1.0
 */
export type Waiter = Deferred.Deferred<Answer, CallError>

/**
 * The calls that wait for their replies, by the ids of their messages.
 *
 * @category models
 * @since 0.1.0
 */
export type Calls = HashMap.HashMap<MessageId, Pending>

/**
 * All that a node knows.
 *
 * @category models
 * @since 0.1.0
 */
export interface State {
  /** Undefined until `init`, or until the transport has said it. */
  readonly identity: Identity | undefined
  /** The `msg_id` of the next message sent that is no call. */
  readonly nextId: MessageId
  /** The `msg_id` of the next call; 0 before the first, whose id chance draws. */
  readonly nextCallId: MessageId
  readonly calls: Calls
  /** How many lines were read. */
  readonly lines: number
  /** The time of the last step, in ms of `Env.now`; 0 before the first. A node that starts with this state goes on from there. */
  readonly time: number
  /**
   * When the node first handled a message other than `init`, or was told by its transport who all nodes are, in ms of
   * `Env.now`; undefined before. Until then it sends nothing unasked, because Maelstrom takes a peer that has not started yet
   * for an address that does not exist. A node that starts again after that has peers: it is awake as soon as it knows who it is.
   */
  readonly awake: number | undefined
  /** When the node has asked to be woken, in ms of `Env.now`; infinite if it has not. */
  readonly alarm: number
  /**
   * Until when a component rests after a tick or a `due` that was a defect, in ms of `Env.now`. Otherwise it would fail again
   * at once, and for ever.
   */
  readonly resting: ReadonlyMap<string, number>
  /** How many bad lines were complained about in the current second. */
  readonly complaints: Complaints.Complaints
  /** The states of the components. */
  readonly slices: Slices.Slices
  /**
   * The health of all components together. Undefined without a link.
   *
   * @since 0.3.0
   */
  readonly health?: Health | undefined
}

/**
 * Before the first line.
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
  complaints: Complaints.none,
  slices: Slices.empty,
  health: undefined
}

/** New values for some parts of a state. What a node has learned of itself never becomes undefined again. */
type Changes = { readonly [Name in keyof State]?: NonNullable<State[Name]> }

/**
 * A state with some parts replaced. Spelled out, because Node 20 takes 300 ns for a spread that replaces a part of an
 * object, and 10 ns for this.
 *
 * @category transforming
 * @since 0.1.0
 */
export const update = (state: State, changes: Changes): State => ({
  identity: changes.identity ?? state.identity,
  nextId: changes.nextId ?? state.nextId,
  nextCallId: changes.nextCallId ?? state.nextCallId,
  calls: changes.calls ?? state.calls,
  lines: changes.lines ?? state.lines,
  time: changes.time ?? state.time,
  awake: changes.awake ?? state.awake,
  alarm: changes.alarm ?? state.alarm,
  resting: changes.resting ?? state.resting,
  complaints: changes.complaints ?? state.complaints,
  slices: changes.slices ?? state.slices,
  health: changes.health ?? state.health
})

/**
 * The state that a node starts with after a crash. Its time and its message ids go on, so that none is used twice; its calls get ids of
 * their own, and nobody waits for replies any more; who it is comes with the next `init`; what survives of a slice is up to its
 * component.
 *
 * @category transforming
 * @since 0.1.0
 */
export const recover = ({ awake, nextId, slices, time }: State): State =>
  update(initial, { nextId, slices, time, ...(awake === undefined ? {} : { awake }) })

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
