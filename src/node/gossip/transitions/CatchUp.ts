/**
 * Catch-up: after every connect, a node pulls from one peer that is current, or else from all peers that are up.
 *
 * The first catch-up in a node's life includes its **initial sync**. That ends when the node has all of a peer whose
 * own has ended, or has pulled from every node of which it has heard that it has data: from none, if the cluster is
 * new. Only an operator can know whether a lost source will return, so no timeout ends the wait for it. But a source
 * without a disk that says goodbye is not lost: its data cannot come back.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../protocol/Message.ts"
import type { Env } from "../../runtime/parts/Component.ts"
import type { Note } from "../../runtime/parts/Output.ts"
import * as InitialSync from "../../runtime/persistence/InitialSync.ts"
import { hasReadyPeer, type Link } from "../../runtime/transport/Link.ts"
import { shortList } from "../../text/Words.ts"
import type { Page } from "../Messages.ts"
import { type CatchUp, type Pull, type State, type Step, update } from "../State.ts"
import * as Legacy from "./Legacy.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "./Schedule.ts"

const start: CatchUp = {
  pulled: [],
  restarts: new Map(),
  failed: [],
  backoffExponent: 0,
  hasLostSources: false,
  notBeforeMs: 0
}

/** The least time from one fruitless attempt to the next. */
export const retryMs = 2000

/** Replaces fields of the catch-up, if one is under way. */
export const change = (state: State, changes: Partial<CatchUp>): State =>
  state.catchUp === undefined ? state : update(state, { catchUp: { ...state.catchUp, ...changes } })

/** Begins a catch-up, or the one under way anew. */
export const restart = (state: State, changes?: Partial<CatchUp>): State =>
  update(state, {
    catchUp: { ...start, ...state.catchUp, pulled: [], restarts: new Map(), notBeforeMs: 0, ...changes }
  })

/** The connection has broken or is new. `isFirst` says whether the process has just started. */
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

/** The set and the map warn of the same event. The log is rate-limited by topic, so it shows only the first. */
const warn = (topic: string, text: string): Note => ({ _tag: "Note", level: "Warn", topic, text })

/** A source that departs may have handed its data to a peer, so what was pulled from those no longer suffices. */
const noteDepartures = (state: State, previous: Link | undefined): Step => {
  const departed = Arr.difference(state.link?.departedSources ?? [], previous?.departedSources ?? [])
  if (state.initialSync.isDone || departed.length === 0) return [state, []]
  const text = `${shortList(departed)} left without a disk during the initial sync of this node`
  const next = updateSources(restart(state), [...(state.link?.sources ?? [])], [])
  return [next, [warn("departed source", `${text}: keys and values that no other node has may be missing`)]]
}

/** With repair turned off, a node pulls only to look for room, and for its initial sync. */
const mayPullFrom = (state: State, peer: NodeId): boolean =>
  Schedule.repairs(state) || state.isFull || (!state.initialSync.isDone && Legacy.isModern(state, peer))

/**
 * Takes note of the nodes that have newly been heard to have data. If this node has pulled from one before, it does so
 * again, but would not wait for it: in a new cluster, that peer has merely been the first to end its discovery.
 */
const noteSources = (state: State, previous: Link | undefined, env: Env): State => {
  const { catchUp: { pulled } = start, initialSync, link } = state
  if (initialSync.isDone) return state
  const heard = [...(link?.sources ?? [])].filter((node) => previous?.sources?.has(node) !== true)
  const useless = [...(link?.peers?.keys() ?? env.nodes)].filter(
    (peer) => !env.nodes.includes(peer) || !mayPullFrom(state, peer)
  )
  return change(updateSources(state, Arr.difference(heard, pulled), useless), { pulled: Arr.difference(pulled, heard) })
}

/** The members have changed. `previous` is the link before. */
export const onMembers = (state: State, previous: Link | undefined, env: Env): Step => {
  if (state.catchUp === undefined) return [state, []]
  const restarts = new Map(state.catchUp.restarts)
  for (const [peer, { process }] of state.link?.peers ?? []) {
    if ((previous?.peers?.get(peer)?.process ?? process) !== process) restarts.set(peer, (restarts.get(peer) ?? 0) + 1)
  }
  const [next, warnings] = noteDepartures(change(state, { restarts }), previous)
  return [noteSources(next, previous, env), warnings]
}

/** A peer in a crash loop is never silent for long, and may yet never answer. */
const isDown = (state: State, peer: NodeId): boolean =>
  Outbound.isSilent(state, peer) || (state.catchUp?.restarts.get(peer) ?? 0) > 1

const peersLeft = (state: State, env: Env): ReadonlyArray<NodeId> => {
  const { pulled } = state.catchUp ?? start
  return Outbound.peersOf(env).filter(
    (peer) => !pulled.includes(peer) && !isDown(state, peer) && mayPullFrom(state, peer)
  )
}

/** The peer to pull from next: not one that has failed, and a current one, as far as there is a choice. */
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

/** No peer is left to pull from, so the node has all that it can get. If it knows of a source, it looks again. */
export const conclude = (state: State, env: Env): Step => {
  const notBeforeMs = env.now + retryMs
  if (state.link?.isDiscovered === false) return [change(state, { notBeforeMs }), []]
  // What it had no room for has gone with the peers that had it.
  const withRoom = update(state, { isFull: false })
  const { catchUp, initialSync, link } = state
  // Where the transport names no sources, any lost peer may have been one.
  const hasLostPeers = !initialSync.isDone && link?.sources === undefined && link?.isIsolated === true
  if (initialSync.sources.length === 0 && !hasLostPeers)
    return [update(withRoom, { catchUp: undefined, initialSync: InitialSync.done }), []]
  const warning = warn("lost source", `this node ${describeLoss(initialSync.sources)}`)
  return [restart(withRoom, { hasLostSources: true, notBeforeMs }), catchUp?.hasLostSources === true ? [] : [warning]]
}

/**
 * What a page says of its sender's initial sync. A source that is lost is not passed on: an operator goes on without it
 * by starting a node that has never heard of it. A full node may have stopped pulling, and would not notice the loss.
 */
export const pageFields = (state: State, { nodes }: Env): Pick<Page, "initial_sync_done" | "source"> => {
  const { catchUp, initialSync, isFull } = state
  const expected = isFull || catchUp?.hasLostSources === true ? [] : initialSync.sources
  const [source] = Outbound.prefer(expected, (node) => !nodes.includes(node))
  return { initial_sync_done: initialSync.isDone, ...(source !== undefined && { source }) }
}

/** Whether the initial sync of a page's sender is done. That of a peer before 0.7.0 is if it is ready. */
export const isSenderSynced = ({ link }: State, page: Page, peer: NodeId): boolean =>
  page.current || (page.initial_sync_done ?? link?.peers?.get(peer)?.current === true)

/** A peer has sent a page in time. */
export const onPage = (before: State, page: Page, peer: NodeId, { self }: Env): State => {
  const { failed, pulled } = before.catchUp ?? start
  // Repair with a peer from which it has pulled already says nothing of those that are left.
  const state = change(before, { failed: pulled.includes(peer) ? failed : [], backoffExponent: 0 })
  if (isSenderSynced(state, page, peer)) return change(updateSources(state, [peer], []), { hasLostSources: false })
  return updateSources(state, Arr.difference(Arr.fromNullishOr(page.source), [self, ...pulled]), [])
}

/**
 * A pull has timed out. A transport that names no sources may list a member that never starts. So there, the initial
 * sync ends if no data is known of, and all peers that are left had timed out before. The catch-up goes on.
 */
export const onTimeout = (state: State, peer: NodeId, env: Env): State => {
  const { catchUp: { backoffExponent, failed } = start, initialSync, link } = state
  const expectsNoData = link?.isDiscovered === true && link.sources === undefined && initialSync.sources.length === 0
  const isAbsent = (other: NodeId): boolean => failed.includes(other) && link?.peers?.get(other)?.current !== true
  const isDone = expectsNoData && link.isIsolated !== true && peersLeft(state, env).every(isAbsent)
  const next = isDone ? update(state, { initialSync: InitialSync.done }) : state
  return change(next, { failed: [...Arr.difference(failed, [peer]), peer], backoffExponent: backoffExponent + 1 })
}

/** A pull is complete. */
export const onPulled = (before: State, { peer, transfer }: Pull): State => {
  const state = transfer.isPeerSynced
    ? update(before, { initialSync: InitialSync.done })
    : updateSources(before, [], [peer])
  if (transfer.isPeerCurrent) return update(state, { catchUp: undefined })
  return change(state, { pulled: Arr.union(state.catchUp?.pulled ?? [], [peer]) })
}

/** What the node is doing, for operators. */
export const describe = ({ catchUp, initialSync: { sources }, link, pulls }: State): string => {
  if (catchUp?.hasLostSources === true && sources.length > 0 && hasReadyPeer(link) !== true)
    return describeLoss(sources)
  if (pulls.active !== undefined) return `catching up with ${pulls.active.peer}`
  const awaited = link?.awaited ?? []
  return awaited.length > 0 ? `waiting for ${shortList(awaited)} to start` : "looking for peers"
}
