/**
 * The world's view of a workload: a generator of requests, each made by whichever client is scheduled next.
 *
 * @module
 * @since 0.2.0
 */
import type * as Message from "../../../node/protocol/Message.ts"
import type { RawBody } from "../../../node/protocol/Wire.ts"
import type { Invocation, Operation } from "../../history/History.ts"

/**
 * The context of an invocation, which only the driver knows: client, node and times.
 *
 * @category models
 * @since 0.1.0
 */
export type Circumstances = Pick<Invocation<Message.Tagged>, "client" | "node" | "final" | "invoked" | "completed">

/**
 * A request for a client to send, and how to interpret its reply.
 *
 * @category models
 * @since 0.1.0
 */
export interface Asked<Op extends Operation> {
  /** The message body to send. */
  readonly body: Message.WireBody
  /** Builds the completed operation from the body of the reply, or from undefined after a timeout. */
  readonly conclude: (circumstances: Circumstances, reply: RawBody | undefined) => Op
  /**
   * A follow-up request to the same node within the same operation, given the reply to this one. If it is absent or
   * returns undefined, the operation is complete.
   */
  readonly more?: (reply: RawBody | undefined) => Asked<Op> | undefined
  /** Crashes the client instead of sending anything. A new client takes over its slot. */
  readonly leaves?: boolean
  /**
   * Whether the node may reply after the client has timed out. Default: as the workload says.
   *
   * @since 0.3.0
   */
  readonly acceptsLateReply?: boolean
  /**
   * For a final request: the minimum time in ms from this request to the client's next request. Default: 200.
   *
   * @since 0.5.0
   */
  readonly intervalMs?: number
  /**
   * For a final request: whether, after this operation, the client sends its next request at once. A client does so at
   * most once for each request of the workload. Default: never.
   *
   * @since 0.9.0
   */
  // A method, so that an `Asked` of one operation is still an `Asked` of a union of operations.
  skipsInterval?(operation: Op): boolean
}

/**
 * The client that is scheduled to make a request, and the current time.
 *
 * @category models
 * @since 0.2.0
 */
export interface Turn {
  /** The client's name, as recorded in its operations. A replacement client has a new name. */
  readonly client: Message.NodeId
  /** The index of the client's slot, from 0. A replacement client keeps it. */
  readonly place: number
  /** In ms since the start of the run. */
  readonly now: number
  /**
   * For a final request: the nodes to ask, which are the nodes that no fault has stopped permanently. Default: all.
   *
   * @since 0.5.0
   */
  readonly survivors?: ReadonlyArray<Message.NodeId>
}

/**
 * A stateful request generator: it produces the clients' requests and observes their results.
 *
 * @category models
 * @since 0.2.0
 */
export interface Conversation<Op extends Operation> {
  /** The next request of this client. */
  readonly next: (turn: Turn) => Asked<Op>
  /** The next final request of this client, after the quiet period; undefined if there are no more. */
  readonly last: (turn: Turn) => Asked<Op> | undefined
  /** Called with every operation as soon as it completes. */
  readonly learn: (operation: Op) => void
  /**
   * Prepares a recorded request for a replay, in which the replies may differ. Default: a script does not record the
   * bodies of requests, and `next` generates each request again.
   *
   * @since 0.3.0
   */
  readonly replay?: (turn: Turn, request: Op["request"]) => Asked<Op>
}

/**
 * A request generator with arrival times. The driver picks a client, sends the request, and reports the outcome.
 *
 * @category models
 * @since 0.2.0
 */
export interface Session<Op extends Operation> extends Omit<Conversation<Op>, "next" | "replay"> {
  /** The next arrival: it is due `after` ms after the previous one, and any idle client may make the request. */
  readonly arrive: () => { readonly after: number; readonly ask: (turn: Turn) => Asked<Op> }
}
