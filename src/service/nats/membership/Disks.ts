/**
 * Tracks whether some other node of the cluster has a disk, even if that node is not running now. A node in memory must
 * then not drop its writes in silence (see `Link.clusterMayHaveDisk`). Even a late message shows that a disk exists, so
 * messages count here without the challenge of Handshake.ts.
 */
import * as HashSet from "effect/HashSet"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Message } from "./Messages.ts"
import type { State } from "./State.ts"

const showsDisk = (message: Message | undefined): boolean => {
  switch (message?.type) {
    case "here":
      return message.durable === true || message.disk_seen === true
    case "who":
      return showsDisk(message.from)
    case "starting":
      return message.has_data
    case "gone":
      return message.durable
    default:
      return false
  }
}

/** Records what a peer's message says about disks. */
export const onMessage = (before: State, from: NodeId, message: Message): State => {
  const state =
    message.type === "gone" ? { ...before, lostPossibleDisks: HashSet.remove(before.lostPossibleDisks, from) } : before
  return !state.hasSeenDisk && showsDisk(message) ? { ...state, hasSeenDisk: true } : state
}

/** See `Link.clusterMayHaveDisk`. */
export const mayExist = ({ hasSeenDisk, lostPossibleDisks }: State): boolean =>
  hasSeenDisk || !HashSet.isEmpty(lostPossibleDisks)
