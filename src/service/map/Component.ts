/**
 * The replicated map as a component: one pure step on one state.
 *
 * Its deltas travel by the gossip protocol of the set, in messages of the type `gossip_map`. So it has forwarding or publishing, meetings, repair
 * and acknowledgements from there, and adds what its deltas mean.
 */
import { mapName } from "../../node/api/Replicas.ts"
import type { Selection } from "../../node/gossip/Peers.ts"
import type { SettingsShape } from "../../node/gossip/Settings.ts"
import * as Gossip from "../../node/gossip/State.ts"
import * as Outbound from "../../node/gossip/transitions/Outbound.ts"
import * as Protocol from "../../node/gossip/transitions/Protocol.ts"
import { withParticipants } from "../../node/runtime/Participants.ts"
import type * as Component from "../../node/runtime/Component.ts"
import type { Health } from "../../node/runtime/Link.ts"
import * as Readiness from "../../node/runtime/Readiness.ts"
import * as Announcements from "./Announcements.ts"
import { emptyTable, sliceSize, type Table } from "./data/Table.ts"
import { drawWriter } from "./data/Version.ts"
import { reply, Request, Sent } from "./Messages.ts"
import * as Reads from "./Reads.ts"
import * as Records from "./Records.ts"
import { andThen, initial, lift, type State, type Step, tableOf, withTable } from "./State.ts"
import * as Upkeep from "./Upkeep.ts"
import * as Writes from "./Writes.ts"

type Env = Component.Env

const onRequest = (state: State, received: Component.Received<Request>, env: Env): Step =>
  Request.match(received.message, {
    map_put: (put) => Writes.onPut(state, put, env),
    map_remove: (remove) => Writes.onRemove(state, remove, env),
    map_announce: (announce) => Announcements.onAnnounce(state, announce, env),
    map_withdraw: (withdraw): Step => [
      Announcements.withdraw(state, withdraw, env),
      [reply({ type: "map_withdraw_ok" })]
    ],
    map_get: (get) => Reads.onGet(state, get),
    map_list: (list) => Reads.onList(state, list),
    map_watch: (watch) => Reads.onWatch(state, watch, received, env),
    gossip_announced: (announced) => Announcements.onAnnounced(state, announced, received.from, env),
    gossip_announced_ask: () => Announcements.onAsk(state, received.from),
    gossip_map: ({ message }) => {
      const merged = lift(state, Protocol.onMessage(state.gossip, message, received.from, env))
      // A small repair is complete in the step of its last page.
      return message.type === "gossip_page"
        ? andThen(merged, (next) => [Upkeep.applyPendingRemovals(next), []])
        : merged
    }
  })

const onTick = (state: State, env: Env): Step =>
  andThen(
    // A lone node lifts masks without a peer. A tick may be the first step after a restart, so it sets `isAlone` itself.
    andThen(lift(state, Protocol.onTick(state.gossip, env)), (next) =>
      Upkeep.onTick({ ...next, isAlone: Protocol.isAlone(next.gossip, env) }, env)
    ),
    (next) => Announcements.onTick(next, env)
  )

/** What a process does last, whether it is shut down or its input ends. */
const leave = (state: State, env: Env): Step => Announcements.withdrawAll(Upkeep.checkpoint(state), env)

const handle = (state: State, input: Component.Input<Request>, env: Env): Step => {
  switch (input._tag) {
    case "Received":
      return onRequest(state, input, env)
    case "Tick":
      return onTick(state, env)
    case "Ended":
      return andThen(
        andThen(leave(state, env), (next) => lift(next, Protocol.onEnd(next.gossip, env))),
        (next) => Reads.answerDue(next, Infinity)
      )
  }
}

/** Brings both clocks up to date. The first step of a process goes on from the uptime that the last one has stored. */
const advanceClocks = (before: State, env: Env): State => {
  const table = tableOf(before)
  const process = before.process ?? { id: drawWriter(env.random), originMs: Math.floor(env.now) - table.uptimeMs }
  const gossip = Protocol.advanceClock(before.gossip, env)
  return withTable({ ...before, process, gossip }, table.at(Math.floor(env.now) - process.originMs))
}

/** Takes a transition among the nodes that have a map, and then sends what need not wait any longer. */
const run = (before: State, cluster: Env, transition: (state: State, env: Env) => Step): Step =>
  withParticipants(mapName, cluster, (env) => {
    const flushed = andThen(transition(advanceClocks(before, env), env), (state) =>
      lift(
        { ...state, nodes: env.nodes, isAlone: Protocol.isAlone(state.gossip, env) },
        Protocol.flush(state.gossip, env)
      )
    )
    return env.more === true ? flushed : andThen(flushed, (state) => Reads.answerDue(state, env.now))
  })

/** The step of the map: (state, input, env) → (next state, outputs). */
export const step = (state: State, input: Component.Input<Request>, env: Env): Step =>
  run(state, env, (next, inner) => handle(next, input, inner))

/** When the map wants its next tick, in ms of `Env.now`. */
export const due = (state: State, awakeMs: number): number | undefined => {
  // Countdowns from the journal run from the first step on.
  if (state.process === undefined) return awakeMs
  const dueMs = Math.min(
    Protocol.dueMs(state.gossip, awakeMs),
    Upkeep.dueMs(state),
    Announcements.dueMs(state),
    Reads.dueMs(state)
  )
  return dueMs === Infinity ? undefined : Math.ceil(dueMs)
}

const members = (before: State, cluster: Env): Step =>
  run(before, cluster, (state, env) => {
    const known = new Set(env.link?.connects === state.gossip.link?.connects ? state.nodes : [])
    // Before a node has joined, it gets no answers, and has not been told which peers have no map.
    const peers = env.link?.isConnected === false ? [] : Outbound.peersOf(env)
    const asked: Step = [state, Announcements.askPeers(peers.filter((peer) => !known.has(peer)))]
    return andThen(asked, (next) => lift(next, Protocol.onMembers(next.gossip, env)))
  })

const drain = (before: State, cluster: Env, isDurable: boolean): Step =>
  run(before, cluster, (state, env) =>
    andThen(leave(state, env), (next) => lift(next, Protocol.onDrain(next.gossip, env, isDurable)))
  )

const applyingRemovals = Readiness.catchingUp("applying removals")

const health = (state: State): Health => {
  const own = Protocol.readiness(state.gossip)
  const isRemoving = tableOf(state).hasPendingRemovals && state.gossip.pulls.active === undefined
  return Protocol.health(state.gossip, isRemoving ? Readiness.worse(own, applyingRemovals) : own)
}

/** The map with these settings of the protocol, among the peers that this selection chooses. */
export const component = (
  settings: SettingsShape,
  selection: Selection,
  options: Gossip.Options = Gossip.defaultOptions
): Component.Component<State, Request, Sent> => {
  // A delta of the map takes several times as long to merge as a value of the set.
  const bounded = { ...settings, message_values: Math.min(settings.message_values, sliceSize) }
  const start = (table: Table): State => initial(Gossip.initial(table, bounded, selection, options))
  return {
    name: mapName,
    requests: Request,
    sends: Sent,
    initial: start(emptyTable),
    step,
    due,
    members,
    drain,
    health,
    recover: (state) => start(tableOf(Announcements.forgetAll(state))),
    persistence: Records.persistence(() => start(emptyTable)),
    violations: (before, after) => Gossip.violations(before.gossip, after.gossip)
  }
}
