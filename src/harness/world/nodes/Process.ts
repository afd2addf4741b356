/**
 * The interface of a node's process, whether it is a set of layers in this process or an executable.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Transmission } from "../../history/History.ts"
import type { Broker } from "../broker/Broker.ts"
import type { Frame } from "../network/Network.ts"
import type { Gate } from "../time/Time.ts"

/** A running process. */
export interface Process {
  /** Delivers a message to its input. */
  readonly write: (message: Transmission) => void
  /** Kills it at once, without any cleanup. */
  readonly kill: () => void
  /**
   * Shuts the process down gracefully, so that it leaves the cluster, and then calls `onExit`. Default: the process is
   * killed instead.
   */
  readonly stop?: (onExit: () => void) => void
  /** Freezes it until `resume`. Not needed if all of its activity passes through the gate. */
  readonly pause?: () => void
  readonly resume?: () => void
}

/** Starts a process for a node. */
export type Start = (
  node: NodeId,
  options: {
    /** Whether it keeps the durable state of the node's previous process. */
    readonly remembers: boolean
    /**
     * Only if `remembers` is false: the time of the backup that its disk is restored from, in ms since the start.
     * Default: an empty disk.
     */
    readonly backupMs?: number | undefined
    /** Called with each message that the process sends. */
    readonly send: (frame: Frame) => void
    /** Timers and other internal events must pass through this gate, so that a pause can defer them. */
    readonly gate: Gate
    /** The broker that connects it to its peers. Default: none, and it writes to them directly, as under Maelstrom. */
    readonly broker?: Broker | undefined
  }
) => Process
