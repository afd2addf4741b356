/**
 * Tracks the sources of a node's initial sync: the nodes that have said that they have data. Even a late message shows
 * that the cluster is not new, so messages count here without the challenge of Handshake.ts.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Gone, Message } from "./Messages.ts"
import type { Source, State } from "./State.ts"

const set = (state: State, node: NodeId, source: Source | undefined): State => {
  const sources = new Map(state.sources)
  if (source === undefined) sources.delete(node)
  else sources.set(node, source)
  return { ...state, sources, epoch: state.epoch + 1 }
}

/**
 * Records a source. If this process is already recorded, nothing changes, so a heartbeat that arrives after the
 * process's leave message does not make it a source again.
 */
const add = (state: State, node: NodeId, process: string): State =>
  state.sources.has(node) && state.sources.get(node)?.process === process
    ? state
    : set(state, node, { process, hasLeftWithoutDisk: false })

const onLeave = (state: State, node: NodeId, { durable, has_data, initial_sync_done, process }: Gone): State => {
  if (!has_data) return state
  // The sender has a disk, so its data can come back. It may have got its first write after its last heartbeat, so the
  // leave message itself can make it a source. But a sender that has not finished its own initial sync is no source,
  // just as for heartbeats in `onMessage`.
  if (durable) return initial_sync_done ? add(state, node, process) : state
  // The sender had no disk. But if the recorded source is another process of the same name, that process may have a
  // disk, so this node must keep waiting for it.
  const known = state.sources.get(node)
  if (known?.hasLeftWithoutDisk === false && known.process !== process) return state
  return set(state, node, { process, hasLeftWithoutDisk: true })
}

/**
 * Updates the sources from what a message says about its sender's data. A sender whose heartbeat does not say yet
 * whether it has data counts as a source.
 */
export const onMessage = (state: State, from: NodeId, given: Message): State => {
  // While a node replays its journal, it does not know yet whether its initial sync is done. It records leave messages
  // then too, in case it is not.
  if (given.type === "gone" && state.own.initial_sync_done !== true) return onLeave(state, from, given)
  if (state.own.initial_sync_done !== false) return state
  const message = given.type === "who" ? given.from : given
  if (message?.type !== "here" && message?.type !== "starting") return state
  // A peer that is in its own initial sync is no source. When that peer finishes, it is added as a new source, which
  // makes this node pull from it again.
  if (message.type === "here" && message.initial_sync_done === false)
    return state.sources.get(from)?.hasLeftWithoutDisk === false ? set(state, from, undefined) : state
  // `has_data: false` removes no source, because the message may have been sent before the sender's first write, or
  // before it replayed its journal.
  return message.has_data === false ? state : add(state, from, message.process)
}
