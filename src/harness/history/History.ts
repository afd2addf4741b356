/**
 * What happened in a run: every request of a client, every message on the network, every fault, and every defect that was
 * noticed. This is all that judges and reports look at. All times are in ms since the start of the run.
 *
 * @module
 * @since 0.1.0
 */
import * as Data from "effect/Data"
import type { NodeId, Tagged } from "../../protocol/Message.ts"
import type * as Clock from "../faults/Clock.ts"
import type * as Faults from "../faults/Fault.ts"

/**
 * How a request ended: it was carried out (`ok`), it was not (`fail`), or nobody can tell (`info`).
 *
 * @category models
 * @since 0.1.0
 */
export type Ending = "ok" | "fail" | "info"

/**
 * A request of a client.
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
  /** Whether it only asks and changes nothing. A query that was not answered has failed. */
  readonly isQuery: boolean
  /** Whether this is the last request to its node, made after everything else. */
  readonly final: boolean
  readonly invoked: number
  readonly completed: number
}

/**
 * How a request ended: with a reply, or without one and why.
 *
 * @category models
 * @since 0.1.0
 */
export type Outcome<Reply> =
  | { readonly ending: "ok"; readonly reply: Reply; readonly reason: undefined }
  | { readonly ending: Exclude<Ending, "ok">; readonly reply: undefined; readonly reason: string }

/**
 * Why there is no reply where a client left instead of asking something.
 *
 * @category constants
 * @since 0.2.0
 */
export const left = "the client left"

/**
 * A request of a client and its outcome. In a union of operations, `f` tells apart which request it was, and `ending`
 * whether there is a reply.
 *
 * @category models
 * @since 0.1.0
 */
export type Operation<Request extends Tagged = Tagged, Reply extends Tagged = Tagged> = Invocation<Request> &
  Outcome<Reply>

/**
 * What became of a message. It is dropped because of a partition or a loss, because its receiver has crashed, or because nobody
 * has the name that it was sent to. If it was delivered to a paused node, `read` says when that node resumed.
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
  /** Counts messages from 0 in the order of sending. A duplicate has an id of its own. */
  readonly id: number
  readonly src: NodeId
  readonly dest: NodeId
  /** The `type` of its body. */
  readonly type: string
  /** The node that sent it, if it gave itself another name than its own. */
  readonly by?: NodeId
  /** The line, without its line feed. */
  readonly text: string
  /** If an executable has printed it: which line of the output it was, from 1 on. */
  readonly line?: number
  /** The length of the line in bytes, line feed included. */
  readonly bytes: number
  readonly sent: number
  fate: Fate
}

/**
 * How a clock is wrong:
 *
 * - `Offset`: it is off by `offset` ms.
 * - `Drift`: it gains `rate` ms each ms; if that is negative, it loses them.
 * - `Jumps`: for `every` ms it is off by the first of its `offsets`, for as many by the second, and so on.
 *
 * @category models
 * @since 0.1.0
 */
export type ClockError = Clock.ClockError
/**
 * How a clock is wrong.
 *
 * @category constructors
 * @since 0.1.0
 */
export const ClockError = Data.taggedEnum<ClockError>()

/**
 * What was done to a cluster:
 *
 * - `Partition`: nodes of different `groups` are cut off from one another. A single group: nobody is cut off.
 * - `MajoritiesRing`: each node hears only some others, which form a majority of the cluster together with it.
 * - `OneWay`: the `deaf` nodes receive nothing from the `others`, but the others receive what the deaf ones send.
 * - `Loss`, `Duplicate`: a `share` of the messages between nodes, from 0 to 1, is lost or delivered twice.
 * - `Reorder`: messages between nodes are delayed by up to `jitter` ms more, so that later ones overtake them.
 * - `Pause`: nothing happens at these `nodes` until they resume.
 * - `Crash`: the processes of these `nodes` end; other processes take their places and know what was on the disks.
 * - `Amnesia`: the same, but they remember nothing. If the nodes have `disks`, they know what is there.
 * - `Clock`: the clocks of some nodes are wrong; `errors` lists each node with its {@link ClockError}.
 *
 * @category models
 * @since 0.1.0
 */
export type Fault = Faults.Fault
/**
 * What was done to a cluster.
 *
 * @category constructors
 * @since 0.1.0
 */
export const Fault = Data.taggedEnum<Fault>()

/**
 * A time during which a fault was on.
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
 * A bug of the program under test: something threw that must not, or an invariant was broken.
 *
 * @category models
 * @since 0.1.0
 */
export interface Defect {
  readonly node: NodeId
  readonly at: number
  /** Which part of the node it was, and over which type of message or which event. */
  readonly where: string
  /** Who sent the message that it was about; undefined if that is not known or there was none. */
  readonly from: NodeId | undefined
  /** The message of what was thrown, or which invariant was broken. */
  readonly text: string
  /** The stack of what was thrown, one line a frame, the innermost first; empty for a broken invariant. */
  readonly stack: ReadonlyArray<string>
}

/**
 * A node wrote to a name that nobody has, such as that of a client that has given up. From then on Maelstrom reads nothing that
 * the node sends.
 *
 * @category models
 * @since 0.2.0
 */
export interface Silence {
  readonly node: NodeId
  readonly at: number
  /** The name that nobody has, and the `type` of the message to it. */
  readonly dest: NodeId
  readonly type: string
  /** The name that the node gave itself, if it is that one which nobody has. */
  readonly src?: NodeId
  /** Which line of its output the message is, from 1 on, if the node is an executable. */
  readonly line?: number
}

/**
 * A node could not go on, and so the run ended before its time. The process of an executable has ended by itself, for instance, or
 * has printed what is no message.
 *
 * @category models
 * @since 0.2.0
 */
export interface Failure {
  readonly node: NodeId
  readonly at: number
  /** What happened, in words that follow the name of the node. */
  readonly text: string
  /** Whether the node could be run at all: its process started, and did not end before clients came. */
  readonly hasRun: boolean
}

/**
 * Everything that happened.
 *
 * @category models
 * @since 0.1.0
 */
export interface History<Op extends Operation = Operation> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The names of the services that nodes could ask, such as `seq-kv`. */
  readonly services: ReadonlyArray<NodeId>
  /** In the order in which they were invoked. */
  readonly operations: ReadonlyArray<Op>
  /** In the order in which they were sent. */
  readonly transmissions: ReadonlyArray<Transmission>
  /** In the order in which they ended. */
  readonly faults: ReadonlyArray<FaultPeriod>
  /** In the order in which they were noticed. */
  readonly defects: ReadonlyArray<Defect>
  /** The nodes from which nothing more was read. Left out: none. */
  readonly silences?: ReadonlyArray<Silence>
  /** What ended the run before its time. Left out: nothing. */
  readonly failures?: ReadonlyArray<Failure>
  /** What nodes have printed since their last line feed, quoted and shortened. Nobody has read it. Left out: nothing. */
  readonly unended?: Readonly<Record<NodeId, string>>
  /** The last lines that each node wrote to its log. Left out: nodes have no logs. */
  readonly logs?: Readonly<Record<NodeId, ReadonlyArray<string>>>
  /** When the last requests began. */
  readonly lastRequestsAt: number
}

/**
 * Tells the messages among nodes and services from those from and to clients.
 *
 * @category predicates
 * @since 0.1.0
 */
export const betweenServers = ({ nodes, services }: Pick<History, "nodes" | "services">) => {
  const servers = new Set([...nodes, ...services])
  return ({ dest, src }: Transmission): boolean => servers.has(src) && servers.has(dest)
}
