/**
 * The history of a run: every client operation, every message on the network, every fault and every detected defect. It
 * is the only input of checkers and reports. All times are in ms since the start of the run.
 *
 * @module
 * @since 0.1.0
 */
import * as Data from "effect/Data"
import type { NodeId, Tagged } from "../../node/protocol/Message.ts"
import type * as Clock from "../faults/Clock.ts"
import type * as Faults from "../faults/Fault.ts"
import type { FailureCause } from "./FailureCause.ts"
import type { Cause, Inputs } from "./Inputs.ts"

export type { Inputs } from "./Inputs.ts"

/**
 * The completion type of an operation, as in Jepsen: it took effect (`ok`), it did not (`fail`), or it is indeterminate
 * (`info`).
 *
 * @category models
 * @since 0.1.0
 */
export type Ending = "ok" | "fail" | "info"

/**
 * The invocation of an operation: a client's request, and its start and end times.
 *
 * @category models
 * @since 0.1.0
 */
export interface Invocation<Request extends Tagged> {
  readonly client: NodeId
  readonly node: NodeId
  /** The `type` of the request. */
  readonly f: Request["type"]
  readonly request: Request
  /** Whether the request is read-only. An unanswered query counts as `fail`, not `info`. */
  readonly isQuery: boolean
  /** Whether this is a final request, such as the final read, made after the quiet period. */
  readonly final: boolean
  readonly invoked: number
  readonly completed: number
}

/**
 * Why an operation did not succeed:
 *
 * - `timeout`: the client got no reply in time.
 * - `error`: the node replied with an error.
 * - `malformed-reply`: the reply had the wrong type or the wrong fields.
 * - `client-crash`: the client crashed on purpose, as some workloads demand, and sent no request.
 *
 * @category models
 * @since 0.8.0
 */
export type OperationCause = "timeout" | "error" | "malformed-reply" | "client-crash"

/**
 * The completion of an operation: a reply, or the reason why there is none. The `reason` is for people, and may be the
 * text of a node's error. Programs should read the `cause`. If that is absent, as in Jepsen's histories, checkers infer
 * it from the `reason`.
 *
 * @category models
 * @since 0.1.0
 */
export type Outcome<Reply> =
  | {
      readonly ending: "ok"
      readonly reply: Reply
      readonly reason: undefined
      /** Never set by a run, and ignored. It is allowed so that a copy of any operation can be given this ending. */
      readonly cause?: OperationCause | undefined
      /** Never set by a run, like `cause`. */
      readonly errorCode?: number | null
    }
  | {
      readonly ending: Exclude<Ending, "ok">
      readonly reply: undefined
      readonly reason: string
      readonly cause?: OperationCause | undefined
      /**
       * The `code` of the node's error, or null if the error had no integer `code`. Absent if the node sent no error,
       * or if a saved history does not record the code.
       *
       * @since 0.13.0
       */
      readonly errorCode?: number | null
    }

/**
 * The `reason` of an operation in which the client crashed on purpose instead of sending a request.
 *
 * @category constants
 * @since 0.2.0
 */
export const left = "the client left"

/**
 * An operation: a client's request and its outcome. In a union of operations, `f` discriminates the request, and
 * `ending` whether there is a reply.
 *
 * @category models
 * @since 0.1.0
 */
export type Operation<Request extends Tagged = Tagged, Reply extends Tagged = Tagged> = Invocation<Request> &
  Outcome<Reply>

/**
 * The delivery status of a message. A message can be dropped by a partition or a broker, by message loss, because its
 * receiver has crashed, or because its destination does not exist (`nobody`). If a message was delivered to a paused
 * node, `read` is when that node resumed.
 *
 * @category models
 * @since 0.1.0
 */
export type Fate =
  | { readonly _tag: "Delivered"; readonly at: number; readonly read?: number }
  | { readonly _tag: "Dropped"; readonly at: number; readonly why: "partition" | "loss" | "crash" | "nobody" }
  | { readonly _tag: "InFlight" }

/**
 * A message on the network.
 *
 * @category models
 * @since 0.1.0
 */
export interface Transmission {
  /** A sequence number in send order, from 0. A duplicate gets its own id. */
  readonly id: number
  readonly src: NodeId
  readonly dest: NodeId
  /** The `type` of its body. */
  readonly type: string
  /**
   * For a message among nodes and services: the id of the client's request that caused it, or `init`, `final` or
   * `timer`.
   *
   * @since 0.3.0
   */
  readonly cause?: Cause
  /**
   * For a message among nodes and services: its number among the messages with the same `cause`, `src`, `dest` and
   * `type`, from 1. A duplicate has the number of its original.
   *
   * @since 0.3.0
   */
  readonly nth?: number
  /** The actual sender, if a node put another name into `src`. */
  readonly by?: NodeId
  /** The message as a line of JSON, without the line feed. */
  readonly text: string
  /** Its line number in the sender's stdout, from 1, if the sender is an executable. */
  readonly line?: number
  /** The length of the line in bytes, line feed included. */
  readonly bytes: number
  readonly sent: number
  fate: Fate
}

/**
 * A clock error:
 *
 * - `Offset`: the clock is off by `offset` ms.
 * - `Drift`: it gains `rate` ms per ms, or loses time if `rate` is negative.
 * - `Jumps`: its offset alternates between the two `offsets` every `every` ms.
 *
 * @category models
 * @since 0.1.0
 */
export type ClockError = Clock.ClockError
/**
 * Constructors and matchers for clock errors.
 *
 * @category constructors
 * @since 0.1.0
 */
export const ClockError = Data.taggedEnum<ClockError>()

/**
 * A fault injected into a cluster:
 *
 * - `Partition`: nodes in different `groups` cannot reach each other. A single group cuts no link.
 * - `MajoritiesRing`: every node hears a majority of the cluster, counting itself, but not the same majority.
 * - `OneWay`: the `deaf` nodes receive nothing from the `others`, but their own messages still arrive.
 * - `Loss`, `Duplicate`: each message between nodes is lost, or delivered twice, with probability `share`.
 * - `Reorder`: each message between nodes gets an extra delay of up to `jitter` ms, so later ones can overtake it.
 * - `Pause`: the `nodes` are frozen until the fault ends.
 * - `Crash`: the `nodes` are killed, and restart with what their disks held. With `slow_replay`, they restart at once,
 *   and replay their journals until the fault ends.
 * - `Amnesia`: the `nodes` are killed, and restart without state. With `disks`, the nodes are executables, and keep the
 *   files that they wrote.
 * - `Restore`: the `nodes` are killed, and restart from backups of their disks, taken `age` ms before the fault.
 * - `Leave`: the `nodes` shut down gracefully and stop being members. They come back with their disks.
 * - `Join`: the `nodes` leave permanently. When the fault ends, new nodes join with the same names and empty disks.
 * - `Hang`: the NATS server of the `nodes` is frozen. Their connections look alive until the nodes give up on them,
 *   after about 4 s.
 * - `Split`: the NATS servers lose the routes between them, so that nodes in different `groups` cannot reach each
 *   other.
 * - `Disconnect`: the connections of the `nodes` to the broker (the simulated NATS servers) are down.
 * - `Flap`: the connections of the `nodes` to the broker break for `down` ms. A connection breaks again whenever it has
 *   carried `bytes` bytes to its node.
 * - `Stall`: the routes between the NATS servers of the `groups` hold all messages, and deliver them when the fault
 *   ends.
 * - `Failover`: the NATS server of the `nodes` stalls, and `after` ms later the nodes move to another NATS server. The
 *   messages that the stalled NATS server held arrive when the fault ends.
 * - `Slow`: the `nodes` take `each` ms to process a message from the broker, so further messages queue up.
 * - `Stutter`: the `nodes` are frozen for `pause` ms, then run for `run` ms, and so on.
 * - `Die`, `ScaleDown`: the `nodes` are killed, or shut down gracefully, and never return.
 * - `LowPayload`: the broker carries no message of more than `bytes` from or to the `nodes`.
 * - `LowMemory`: the maps of the `nodes` may take only `bytes` of the heap.
 * - `Clock`: some wall clocks are wrong; `errors` lists each node with its {@link ClockError}.
 *
 * @category models
 * @since 0.1.0
 */
export type Fault = Faults.Fault
/**
 * Constructors and matchers for faults.
 *
 * @category constructors
 * @since 0.1.0
 */
export const Fault = Data.taggedEnum<Fault>()

/**
 * The interval during which a fault was active.
 *
 * @category models
 * @since 0.1.0
 */
export interface FaultPeriod {
  readonly fault: Fault
  readonly from: number
  readonly to: number
}

/**
 * A bug in the program under test: an unexpected exception, or a violated invariant.
 *
 * @category models
 * @since 0.1.0
 */
export interface Defect {
  readonly node: NodeId
  readonly at: number
  /** The part of the node that failed, and the message type or event that it was handling. */
  readonly where: string
  /** The sender of the message being handled; undefined if unknown, or if there was no message. */
  readonly from: NodeId | undefined
  /** The exception's message, or the violated invariant. */
  readonly text: string
  /** The exception's stack, one frame per line, innermost first; empty for a violated invariant. */
  readonly stack: ReadonlyArray<string>
  /**
   * The states of the nodes at that moment, as lines such as `n1: leader of term 3`. In a large cluster, the last line
   * counts the nodes that are left out. Absent unless a component has `describe`.
   *
   * @since 0.11.0
   */
  readonly states?: ReadonlyArray<string>
}

/**
 * A node's state in the words of its components' `describe`, or `(down)`. It holds from `at` until the node's next
 * description.
 *
 * @category models
 * @since 0.11.0
 */
export interface Description {
  readonly node: NodeId
  readonly at: number
  readonly text: string
}

/**
 * Records that a node sent a message to an unknown destination, such as a client that had timed out. From then on,
 * Maelstrom ignores all output of that node.
 *
 * @category models
 * @since 0.2.0
 */
export interface Silence {
  readonly node: NodeId
  readonly at: number
  /** The destination and the `type` of the offending message. */
  readonly dest: NodeId
  readonly type: string
  /** The message's `src`, if that was the unknown name. */
  readonly src?: NodeId
  /** The message's line number in the node's stdout, from 1, if the node is an executable. */
  readonly line?: number
}

/**
 * A fatal node failure, which aborted the run. For example, an executable exited, or printed a line that is not a
 * message.
 *
 * @category models
 * @since 0.2.0
 */
export interface Failure {
  readonly node: NodeId
  readonly at: number
  /** What happened, phrased to follow the node's name: "n1 *did not answer init*". */
  readonly text: string
  /** Whether the node ran at all: its process started, and did not exit before the workload began. */
  readonly hasRun: boolean
  /**
   * How its process failed: it could not be spawned, did not answer a setup request in time, exited, was ended by a
   * signal, or broke the protocol. Absent if the harness gave up on the node for another reason.
   *
   * @since 0.4.0
   */
  readonly cause?: FailureCause
  /**
   * True if the node failed because virtual time cannot run it. The node itself may be correct. Default: false.
   *
   * @since 0.4.0
   */
  readonly isUnsupported?: boolean
}

/**
 * How a cluster recovered after its workload, in a run with a `convergence_timeout` or an {@link Epilogue}.
 *
 * @category models
 * @since 0.4.0
 */
export interface Recovery {
  /** When the quiet period ended. */
  readonly since: number
  /** How long after `since` the final reads became right; undefined if they were right at once, or never were. */
  readonly lateMs: number | undefined
  /**
   * The last attempt of each probe that was never answered. A probe is a request that checks, after the final reads,
   * that a node still answers. Probes are not among the operations of the history.
   */
  readonly hanging: ReadonlyArray<Operation>
}

/**
 * What happened after a run had ended as Maelstrom ends it: the final reads of transactions, the probes, and the wait
 * for late replies. The rest of the history is as it was when the epilogue began, so the epilogue changes no figure.
 *
 * @category models
 * @since 0.14.0
 */
export interface Epilogue {
  /** All messages, from the start of the run to the end of the epilogue. */
  readonly transmissions: ReadonlyArray<Transmission>
  /** The defects and the node failures during the epilogue. */
  readonly defects: ReadonlyArray<Defect>
  readonly failures: ReadonlyArray<Failure>
  /**
   * For each of the workload's `replicaReads` and each node: the last read that succeeded, or else the last attempt.
   */
  readonly reads: ReadonlyArray<Operation>
}

/**
 * A change in whether a node is ready for requests. It holds from `at` until the node's next change, or until the
 * node's process ends.
 *
 * @category models
 * @since 0.6.0
 */
export interface ReadinessChange {
  readonly node: NodeId
  readonly at: number
  readonly isReady: boolean
  /** Why the node was not up to date (`current`); undefined if it was up to date. */
  readonly reason: string | undefined
}

/**
 * The complete record of a run.
 *
 * @category models
 * @since 0.1.0
 */
export interface History<Op extends Operation = Operation> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The services that nodes could call, such as `seq-kv`. */
  readonly services: ReadonlyArray<NodeId>
  /** In order of invocation. */
  readonly operations: ReadonlyArray<Op>
  /**
   * The requests that were open when the run was aborted, in order of invocation. Their outcome is unknown (`info`). A
   * workload's checker gets them among its `operations`, and they count for nothing else. Default: none.
   *
   * @since 0.8.16
   */
  // Not of type `Op`, because `{ ...history, operations }` must compile with operations of another type.
  readonly pending?: ReadonlyArray<Operation>
  /** In send order. */
  readonly transmissions: ReadonlyArray<Transmission>
  /** In the order in which they ended. */
  readonly faults: ReadonlyArray<FaultPeriod>
  /** In order of detection. */
  readonly defects: ReadonlyArray<Defect>
  /** The nodes whose output was ignored from some point on. Default: none. */
  readonly silences?: ReadonlyArray<Silence>
  /** The failures that aborted the run. Default: none. */
  readonly failures?: ReadonlyArray<Failure>
  /**
   * Whether the run was aborted before its final requests had completed. That holds for every aborted run of a
   * workload without final requests. Default: true if the run has `failures`, unless every node has answered a final
   * request.
   *
   * @since 0.8.16
   */
  readonly isAbortedEarly?: boolean
  /** Each node's unterminated last line of stdout, quoted and truncated. It was never delivered. Default: none. */
  readonly unended?: Readonly<Record<NodeId, string>>
  /** The last lines of each node's stderr. Absent if the nodes have no logs. */
  readonly logs?: Readonly<Record<NodeId, ReadonlyArray<string>>>
  /**
   * For each node whose stderr reports a crash, such as a panic of one thread: the error, root cause and location of
   * the first crash.
   *
   * @since 0.5.0
   */
  readonly crashes?: Readonly<Record<NodeId, string>>
  /**
   * When each of the `crashes` was logged. Default: at the start of the run.
   *
   * @since 0.9.0
   */
  readonly crashTimes?: Readonly<Record<NodeId, number>>
  /**
   * The faults, requests and per-message faults (`fates`) that replay the run. Absent if the workload never began, or
   * if no driver recorded them.
   *
   * @since 0.3.0
   */
  readonly inputs?: Inputs
  /**
   * How the cluster recovered after the workload. Absent if the run did not wait for that.
   *
   * @since 0.4.0
   */
  readonly recovery?: Recovery
  /**
   * The changes in the nodes' readiness, in order of time. Absent unless the nodes used a simulated NATS broker.
   *
   * @since 0.6.0
   */
  readonly readiness?: ReadonlyArray<ReadinessChange>
  /**
   * The changes in the descriptions of the nodes, in order of time. Absent unless a component has `describe`.
   *
   * @since 0.11.0
   */
  readonly descriptions?: ReadonlyArray<Description>
  /**
   * For a run in real time on an overloaded machine: a sentence that says so.
   *
   * @since 0.6.0
   */
  readonly overload?: string
  /**
   * For a run that failed with a message storm: which message went round, how many copies were sent, and the usual
   * remedy. In virtual time the storm has aborted the run, so it is among the `failures` too.
   *
   * @since 0.8.11
   */
  readonly storm?: string
  /**
   * For a run in virtual time that got the warning of a message storm, and was not aborted by that storm: which message
   * went round, how many copies were sent, and the usual remedy. The verdict has it as the finding `message-storm`.
   *
   * @since 0.8.12
   */
  readonly stormWarning?: string
  /**
   * Whether the nodes were layers in the simulator's own process. Default: false, as for executables.
   *
   * @since 0.13.0
   */
  readonly isSimulated?: boolean
  /**
   * Whether the scenario forbids the nodes to share anything outside the network, such as a file. Default: false.
   *
   * @since 0.14.0
   */
  readonly forbidsSharing?: boolean
  /**
   * Absent if the run had no epilogue.
   *
   * @since 0.14.0
   */
  readonly epilogue?: Epilogue
  /**
   * The requests that timed out, with the outcome that their late replies gave them, or still as timeouts if no reply
   * ever came. Present only if the workload `answersAll` requests, and the run had no faults and no `fates`.
   *
   * @since 0.14.0
   */
  readonly lateOutcomes?: ReadonlyArray<Operation>
  /** When the final requests began. */
  readonly lastRequestsAt: number
}

/**
 * A predicate that is true for messages among nodes and services, and false for those from or to clients.
 *
 * @category predicates
 * @since 0.1.0
 */
export const betweenServers = ({ nodes, services }: Pick<History, "nodes" | "services">) => {
  const servers = new Set([...nodes, ...services])
  return ({ dest, src }: Transmission): boolean => servers.has(src) && servers.has(dest)
}
