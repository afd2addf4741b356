/**
 * The sources of a node's initial sync: the nodes that it has heard to have data. Even a late message shows that the
 * cluster is not new, so no handshake is needed here.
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

/** A late message does not undo the goodbye of its own process. */
const add = (state: State, node: NodeId, process: string | undefined): State =>
  state.sources.has(node) && state.sources.get(node)?.process === process
    ? state
    : set(state, node, { process, hasLeftWithoutDisk: false })

const onGoodbye = (state: State, node: NodeId, { durable, has_data, initial_sync_done, process }: Gone): State => {
  if (has_data !== true) return state
  // Its first write may have come after its last heartbeat. As there, a fellow joiner does not count.
  if (durable !== false) return initial_sync_done === true ? add(state, node, process) : state
  // Another process of that name may have a disk.
  const known = state.sources.get(node)
  if (known?.hasLeftWithoutDisk === false && known.process !== process) return state
  return set(state, node, { process, hasLeftWithoutDisk: true })
}

/** Takes note of what a message says of its sender's data. A node that is too old to say may have some. */
export const onMessage = (state: State, from: NodeId, given: Message): State => {
  // During its replay, a node does not know yet whether its initial sync is done.
  if (given.type === "gone" && state.own.initial_sync_done !== true) return onGoodbye(state, from, given)
  if (state.own.initial_sync_done !== false) return state
  const message = given.type === "who" ? given.from : given
  if (message?.type !== "here" && message?.type !== "starting") return state
  // A fellow joiner is heard as a new source when its own initial sync ends, and is pulled from again.
  if (message.type === "here" && message.initial_sync_done === false)
    return state.sources.get(from)?.hasLeftWithoutDisk === false ? set(state, from, undefined) : state
  // `has_data: false` removes no source: it may be older than the first write, or than the replay.
  return message.has_data === false ? state : add(state, from, message.process)
}
