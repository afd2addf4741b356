/**
 * What clients ask, as the world sees it: one request after another, each for whoever's turn it is.
 *
 * @module
 * @since 0.2.0
 */
import type * as Message from "../../protocol/Message.ts"
import type { RawBody } from "../../protocol/Wire.ts"
import type { Invocation, Operation } from "../history/History.ts"

/**
 * Who made a request to whom, and when: what only the one who runs the workload knows.
 *
 * @category models
 * @since 0.1.0
 */
export type Circumstances = Pick<Invocation<Message.Tagged>, "client" | "node" | "final" | "invoked" | "completed">

/**
 * A request that a client is to make.
 *
 * @category models
 * @since 0.1.0
 */
export interface Asked<Op extends Operation> {
  /** The body as it is sent. */
  readonly body: Message.WireBody
  /** Says how the request ended, given the body of the reply, or undefined if none came in time. */
  readonly conclude: (circumstances: Circumstances, reply: RawBody | undefined) => Op
  /**
   * What the client asks the same node at once as part of the same operation, given the body of the reply to this. Undefined,
   * or left out: nothing, so that the operation has ended.
   */
  readonly more?: (reply: RawBody | undefined) => Asked<Op> | undefined
  /** The client leaves instead of asking: nothing is sent, nobody answers, and another client takes its place. */
  readonly leaves?: boolean
}

/**
 * Which client is to ask, and when.
 *
 * @category models
 * @since 0.2.0
 */
export interface Turn {
  /** The name that its operations have. Whoever takes its place has another one. */
  readonly client: Message.NodeId
  /** Its place among the clients, from 0 on. */
  readonly place: number
  /** In ms since the start of the run. */
  readonly now: number
}

/**
 * The clients of a run as they ask and learn.
 *
 * @category models
 * @since 0.2.0
 */
export interface Conversation<Op extends Operation> {
  /** What this client asks now. */
  readonly next: (turn: Turn) => Asked<Op>
  /** What this client asks now that everything else is over; undefined if it has nothing left to ask. */
  readonly last: (turn: Turn) => Asked<Op> | undefined
  /** Takes in every operation as soon as it has ended. */
  readonly learn: (operation: Op) => void
}

/**
 * The clients of a run of any workload. Whoever runs it decides whose turn it is, sends what is asked, and tells how it ended.
 *
 * @category models
 * @since 0.2.0
 */
export interface Session<Op extends Operation> extends Omit<Conversation<Op>, "next"> {
  /** The next request: due so many ms after the one before, and made by whichever client is free then. */
  readonly arrive: () => { readonly after: number; readonly ask: (turn: Turn) => Asked<Op> }
}
