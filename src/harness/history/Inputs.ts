/**
 * The inputs of a run as data: faults, requests, and faults of single messages (`fates`). A scenario may list them, and
 * a history records the inputs that were chosen at random, so that any run can be replayed as a script.
 *
 * Times are in ms since the start of the workload.
 */
import type { NodeId, Tagged, WireBody } from "../../node/protocol/Message.ts"
import type { Fault } from "../faults/Fault.ts"

/**
 * A scripted fault. Times are in ms since the start of the workload.
 *
 * @category models
 * @since 0.1.0
 */
export interface TimedFault {
  readonly fault: Fault
  readonly from: number
  /** When it is healed: after `from`, and at the end of the run at the latest. */
  readonly to: number
}

/**
 * A scripted request, at a time in ms since the start of the workload. A temporary client makes it.
 *
 * @category models
 * @since 0.2.0
 */
export interface TimedRequest {
  readonly at: number
  readonly node: NodeId
  /** The body of the request, which must belong to the workload. */
  readonly request: Tagged | WireBody
}

/**
 * A request of one of the workload's own clients. It waits while that client is busy.
 *
 * @category models
 * @since 0.3.0
 */
export interface ClientRequest {
  /**
   * The id that the messages caused by this request have as their `cause`. Default: its node and time, as in `n0@1500`.
   */
  readonly id?: Cause
  /** In ms since the start of the workload. */
  readonly at: number
  readonly node: NodeId
  /** Which of the node's clients makes it, from 0. */
  readonly client: number
  /**
   * Its body, as it is sent. It may be left out if the workload's requests depend on replies: the workload then
   * generates the body from the seed and `id`.
   */
  readonly request?: WireBody
}

/**
 * What made a node or a service send a message: the id of a request, `init`, `final` for a final request, or `timer`. A
 * message inherits the cause of the message that its sender received at the same moment.
 *
 * @category models
 * @since 0.3.0
 */
export type Cause = number | string

/**
 * The name of a message among nodes and services. It stays the same when unrelated requests are removed from the run.
 *
 * @category models
 * @since 0.3.0
 */
export interface MessageName {
  readonly cause: Cause
  readonly src: NodeId
  readonly dest: NodeId
  readonly type: string
  /** Its number among the messages with the same `cause`, `src`, `dest` and `type`, from 1. Default: 1. */
  readonly nth?: number
}

/**
 * A fault of a single message: it is `lost`, it is `late`, or it arrives `twice`. One message may have several such
 * faults: `lost` and `late` apply to the original, and `twice` adds a copy.
 *
 * @category models
 * @since 0.3.0
 */
export interface MessageFate extends MessageName {
  readonly fate: "lost" | "late" | "twice"
  /** What is added to the latency of the late message, or of the copy, in ms. Default: 0. */
  readonly delay?: number
}

/**
 * The inputs that the driver of a run has applied.
 *
 * @category models
 * @since 0.3.0
 */
export interface Inputs {
  /** When the workload began, in ms since the start of the run. */
  readonly begunAt: number
  /** How many clients the workload had. */
  readonly clients: number
  /** The faults of the nemesis, in the order in which they began. */
  readonly faults: ReadonlyArray<TimedFault>
  /** The requests of the workload's clients as they were sent, without the final ones. */
  readonly requests: ReadonlyArray<ClientRequest>
  /** The faults of single messages, caused by a script or by the faults `loss`, `duplicate` and `reorder`. */
  readonly fates: ReadonlyArray<MessageFate>
}

/** The id of a request that was given none. */
export const defaultId = (node: NodeId, atMs: number): Cause => `${node}@${atMs}`

/** A message name as a key. */
export const keyOf = ({ cause, dest, nth = 1, src, type }: MessageName): string =>
  JSON.stringify([String(cause), src, dest, type, nth])
