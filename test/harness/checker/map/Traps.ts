/**
 * Maps with one rule changed: simpler designs that look right and are not. Each wraps the real component.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Packed from "../../../../src/node/gossip/data/Packed.ts"
import * as Options from "../../../../src/node/replication/Options.ts"
import * as Parts from "../../../../src/node/api/Parts.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import { Settings } from "../../../../src/node/api/Settings.ts"
import { updateLease } from "../../../../src/node/replication/State.ts"
import { component } from "../../../../src/service/map/Component.ts"
import { decodeVersion, encodeRange } from "../../../../src/service/map/data/Deltas.ts"
import { contentsOf } from "../../../../src/service/map/data/Keys.ts"
import { isRange } from "../../../../src/service/map/data/Dots.ts"
import { emptyTable, type Table } from "../../../../src/service/map/data/Table.ts"
import { type Dot, type DotRange, rangeOf } from "../../../../src/service/map/data/Version.ts"
import { send } from "../../../../src/service/map/Messages.ts"
import { type State, tableOf, withTable } from "../../../../src/service/map/State.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import { allDeltas } from "../../../service/map/data/Deltas.ts"

type MapComponent = ReturnType<typeof component>

/** Changes the map. It is called once for each run. */
export type Trap = () => (map: MapComponent) => MapComponent

/** The parts of a node whose map has this trap. Its own invariants are off, so that only the checker can notice. */
export const partsWith = (trap: Trap, node: Parts.Options) => {
  const alter = trap()
  const map = Effect.gen(function* () {
    const real = component(yield* Settings, yield* Peers, yield* Options.read)
    yield* Component.register({ ...alter(real), violations: () => [] })
  })
  return Layer.merge(Parts.parts(node), Layer.provide(Layer.effectDiscard(map), Parts.configuration(node)))
}

/** Changes the table after every step. */
const afterStep =
  (change: (after: Table, before: Table, state: State) => Table): Trap =>
  () =>
  (map) => ({
    ...map,
    step: (before, input, env) => {
      const [after, outputs] = map.step(before, input, env)
      return [withTable(after, change(tableOf(after), tableOf(before), after)), outputs]
    }
  })

const declareGone = (table: Table, ranges: ReadonlyArray<DotRange>): Table =>
  table.merge([{ gone: ranges.map(encodeRange) }], Infinity).replica

/** A restarted process goes on with the writer id and the counter in its journal. */
export const resumedWriter: Trap = () => (map) => {
  const { beginReplay: _, ...persistence } = map.persistence as Component.Persistence<State>
  return {
    ...map,
    persistence: {
      ...persistence,
      added: (before, after) =>
        persistence
          .added(before, after)
          .map((record) => ({ ...record, dot: after.nextDot ? { ...after.nextDot } : null })),
      restore: (state, record) => ({
        ...persistence.restore(state, record),
        nextDot: (record["dot"] as unknown as Dot | null) ?? undefined
      })
    }
  }
}

const graceMs = 4000

const withoutRanges = (table: Table): Table => {
  const announced = [...table.keys.slots.values()].flatMap((slot) =>
    contentsOf(slot).versions.filter(({ owner }) => owner)
  )
  const live = emptyTable.at(table.uptimeMs).merge(
    allDeltas(table).filter(({ range }) => range === undefined),
    Infinity
  ).replica
  return announced.reduce((before, version) => before.replaceAnnounced([], [version]), live)
}

/** What is removed is forgotten after a grace period at most, as tombstones are. */
export const gracePeriod = afterStep((after, before) =>
  Math.floor(after.uptimeMs / graceMs) === Math.floor(before.uptimeMs / graceMs) ? after : withoutRanges(after)
)

/** A plain version vector: to have seen a dot is to have seen all earlier ones of its writer. */
export const versionVector = afterStep((table) => {
  const ends = new Map<string, number>()
  const holes = [...table.dots.all()].flatMap((segment) => {
    const { seq, writer } = segment
    const end = ends.get(writer) ?? 0
    ends.set(writer, isRange(segment) ? segment.end : seq + 1)
    return end < seq ? [{ writer, seq: end, end: seq }] : []
  })
  return declareGone(table, holes)
})

/** Nothing is masked after a removal. */
export const noMask = afterStep((table) => table.liftMasks([...table.keys.masks.keys()].map(({ key }) => key)))

/** Countdowns follow a clock that is this far ahead of the node's monotonic time. */
const expiringBy =
  (leadOf: (state: State, env: Component.Env) => number) =>
  (map: MapComponent): MapComponent => {
    let originMs: number | undefined
    return {
      ...map,
      step: (before, input, env) => {
        const { process } = before
        if (process === undefined) return map.step(before, input, env)
        originMs ??= process.originMs + leadOf(before, env)
        return map.step({ ...before, process: { ...process, originMs: originMs - leadOf(before, env) } }, input, env)
      }
    }
  }

/** Keys expire by the meeting clock, which follows the fastest machine. */
export const meetingClockExpiry: Trap = () => expiringBy(({ replication: { gossip } }) => gossip.clock.leadMs)

/** Keys expire by the median of the wall clocks, which the nodes know without any delay. */
export const medianClockExpiry: Trap = () => {
  const leads = new Map<string, number>()
  return expiringBy((_, { now, self, wall = now }) => {
    leads.set(self, wall - now)
    return [...leads.values()].toSorted((a, b) => a - b)[leads.size >> 1] ?? 0
  })
}

/** Whenever it checks its leases, a node passes on what its peers announce, to those that do not know it. */
export const relayedAnnouncements: Trap = () => (map) => ({
  ...map,
  step: (before, input, env) => {
    if (input._tag === "Received" && input.message.type === "gossip_announced") {
      const [process = "", owner] = input.message.process.split("@")
      if (owner !== undefined && before.announcements.ofPeers.has(process)) return [before, []]
      return map.step(before, { ...input, from: owner ?? input.from, message: { ...input.message, process } }, env)
    }
    const [after, outputs] = map.step(before, input, env)
    if (after.announcements.checkedMs === before.announcements.checkedMs) return [after, outputs]
    const relayed = [...after.announcements.ofPeers].flatMap(([process, { owner, revision, versions }]) => {
      const entries = versions.map(({ at, key, packed, seq }) => [seq, at, key, Packed.unpack(packed)] as const)
      const peers = env.nodes.filter((node) => node !== env.self && node !== owner)
      return peers.map((to) =>
        send(to, { type: "gossip_announced", process: `${process}@${owner}`, revision, entries })
      )
    })
    return [after, [...outputs, ...relayed]]
  }
})

/** The ranges of old writers are merged into one. It covers every old dot that the node does not hold, also those that it has never heard of. */
export const mergedWriters = afterStep((after, before, { replication: { gossip } }) => {
  const added = after.deltasSince(before).flatMap((delta) => decodeVersion(delta, 0) ?? [])
  const covered = added.filter(({ at }) => at < gossip.clock.timeMs - graceMs)
  return declareGone(after, covered.map(rangeOf))
})

/** Last write wins: of concurrent versions, all but the one with the highest stamp are dropped. */
export const lastWriteWins = afterStep((table) => {
  const losers = [...table.keys.slots.values()].flatMap((slot) => contentsOf(slot).versions.slice(1))
  return declareGone(table, losers.filter(({ owner }) => owner === undefined).map(rangeOf))
})

/** The journal has the whole time to live of each version, and no uptime. */
export const renewedCountdowns: Trap = () => (map) => {
  const { beginReplay: _, ...persistence } = map.persistence as Component.Persistence<State>
  return {
    ...map,
    persistence: { ...persistence, restore: (state, record) => persistence.restore(state, { ...record, uptime: 0 }) }
  }
}

/** A node that has missed an announcement does not ask for it. */
export const unaskedAnnouncements: Trap = () => (map) => ({
  ...map,
  step: (state, input, env) =>
    input._tag === "Received" && input.message.type === "gossip_announced_ask"
      ? [state, []]
      : map.step(state, input, env)
})

/** The removals in a page are applied at once, though the versions that replace them may be in a later page. */
export const eagerRemovals: Trap = () => (map) => ({
  ...map,
  step: (state, input, env) => {
    const message = input._tag === "Received" && input.message.type === "gossip_map" ? input.message.message : undefined
    const removals = message?.type === "gossip_page" ? message.messages.filter(tableOf(state).removals.isRemoval) : []
    return map.step(
      removals.length === 0
        ? state
        : withTable(state, tableOf(state).merge(removals, Infinity).replica.applyPendingRemovals(Infinity)),
      input,
      env
    )
  }
})

/** A node without a connection takes its peers for dead. */
export const blamesPeers: Trap = () => (map) => ({
  ...map,
  members: (state, env) => {
    const { link, self } = env
    const alone = link?.isConnected === false ? { ...env, nodes: [self], link: { ...link, peers: new Map() } } : env
    return map.members?.(state, alone) ?? [state, []]
  }
})

/** A node that has lost all its peers takes itself for the last survivor, and so for current. */
export const lastSurvivor: Trap = () => (map) => {
  const hide = (env: Component.Env): Component.Env =>
    env.link === undefined ? env : { ...env, link: { ...env.link, isIsolated: false, hasLostPeers: false } }
  return {
    ...map,
    step: (state, input, env) => map.step(state, input, hide(env)),
    members: (state, env) => map.members?.(state, hide(env)) ?? [state, []]
  }
}

const withoutLease = (state: State): State => ({
  ...state,
  replication: updateLease(state.replication, { verifiedMs: Infinity, lags: new Map() })
})

/** A node that has caught up stays current for as long as it hears a peer: it has no lease, and no peer counts as ahead. */
export const noLease: Trap = () => (map) => ({
  ...map,
  step: (before, input, env) => {
    const [after, outputs] = map.step(withoutLease(before), input, env)
    return [withoutLease(after), outputs]
  }
})
