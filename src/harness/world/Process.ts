/**
 * A process of a node, whatever it is made of: layers in this process, or an executable.
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { Transmission } from "../history/History.ts"
import type { Frame } from "./Network.ts"
import type { Gate } from "./Time.ts"

/** A process that runs. */
export interface Process {
  /** Hands it a message that somebody has sent to it. */
  readonly write: (message: Transmission) => void
  /** Ends it at once. It finishes nothing. */
  readonly kill: () => void
  /** Stops it until it is resumed. Left out where the gate does all that there is to do. */
  readonly pause?: () => void
  readonly resume?: () => void
}

/** Starts a process of a node. */
export type Start = (
  node: NodeId,
  life: {
    /** Whether it knows what the process before it has kept. */
    readonly remembers: boolean
    /** Takes what the process sends. */
    readonly send: (frame: Frame) => void
    /** What happens inside the process passes through this, so that it can be paused. */
    readonly gate: Gate
  }
) => Process
