/**
 * The edits that the shrinker makes to a script. Correct nodes must pass the shrunk script, so no edit that stays in
 * that script shortens the quiet period or moves a fault into it.
 */
import * as Struct from "effect/Struct"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Scenario from "../drivers/Scenario.ts"
import type { Fault } from "../faults/Fault.ts"
import { type Cause, defaultId } from "../history/Inputs.ts"
import { nodeSeed } from "../world/network/MessageNames.ts"
import { type Script, toScenario } from "./Script.ts"
import type { Settings } from "./Swarm.ts"

/** The duration of the workload. */
export const durationOf = ({ time_limit = Scenario.defaults.time_limit }: Script): number => time_limit

/** The id of a request, which is the cause of the messages that follow from it. */
export const idOf = ({ at, node, id = defaultId(node, at) }: Script["requests"][number]): Cause => id

/** The settings that edits change, apart from the nodes and the load. */
const editedSettings = [
  "concurrency",
  "latency",
  "latency_dist",
  "max_messages",
  "scatter",
  "stale_reads",
  "sync_time",
  "timer_lateness",
  "topology"
] as const

/** Restores the settings that the user has fixed, in case an edit changed them. */
export const restoreSettings = (script: Script, fixed: Settings): Script => {
  const scenario = toScenario(script)
  const changed = editedSettings.filter((name) => fixed[name] !== undefined && fixed[name] !== scenario[name])
  const limitShare = (fault: Fault): Fault => {
    if (fault._tag !== "Loss" && fault._tag !== "Duplicate") return fault
    const { [fault._tag === "Loss" ? "loss_rate" : "duplicate_rate"]: share = 1 } = fixed
    return { ...fault, share: Math.min(fault.share, share) }
  }
  const faults = script.faults.map((timed) => ({ ...timed, fault: limitShare(timed.fault) }))
  return { ...script, ...Struct.pick(fixed, changed), faults }
}

/** Gives a script a longer quiet period, and raises its limit on messages in proportion to the longer run. */
export const withQuiet = (script: Script, quietMs: number): Script => {
  const { max_messages, quiet, time_limit } = toScenario(script)
  const growth = (time_limit + quietMs) / (time_limit + quiet)
  return {
    ...script,
    quiet: Math.ceil(quietMs),
    ...(max_messages !== undefined && { max_messages: Math.min(1e9, Math.ceil(max_messages * growth)) })
  }
}

/**
 * Cuts the waits at the end of a run to about Maelstrom's quiet period, so that the shrinker's candidates run faster in
 * real time. The shrinker confirms its final result with the full waits.
 */
export const shortenWaits = (script: Script): Script => {
  const { convergence_timeout, liveness_timeout } = script
  const quiet = Math.min(toScenario(script).quiet, Scenario.defaults.quiet)
  const maxWaitMs = Math.max(3000, Scenario.defaults.quiet - quiet)
  return {
    ...script,
    quiet,
    ...(convergence_timeout !== undefined && { convergence_timeout: Math.min(convergence_timeout, maxWaitMs) }),
    ...(liveness_timeout !== undefined && { liveness_timeout: Math.min(liveness_timeout, maxWaitMs) })
  }
}

/** Removes the liveness probes at the end of a run. */
export const withoutProbes = (script: Script): Script => ({
  ...Struct.omit(script, ["liveness_timeout"]),
  probes: false
})

/** Keeps only the given requests. Also removes the fates of the messages that the other requests caused. */
export const keepRequests = (script: Script, requests: Script["requests"]): Script => {
  const removed = new Set(script.requests.map(idOf))
  for (const request of requests) removed.delete(idOf(request))
  return { ...script, requests, fates: script.fates.filter(({ cause }) => !removed.has(cause)) }
}

/** Ends the workload at this time. */
export const truncate = (script: Script, endMs: number): Script => ({
  ...keepRequests(
    script,
    script.requests.filter(({ at }) => at < endMs)
  ),
  time_limit: endMs,
  faults: script.faults.filter(({ from }) => from < endMs).map((timed) => ({ ...timed, to: Math.min(timed.to, endMs) }))
})

/** How long an excerpt goes on after its last request. */
const excerptTailMs = 500

/** Keeps only these requests, and ends the workload soon after them. */
export const excerpt = (script: Script, requests: Script["requests"]): Script =>
  truncate(keepRequests(script, requests), Math.ceil(requests.at(-1)?.at ?? 0) + excerptTailMs)

/**
 * Makes faults last for the whole workload, and `loss` and `duplicate` hit every message. It then no longer matters
 * just when a message is sent. If the script demands availability, `loss` stays as it is: even correct nodes may be
 * unavailable if all messages are lost.
 */
export const saturate = (script: Script, faults: Script["faults"]): Script => {
  const time_limit = Math.max(durationOf(script), Math.ceil(script.requests.at(-1)?.at ?? 0) + excerptTailMs)
  return {
    ...script,
    time_limit,
    faults: faults.map(({ fault }) => ({
      from: 0,
      to: time_limit,
      fault:
        (fault._tag === "Loss" && (script.availability ?? 0) === 0) || fault._tag === "Duplicate"
          ? { ...fault, share: 1 }
          : fault
    }))
  }
}

/** Rounds all times to whole ms, which is as precise as real time gets. */
export const roundTimes = (script: Script): Script => ({
  ...script,
  requests: script.requests.map((request) => ({ ...request, at: Math.floor(request.at) })),
  faults: script.faults.map((timed) => ({ ...timed, from: Math.floor(timed.from), to: Math.ceil(timed.to) }))
})

/** The new name of a node, or none if it is removed. */
type Rename = (node: NodeId) => ReadonlyArray<NodeId>

/** Renames or removes the nodes of a fault. Returns an empty list if the fault no longer affects any node. */
export const renameInFault = (fault: Fault, rename: Rename): ReadonlyArray<Fault> => {
  switch (fault._tag) {
    case "Partition":
    case "Split":
    case "Stall": {
      const groups = fault.groups.map((group) => group.flatMap(rename)).filter((group) => group.length > 0)
      return groups.length > 1 ? [{ ...fault, groups }] : []
    }
    case "OneWay": {
      const deaf = fault.deaf.flatMap(rename)
      const others = fault.others.flatMap(rename)
      return deaf.length > 0 && others.length > 0 ? [{ ...fault, deaf, others }] : []
    }
    case "MajoritiesRing": {
      const heard = fault.heard.flatMap(([node, others]) =>
        rename(node).map((name) => [name, others.flatMap(rename)] as const)
      )
      return heard.length > 1 ? [{ ...fault, heard }] : []
    }
    case "Clock": {
      const errors = fault.errors.flatMap(([node, error]) => rename(node).map((name) => [name, error] as const))
      return errors.length > 0 ? [{ ...fault, errors }] : []
    }
    default: {
      if (!("nodes" in fault)) return [fault]
      const nodes = fault.nodes.flatMap(rename)
      return nodes.length > 0 ? [{ ...fault, nodes }] : []
    }
  }
}

/**
 * Removes the nodes that are not in `kept`, with their requests. The kept nodes are renamed to the script's first names
 * (n0, n1, …), because programs may use the number in a name as an index. Each kept node keeps its random seed.
 */
export const keepNodes = (script: Script, kept: ReadonlyArray<NodeId>): Script => {
  const nodes = script.random_names === true ? kept : script.nodes.slice(0, kept.length)
  const names = new Map(script.nodes.map((node): [NodeId, ReadonlyArray<NodeId>] => [node, []]))
  for (const [index, node] of kept.entries()) names.set(node, nodes.slice(index, index + 1))
  // Services keep their names.
  const rename: Rename = (node) => names.get(node) ?? [node]
  const seeds = kept.map((node) => nodeSeed(script, script.nodes.indexOf(node)))
  return {
    ...Struct.omit(script, ["concurrency", "node_seeds"]),
    nodes,
    ...(seeds.some((seed, index) => seed !== index) && { node_seeds: seeds }),
    requests: script.requests.flatMap((request) => rename(request.node).map((node) => ({ ...request, node }))),
    faults: script.faults.flatMap((timed) => renameInFault(timed.fault, rename).map((fault) => ({ ...timed, fault }))),
    fates: script.fates.flatMap((fate) =>
      rename(fate.src).flatMap((src) => rename(fate.dest).map((dest) => ({ ...fate, src, dest })))
    )
  }
}

/** Numbers the clients of each node without gaps, and removes those that make no request. */
export const renumberClients = (script: Script): Script => {
  const seen = new Map<NodeId, Map<number, number>>()
  const requests = script.requests.map((request) => {
    if (request.client === undefined) return request
    const numbers = seen.getOrInsertComputed(request.node, () => new Map())
    return { ...request, client: numbers.getOrInsert(request.client, numbers.size) }
  })
  return { ...Struct.omit(script, ["concurrency"]), requests }
}

/**
 * Sends all requests at the time of the first. With `addsClients`, each gets a client of its own, so that none waits
 * for another.
 */
export const collide = (script: Script, addsClients: boolean): Script => {
  const { at = 0 } = script.requests[0] ?? {}
  const requests = script.requests.map((request, index) => ({
    ...request,
    at,
    ...(addsClients && request.client !== undefined && { client: index })
  }))
  return addsClients ? renumberClients({ ...script, requests }) : { ...script, requests }
}

/** Moves the requests of node `from` to node `to`, where additional clients send them. */
export const moveRequests = (script: Script, from: NodeId, to: NodeId): Script =>
  renumberClients({
    ...script,
    requests: script.requests.map((request) =>
      request.node === from
        ? { ...request, node: to, ...(request.client !== undefined && { client: -1 - request.client }) }
        : request
    )
  })

/** The distinct times at which something begins or ends, ascending. The first is 0. */
const momentsOf = (script: Script): ReadonlyArray<number> => {
  const times = [...script.requests.map(({ at }) => at), ...script.faults.flatMap(({ from, to }) => [from, to])]
  return [...new Set([0, ...times, durationOf(script)])].toSorted((a, b) => a - b)
}

/** The gaps in ms between the consecutive times at which something begins or ends in a script. */
export const gapsOf = (script: Script): ReadonlyArray<number> =>
  momentsOf(script).flatMap((moment, index, all) => (index === 0 ? [] : [moment - (all[index - 1] ?? 0)]))

/** Changes the gaps between the moments of a script. They must stay above 0, so that the order is kept. */
export const resizeGaps = (script: Script, resize: (gapMs: number, index: number) => number): Script => {
  const moments = momentsOf(script)
  const moved = new Map([[0, 0]])
  let now = 0
  for (const [index, gapMs] of gapsOf(script).entries())
    moved.set(moments[index + 1] ?? 0, (now += resize(gapMs, index)))
  const move = (time: number) => moved.get(time) ?? time
  return {
    ...script,
    time_limit: move(durationOf(script)),
    requests: script.requests.map((request) => ({ ...request, at: move(request.at) })),
    faults: script.faults.map((timed) => ({ ...timed, from: move(timed.from), to: move(timed.to) }))
  }
}
