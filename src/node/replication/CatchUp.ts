/**
 * Catch-up: after every connect, a node pulls everything from one peer that is up to date. If there is no such peer, it
 * pulls from every peer that is up.
 *
 * A node's first catch-up includes its **initial sync**, in which it first copies the cluster's data. During the
 * initial sync, the node keeps a list of **sources**: the nodes that it knows to have data. The initial sync ends in
 * one of two ways ({@link onTimeout} has a third, for transports that do not report sources):
 * - The node has pulled everything from a peer that has finished its own initial sync.
 * - No peer is left to pull from, and no source is left on the list. In a new cluster, the list is empty from the
 *   start.
 *
 * If a source dies, only an operator can know whether it will return, so the node waits for it without a timeout. The
 * exception is a source without a disk that sends a leave message (a goodbye). Its data cannot come back, so the node
 * takes it off the list.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../protocol/Message.ts"
import type { Env } from "../runtime/parts/Component.ts"
import type { Note } from "../runtime/contract/Output.ts"
import * as InitialSync from "../runtime/persistence/InitialSync.ts"
import type { Link } from "../runtime/cluster/Link.ts"
import { shortList } from "../text/Words.ts"
import type { Page } from "./Messages.ts"
import { type CatchUp, type State, type Step, update, updateGossip } from "./State.ts"
import { peersOf } from "../gossip/primitives/Outbound.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "../gossip/primitives/Schedule.ts"

const start: CatchUp = {
  pulled: [],
  restarts: new Map(),
  failed: [],
  backoffExponent: 0,
  hasLostSources: false,
  notBeforeMs: 0
}

/** The least time between an attempt that did not finish the catch-up and the next attempt. */
export const retryMs = 2000

/** Replaces fields of the catch-up, if one is under way. */
export const change = (state: State, changes: Partial<CatchUp>): State =>
  state.catchUp === undefined ? state : update(state, { catchUp: { ...state.catchUp, ...changes } })

/** Begins a catch-up. If one is under way, it starts over, and pulls from every peer again. */
export const restart = (state: State, changes?: Partial<CatchUp>): State =>
  update(state, {
    catchUp: { ...start, ...state.catchUp, pulled: [], restarts: new Map(), notBeforeMs: 0, ...changes }
  })

/**
 * Begins a new catch-up, because the connection has broken or is new. `isFirst` says whether the process has just
 * started. In that case the progress of the initial sync is taken from the journal.
 */
export const onSessionChange = (
  state: State,
  isFirst: boolean,
  { initialSync = InitialSync.begun, link }: Env
): State => {
  const stored = link?.sources === undefined ? { ...initialSync, sources: [] } : initialSync
  return update(state, { catchUp: start, ...(isFirst && { initialSync: stored }) })
}

const updateSources = (state: State, added: ReadonlyArray<NodeId>, removed: ReadonlyArray<NodeId>): State => {
  const { isDone, sources } = state.initialSync
  if (isDone) return state
  const gone = [...removed, ...(state.link?.departedSources ?? [])]
  return update(state, { initialSync: { isDone, sources: Arr.difference(Arr.union(sources, added), gone) } })
}

/** The set and the map both warn of the same event. The log is rate-limited by topic, so it shows only one warning. */
const warn = (topic: string, text: string): Note => ({ _tag: "Note", level: "Warn", topic, text })

/**
 * Handles sources without a disk that have sent a leave message. Such a source may have handed its data to a peer from
 * which this node has already pulled, so the catch-up starts over.
 */
const noteDepartures = (state: State, previous: Link | undefined): Step => {
  const departed = Arr.difference(state.link?.departedSources ?? [], previous?.departedSources ?? [])
  if (state.initialSync.isDone || departed.length === 0) return [state, []]
  const text = `${shortList(departed)} left without a disk during the initial sync of this node`
  const next = updateSources(restart(state), [...(state.link?.sources ?? [])], [])
  return [next, [warn("departed source", `${text}: keys and values that no other node has may be missing`)]]
}

/**
 * Whether the node may pull. With repair turned off, it pulls only for its initial sync, or to try again
 * after it has dropped items for lack of memory.
 */
const mayPull = (state: State): boolean =>
  Schedule.repairs(state.gossip) || state.gossip.isFull || !state.initialSync.isDone

/**
 * Adds the sources that the transport has newly reported, and removes the peers that do not run this component.
 *
 * If this node has already pulled from a newly reported source, it pulls from that peer again, but does not add it to
 * the sources. So the node does not wait for that peer if it dies: in a new cluster, the peer is reported only because
 * it was the first to finish discovery.
 */
const noteSources = (state: State, previous: Link | undefined, env: Env): State => {
  const { catchUp: { pulled } = start, initialSync, link } = state
  if (initialSync.isDone) return state
  const heard = [...(link?.sources ?? [])].filter((node) => previous?.sources?.has(node) !== true)
  const useless = Arr.difference(link?.peers?.keys() ?? [], env.nodes)
  return change(updateSources(state, Arr.difference(heard, pulled), useless), { pulled: Arr.difference(pulled, heard) })
}

/** Handles a change of the members. `previous` is the link before the change. */
export const onMembers = (state: State, previous: Link | undefined, env: Env): Step => {
  if (state.catchUp === undefined) return [state, []]
  const restarts = new Map(state.catchUp.restarts)
  for (const [peer, { process }] of state.link?.peers ?? []) {
    if ((previous?.peers?.get(peer)?.process ?? process) !== process) restarts.set(peer, (restarts.get(peer) ?? 0) + 1)
  }
  const [next, warnings] = noteDepartures(change(state, { restarts }), previous)
  return [noteSources(next, previous, env), warnings]
}

/**
 * Whether the catch-up skips a peer, because the peer is unresponsive or has restarted twice. A peer in a crash loop is
 * never unresponsive for long, and yet may never answer a pull.
 */
const isDown = (state: State, peer: NodeId): boolean =>
  Outbound.isSilent(state, peer) || (state.catchUp?.restarts.get(peer) ?? 0) > 1

const peersLeft = (state: State, env: Env): ReadonlyArray<NodeId> => {
  const { pulled } = state.catchUp ?? start
  return mayPull(state) ? peersOf(env).filter((peer) => !pulled.includes(peer) && !isDown(state, peer)) : []
}

/**
 * The peer to pull from next. If there is a choice, it avoids peers whose pulls have timed out, and then prefers peers
 * that are up to date.
 */
export const choosePeer = (state: State, env: Env): NodeId | undefined => {
  const { failed } = state.catchUp ?? start
  const notLast = Outbound.prefer(peersLeft(state, env), (peer) => peer !== failed.at(-1))
  const others = Outbound.prefer(notLast, (peer) => !failed.includes(peer))
  const best = Outbound.prefer(others, (peer) => state.link?.currentPeers?.has(peer) === true)
  return Outbound.choosePeer(state, best, env)
}

const describeLoss = (sources: ReadonlyArray<NodeId>): string => {
  const advice = "start that again, or go on with the data that is left: run a new node until this one is current"
  return `lost ${sources.length > 0 ? shortList(sources) : "its last peer"} before it had all data: ${advice}`
}

/**
 * Called when no peer is left to pull from. Once discovery is complete, this ends the catch-up, because the node has
 * all that it can get. But if the initial sync still waits for a source, the node warns and tries again later.
 */
export const conclude = (state: State, env: Env): Step => {
  const notBeforeMs = env.now + retryMs
  if (state.link?.isDiscovered === false) return [change(state, { notBeforeMs }), []]
  // The items that this node dropped at its memory limit are gone with the peers that had them, so `isFull` ends.
  const withRoom = updateGossip(state, { isFull: false })
  const { catchUp, initialSync, link } = state
  // If the transport does not report sources, any peer that was declared dead may have been a source.
  const hasLostPeers = !initialSync.isDone && link?.sources === undefined && link?.isIsolated === true
  if (initialSync.sources.length === 0 && !hasLostPeers)
    return [update(withRoom, { catchUp: undefined, initialSync: InitialSync.done }), []]
  const warning = warn("lost source", `this node ${describeLoss(initialSync.sources)}`)
  return [restart(withRoom, { hasLostSources: true, notBeforeMs }), catchUp?.hasLostSources === true ? [] : [warning]]
}

/**
 * The fields in which a page (pull response) describes this node's initial sync. They name one source, so that the
 * pulling node waits for that source too. No source is named in two cases:
 * - This node has lost contact with its sources. An operator can then end the wait by starting an extra node, which
 *   must never hear of them.
 * - This node is out of memory. It may have stopped pulling, and would then not notice the loss of a source.
 */
export const pageFields = (state: State, { nodes }: Env): Pick<Page, "initial_sync_done" | "source"> => {
  const { catchUp, gossip, initialSync } = state
  const expected = gossip.isFull || catchUp?.hasLostSources === true ? [] : initialSync.sources
  const [source] = Outbound.prefer(expected, (node) => !nodes.includes(node))
  return { initial_sync_done: initialSync.isDone, ...(source !== undefined && { source }) }
}

/** Whether the sender of a page has finished its initial sync. */
export const isSenderSynced = (page: Page): boolean => page.current || page.initial_sync_done === true

/** Records that a peer has answered a pull request in time, and what its page says about sources. */
export const onPage = (before: State, page: Page, peer: NodeId, { self }: Env): State => {
  const { failed, pulled } = before.catchUp ?? start
  // A page from a peer in `pulled` belongs to an ordinary repair. It is no progress with the remaining peers, so
  // `failed` is kept.
  const state = change(before, { failed: pulled.includes(peer) ? failed : [], backoffExponent: 0 })
  if (isSenderSynced(page)) return change(updateSources(state, [peer], []), { hasLostSources: false })
  return updateSources(state, Arr.difference(Arr.fromNullishOr(page.source), [self, ...pulled]), [])
}

/**
 * Records that a pull has timed out.
 *
 * A transport that does not report sources may list a member that never starts, and the initial sync must not wait for
 * that member for ever. So with such a transport, the initial sync ends if the node knows of no source, and every
 * remaining peer has timed out before and does not say that it is ready. The catch-up itself goes on.
 */
export const onTimeout = (state: State, peer: NodeId, env: Env): State => {
  const { catchUp: { backoffExponent, failed } = start, initialSync, link } = state
  const expectsNoData = link?.isDiscovered === true && link.sources === undefined && initialSync.sources.length === 0
  const isAbsent = (other: NodeId): boolean => failed.includes(other) && link?.peers?.get(other)?.current !== true
  const isDone = expectsNoData && link.isIsolated !== true && peersLeft(state, env).every(isAbsent)
  const next = isDone ? update(state, { initialSync: InitialSync.done }) : state
  return change(next, { failed: [...Arr.difference(failed, [peer]), peer], backoffExponent: backoffExponent + 1 })
}

/**
 * Records a complete pull. It ends the initial sync if the peer had finished its own initial sync, and it ends the
 * catch-up if the peer was up to date.
 */
export const onPulled = (before: State, peer: NodeId): State => {
  const { isPeerCurrent, isPeerSynced } = before.pulls.latest
  const state = isPeerSynced ? update(before, { initialSync: InitialSync.done }) : updateSources(before, [], [peer])
  if (isPeerCurrent) return update(state, { catchUp: undefined })
  return change(state, { pulled: Arr.union(state.catchUp?.pulled ?? [], [peer]) })
}

/** Whether the initial sync waits for a source that has stopped. {@link conclude} has warned of that. */
export const awaitsLostSource = ({ catchUp, initialSync, link }: State): boolean =>
  catchUp?.hasLostSources === true && initialSync.sources.length > 0 && link?.hasReadyPeer !== true

/** What the node is doing, for operators. */
export const describe = (state: State): string => {
  const { gossip, initialSync, link } = state
  if (awaitsLostSource(state)) return describeLoss(initialSync.sources)
  if (gossip.pull !== undefined) return `catching up with ${gossip.pull.peer}`
  const awaited = link?.awaited ?? []
  return awaited.length > 0 ? `waiting for ${shortList(awaited)} to start` : "looking for peers"
}
