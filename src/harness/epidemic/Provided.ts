/**
 * The services that a user provides to `Epidemic`. A `Peers` and a `Forwarding` policy know nodes by name, so this
 * module translates between names and indices. A run without these services makes no names.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as NodeIndex from "../../node/gossip/data/NodeIndex.ts"
import { noIndex } from "../../node/gossip/data/Sample.ts"
import { Forwarding, type WirePolicy } from "../../node/gossip/Forwarding.ts"
import { Peers, type Selection, type Topology } from "../../node/gossip/Peers.ts"
import { Settings } from "../../node/api/Settings.ts"
import { normalizePeers } from "../../node/gossip/transitions/Policy.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Env } from "../../node/runtime/contract/Registry.ts"
import * as NodeNames from "../world/nodes/NodeNames.ts"
import type { Adapter } from "./Cluster.ts"
import * as Graph from "./Graph.ts"
import type { Infection } from "./Infection.ts"
import type { Resolved } from "./Resolved.ts"
import type { Sampler } from "./Sampler.ts"

/** What the user has provided. */
export interface Provided {
  readonly peers?: Selection | undefined
  readonly policy?: WirePolicy | undefined
  /** The K of a provided `Settings`. */
  readonly settingsFanout?: number | undefined
}

/** Looks up the services. All of them are optional. */
export const find: Effect.Effect<Provided> = Effect.gen(function* () {
  const peers = Option.getOrUndefined(yield* Effect.serviceOption(Peers))
  const policy = Option.getOrUndefined(yield* Effect.serviceOption(Forwarding))
  const settings = Option.getOrUndefined(yield* Effect.serviceOption(Settings))
  return { peers, policy, settingsFanout: settings?.fanout }
})

interface Names {
  /** Frozen, because the user's code gets it as `env.nodes`, where a `sort` must throw. */
  readonly members: ReadonlyArray<NodeId>
  /** The same names, not frozen: V8 reads a frozen array more slowly. */
  readonly names: ReadonlyArray<NodeId>
  /** The index of a name. Throws if there is no such node. */
  readonly indexOf: (name: NodeId) => number
}

const throwUnknown = (name: NodeId): never => {
  throw new TypeError(`Peers has chosen ${JSON.stringify(name)}, which is not a node; choose among env.nodes`)
}

/** The keys of the user's own graph, or else n0, n1, … */
const namesOf = ({ node_count, topology }: Resolved): Names => {
  const names = typeof topology === "string" ? NodeNames.numbered(node_count) : Object.keys(topology)
  const members = Object.freeze(names.slice())
  // Building a Map of a million names takes longer than a value does, so a numbered name is parsed instead.
  const parse = (name: NodeId): number => {
    let index = 0
    for (let at = 1; at < name.length; at++) index = 10 * index + name.charCodeAt(at) - 48
    return names[index] === name ? index : throwUnknown(name)
  }
  const lookUp = (name: NodeId): number => NodeIndex.of(members).get(name) ?? throwUnknown(name)
  return { members, names, indexOf: typeof topology === "string" ? parse : lookUp }
}

/** The graph as in a `topology` message. */
const topologyOf = ({ topology }: Resolved, graph: Graph.Graph, { names }: Names): Topology => {
  if (typeof topology !== "string") return topology
  const listOf = (node: number): ReadonlyArray<NodeId> =>
    Array.from(Graph.neighboursOf(graph, node), (other) => names[other] ?? "")
  return Object.fromEntries(names.values().map((name, node) => [name, listOf(node)]))
}

/** Translates one choice of peers for the user's code, and its answer back. */
interface Translator {
  readonly envOf: (node: number, atMs: number) => Env
  readonly senderOf: (sender: number) => NodeId | undefined
  /** Writes the indices of these peers to the start of `into`, and returns how many there are. */
  readonly writeIndices: (peers: ReadonlyArray<NodeId>, into: Array<number>) => number
}

const makeTranslator = (
  { indexOf, members, names }: Names,
  infection: Infection,
  random: Random.Random
): Translator => ({
  envOf: (node, atMs) => ({ self: names[node] ?? "", nodes: members, now: infection.startMs + atMs, random }),
  senderOf: (sender) => (sender === noIndex ? undefined : names[sender]),
  writeIndices: (peers, into) => {
    for (let at = 0; at < peers.length; at++) into[at] = indexOf(peers[at] ?? "")
    return peers.length
  }
})

/** Asks each node's own selection, which keeps its state from one value to the next. */
const fromSelections = (selections: Array<Selection>, { envOf, senderOf, writeIndices }: Translator): Sampler => ({
  take: (node, count, sender, atMs, into) => {
    const selection = selections[node]
    if (count === 0 || selection === undefined) return 0
    const [peers, next] = selection.take(count, senderOf(sender), envOf(node, atMs))
    selections[node] = next
    return writeIndices(peers, into)
  }
})

/** Asks the policy first, as the node does. If the policy answers with a number, `sampler` chooses as many peers. */
const withPolicy = (
  sampler: Sampler,
  policy: WirePolicy,
  headers: Array<unknown>,
  infection: Infection,
  { envOf, senderOf, writeIndices }: Translator
): Sampler => ({
  take: (node, fanout, sender, atMs, into) => {
    const env = envOf(node, atMs)
    const header = sender === noIndex ? undefined : headers[sender]
    const rumor = { value: infection.value, sender: senderOf(sender), header, fanout }
    const decision = policy.forward(rumor, env)
    headers[node] = decision.header
    const peers = normalizePeers(decision.peers, rumor.sender, env)
    return typeof peers === "number" ? sampler.take(node, peers, sender, atMs, into) : writeIndices(peers, into)
  }
})

/** Puts the user's services in the place of the uniform sampler. Undefined if there is neither `Peers` nor a policy. */
export const toAdapter = (options: Resolved, { peers, policy }: Provided): Adapter | undefined => {
  if (peers === undefined && policy === undefined) return undefined
  return {
    // A `Peers` with `hosts` takes part in meetings, and so needs links between all nodes.
    followsGraph: peers?.hosts === undefined,
    adapt: (uniform, graph, infection, random) => {
      const nodes = namesOf(options)
      const translator = makeTranslator(nodes, infection, random)
      const start = (selection: Selection): Array<Selection> => {
        if (graph === undefined) return nodes.names.map(() => selection)
        const topology = topologyOf(options, graph, nodes)
        return nodes.names.map((_, node) => selection.withTopology(topology, translator.envOf(node, 0)))
      }
      const sampler = peers === undefined ? uniform : fromSelections(start(peers), translator)
      if (policy === undefined) return sampler
      // For each node, the header with which it has forwarded the current value.
      const headers = nodes.names.map((): unknown => undefined)
      return withPolicy(sampler, policy, headers, infection, translator)
    }
  }
}
