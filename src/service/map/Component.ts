/**
 * The replicated map as a component: one pure step on one state.
 *
 * Its deltas travel like the values of the set, in messages of the type `gossip_map`. Gossip and replication provide
 * forwarding or publishing, gossip rounds, repair and acknowledgements. The map defines only what its deltas mean.
 */
import * as Admission from "../../node/gossip/Admission.ts"
import type { Configure } from "../../node/gossip/Messages.ts"
import { mapName } from "../../node/api/Replicas.ts"
import type { Selection } from "../../node/gossip/Peers.ts"
import type { SettingsShape } from "../../node/gossip/Settings.ts"
import { violations, withTopology } from "../../node/gossip/State.ts"
import { configureRefusal } from "../../node/gossip/transitions/Protocol.ts"
import * as Replication from "../../node/replication/State.ts"
import * as Protocol from "../../node/replication/Protocol.ts"
import { withParticipants } from "../../node/runtime/parts/Participants.ts"
import type * as Component from "../../node/runtime/parts/Component.ts"
import type { Health } from "../../node/runtime/cluster/Link.ts"
import * as OfPeers from "./announcements/OfPeers.ts"
import * as Own from "./announcements/Own.ts"
import { emptyTable, batchSize, type Table } from "./data/Table.ts"
import { type PutAll, reply, Request, Sent } from "./Messages.ts"
import { readinessOf } from "./Readiness.ts"
import * as Reads from "./Reads.ts"
import * as Records from "./Records.ts"
import { andThen, initial, lift, type State, type Step, tableOf, timeOf, update, withTable } from "./State.ts"
import * as Upkeep from "./Upkeep.ts"
import * as Writer from "./Writer.ts"
import * as Writes from "./Writes.ts"

type Env = Component.Env

/** Caps the deltas per message, because a delta takes several times as long to merge as a value of the set. */
const bound = (settings: SettingsShape): SettingsShape => ({
  ...settings,
  message_values: Math.min(settings.message_values, batchSize)
})

/** Handles `configure`. If the node also runs the set, the client gets the set's reply, and this reply is dropped. */
const onConfigure = (state: State, message: typeof Configure.Type, env: Env): Step => {
  if (!state.replication.options.isConfigurable)
    return [state, [reply({ type: "error", ...configureRefusal, kind: "invalid" })]]
  const configured = Protocol.reconfigure(state.replication, message, env)
  const replication = Replication.updateGossip(configured, { settings: bound(configured.gossip.settings) })
  return [update(state, { replication }), [reply({ type: "configure_ok" })]]
}

const onRequest = (state: State, request: Request, received: Component.Received<unknown>, env: Env): Step =>
  Request.match(request, {
    map_put: (put) => Writes.onPut(state, put, env),
    map_remove: (remove) => Writes.onRemove(state, remove, env),
    map_remove_prefix: (remove) => Writes.onRemovePrefix(state, remove, env),
    map_announce: (announce) => Own.onAnnounce(state, announce, env),
    map_withdraw: (withdraw) => Own.onWithdraw(state, withdraw, env),
    map_get: (get) => Reads.onGet(state, get),
    map_list: (list) => Reads.onList(state, list),
    map_watch: (watch) => Reads.onWatch(state, watch, received, env),
    configure: (configure) => onConfigure(state, configure, env),
    topology: ({ topology }): Step => {
      const replication = Replication.withGossip(
        state.replication,
        withTopology(state.replication.gossip, topology, env)
      )
      return [update(state, { replication }), [reply({ type: "topology_ok" })]]
    },
    gossip_announced: (announced) => OfPeers.onAnnounced(state, announced, received.from, env),
    gossip_announced_ask: () => Own.onAsk(state, received.from),
    gossip_map: ({ message }) => {
      const merged = lift(state, Protocol.onMessage(state.replication, message, received.from, env))
      // Apply a pull's removals right after its last page, so that a small repair need not wait for a tick.
      return message.type === "gossip_page"
        ? andThen(merged, (next) => [Upkeep.applyPendingRemovals(next), []])
        : merged
    }
  })

const onTick = (state: State, env: Env): Step =>
  [Upkeep.onTick, Own.onTick, OfPeers.onTick].reduce<Step>(
    (step, tick) => andThen(step, (next) => tick(next, env)),
    lift(state, Protocol.onTick(state.replication, env))
  )

/** What a process does last, whether it is shut down or its input ends. A key that has just expired is no loss. */
const leave = (state: State, env: Env): Step => Own.withdrawAll(Upkeep.checkpoint(Upkeep.hideExpired(state)), env)

const handle = (state: State, input: Component.Input<Request | PutAll>, env: Env): Step => {
  switch (input._tag) {
    case "Received":
      return input.message.type === "map_put_all"
        ? Writes.onPutAll(state, input.message, env)
        : onRequest(state, input.message, input, env)
    case "Tick":
      return onTick(state, env)
    case "Ended":
      return andThen(
        andThen(leave(state, env), (next) => lift(next, Protocol.onEnd(next.replication, env))),
        (next) => Reads.answerDue(next, Infinity)
      )
  }
}

/** Runs at the first step of a process: picks its id, and resumes the uptime that the previous process has stored. */
const start = (state: State, env: Env): State =>
  Own.markSent({
    ...state,
    process: { id: Writer.drawId(env), originMs: Math.floor(env.now) - tableOf(state).uptimeMs }
  })

/** Brings the clocks up to date. */
const advanceClocks = (before: State, env: Env): State => {
  const state = Writer.checkForGap(before.process === undefined ? start(before, env) : before, env)
  const store = tableOf(state).at(Math.floor(env.now) - timeOf(state, 0))
  const replication = Protocol.advanceClock(state.replication, env)
  return withTable(replication === state.replication ? state : update(state, { replication }), store)
}

/**
 * Runs a transition with a membership list of only the nodes that have a map. Then it sends the gossip and the replies
 * to long polls that are due.
 */
const runStep = (before: State, cluster: Env, transition: (state: State, env: Env) => Step, isTick = false): Step =>
  withParticipants(mapName, cluster, (env) => {
    const flushed = andThen(transition(advanceClocks(before, env), env), (state) => {
      const step = lift(state, Protocol.flush(state.replication, env))
      const note = Admission.noteIfMemoryFreed(before.replication.gossip, state.replication.gossip)
      return note === undefined ? step : [step[0], [...step[1], note]]
    })
    return env.more === true ? flushed : andThen(flushed, (state) => Reads.answerDue(state, env.now, isTick))
  })

/** When the map wants its next tick, in ms of `Env.now`. */
const due = (state: State, awakeMs: number): number | undefined => {
  // Tick at once, because the TTL timers that were restored from the journal only resume with the first step.
  if (state.process === undefined) return awakeMs
  const dueMs = Math.min(
    Protocol.dueMs(state.replication, awakeMs),
    Upkeep.dueMs(state),
    Own.dueMs(state),
    OfPeers.dueMs(state),
    Writer.dueMs(state),
    Reads.dueMs(state)
  )
  return dueMs === Infinity ? undefined : Math.ceil(dueMs)
}

const members = (before: State, cluster: Env): Step =>
  runStep(before, cluster, (state, env) =>
    andThen(OfPeers.onMembers(Own.onMembers(state, env), state.replication.link, env), (next) =>
      lift(next, Protocol.onMembers(next.replication, env))
    )
  )

const drain = (before: State, cluster: Env, isDurable: boolean): Step =>
  runStep(before, cluster, (state, env) =>
    andThen(leave(state, env), (next) => lift(next, Protocol.onDrain(next.replication, env, isDurable)))
  )

const health = (state: State): Health =>
  Protocol.health(state.replication, readinessOf(state), state.announcements.revisions)

/** The map with these settings of the protocol, among the peers that this selection chooses. */
export const component = (
  settings: SettingsShape,
  selection: Selection,
  options: Replication.Options = Replication.defaultOptions
): Component.Component<State, Request, Sent, never, PutAll> => {
  const holding = (table: Table, from = bound(settings)): State =>
    initial(Replication.initial(table, from, selection, options))
  return {
    name: mapName,
    requests: Request,
    shares: ["configure"],
    // A program that replaces `configure`, for example to check who sends it, must not be bypassed.
    isOverridable: true,
    observes: ["topology"],
    sends: Sent,
    initial: holding(emptyTable),
    step: (state, input, cluster) =>
      runStep(state, cluster, (next, env) => handle(next, input, env), input._tag === "Tick"),
    due,
    members,
    drain,
    health,
    recover: (state) => holding(tableOf(OfPeers.forgetAll(state)), state.replication.gossip.settings),
    persistence: Records.persistence(() => holding(emptyTable)),
    violations: (before, after) => violations(before.replication.gossip, after.replication.gossip)
  }
}
