/**
 * Schedules of faults that test consensus protocols. They assume only that a leader needs a majority, and know neither
 * the protocol's messages nor which node leads.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Scenario, TimedFault } from "../drivers/Scenario.ts"
import * as Faults from "../faults/Fault.ts"
import { randomInt, shuffle, split } from "../faults/Sampling.ts"

type Settings = Omit<Scenario, "nemesis">

const drawIntervalMs = (random: Random.Random, { nemesis_interval }: Settings): number =>
  Math.ceil(nemesis_interval * (0.5 + random.nextDoubleUnsafe()))

/**
 * Partitions the cluster repeatedly into a bare majority and a minority. In any consensus protocol, the majority ends
 * up with the leader. So each minority is taken from the previous majority: it then probably has the leader, with just
 * too few followers.
 *
 * With `heals`, the network is whole for the first fifth of the run, and after every third split on average. Without
 * it, an old leader and its successor can both collect writes that nobody else has seen.
 */
export const drawSplits = (
  random: Random.Random,
  nodes: ReadonlyArray<NodeId>,
  settings: Settings,
  { heals }: { readonly heals: boolean }
): ReadonlyArray<TimedFault> => {
  const { time_limit } = settings
  const splits: Array<TimedFault> = []
  let groups = split(nodes, 0)
  for (let from = heals ? Math.ceil(time_limit / 5) : 0; from < time_limit;) {
    const to = Math.min(from + drawIntervalMs(random, settings), time_limit)
    const [minority, majority] = groups
    groups = split([...shuffle(random, majority), ...minority], Math.floor((nodes.length - 1) / 2))
    splits.push({ from, to, fault: Faults.Fault.Partition({ groups }) })
    const gapMs = Math.ceil(drawIntervalMs(random, settings) / 2)
    const isHealed = heals && randomInt(random, 3) === 2
    from = isHealed ? to + gapMs : to
  }
  return splits
}

/** A node is down for so short a time that it is back within the election in which it has voted. */
const downtimeMs = 1

/**
 * Jepsen's `bridge` partition for the whole workload: two majorities that reach each other only through the nodes that
 * they share. Those nodes restart again and again, by faults of the kind `restart`. If they forget a vote or a promise,
 * each majority elects its own leader. The bridge never moves, because two leaders that met would settle their dispute
 * before a client noticed it.
 */
export const drawBridge = (
  random: Random.Random,
  nodes: ReadonlyArray<NodeId>,
  settings: Settings,
  restart: Faults.Kind
): ReadonlyArray<TimedFault> => {
  const { time_limit } = settings
  const shuffled = shuffle(random, nodes)
  const size = Math.floor(nodes.length / 2) + 1
  const majorities = [shuffled.slice(0, size), shuffled.slice(-size)].map((majority) => new Set(majority))
  const areLinked = (a: NodeId, b: NodeId) => a !== b && majorities.some((one) => one.has(a) && one.has(b))
  // The fault `MajoritiesRing` lists for each node the nodes whose messages reach it, and so fits any set of links.
  const heard = nodes.map((node) => [node, nodes.filter((other) => areLinked(node, other))] as const)
  const shared = nodes.filter((node) => majorities.every((one) => one.has(node)))
  const faults: Array<TimedFault> = [{ from: 0, to: time_limit, fault: Faults.Fault.MajoritiesRing({ heard }) }]
  let from = drawIntervalMs(random, settings)
  while (from + downtimeMs <= time_limit) {
    const to = from + downtimeMs
    for (const node of shared) faults.push({ from, to, fault: Faults.draw(restart, random, [node], settings, from) })
    from = to + drawIntervalMs(random, settings)
  }
  return time_limit > 0 ? faults : []
}
