/**
 * Why messages that are sent at one moment arrive one after another: a single machine runs all nodes.
 *
 * Under Maelstrom, nodes share the cores of one machine. When a meeting begins, 17 of them want to write to its host. They get
 * their turns one after the other. So the first message arrives in time, and the last one 15 ms late. What a node writes in one
 * turn stays together: the 24 lists of a host leave within 2 ms.
 *
 * With 25 nodes on two cores, messages are as late as was measured if a turn takes 0.9 ms in the mean, exponentially distributed.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"

/** The machine that runs the nodes. These are settings of a scenario. */
export interface Machine {
  /** How long the turn of a node takes in which it writes to others, in ms in the mean. Left out: no time at all. */
  readonly scatter?: number
}

/** When a message that this server sends now is on its way, in ms since the start. */
export type Scatter = (src: NodeId, now: number) => number

/** Every message is on its way at once. */
export const none: Scatter = (_src, now) => now

/**
 * A node waits for no more than so many others. No message was later in the measurements. Whoever runs more nodes, or asks more
 * of them, needs a faster machine.
 */
export const most = 45

/** The scatter of this machine. `random` is its own source of chance. */
export const make = ({ scatter = 0 }: Machine, random: Random.Random): Scatter => {
  if (scatter === 0) return none
  let turn = { src: "", at: 0, end: 0 }
  return (src, now) => {
    if (src !== turn.src || now !== turn.at) {
      const taken = -scatter * Math.log(1 - random.nextDoubleUnsafe())
      turn = { src, at: now, end: Math.min(Math.max(turn.end, now) + taken, now + most * scatter) }
    }
    return turn.end
  }
}
