/**
 * Checks the options of `spread`, and fills in their defaults, before anything is built.
 */
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import type { Topology } from "../../node/gossip/Peers.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import * as Range from "../../node/text/Range.ts"
import { oneLine } from "../../node/text/Untrusted.ts"
import { validateZones } from "../drivers/Validation.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import { distributions } from "../world/network/Latency.ts"
import { defaultFanout, defaults, modes, type Options, type OwnGraph, ranges, topologies } from "./Options.ts"
import type { Resolved } from "./Resolved.ts"
import type { Provided } from "./Provided.ts"

const Lists = Schema.Record(Schema.String, Schema.Array(Schema.Union([Schema.String, Schema.Int])))

const decode = Schema.decodeUnknownEffect(
  Schema.Struct({
    ...Record.map(ranges, (range) => Schema.optionalKey(Range.schema(range))),
    mode: Schema.optionalKey(Schema.Literals(modes)),
    latency_dist: Schema.optionalKey(Schema.Literals(distributions)),
    topology: Schema.optionalKey(Schema.Union([Schema.Literals(topologies), Lists]))
  }),
  { onExcessProperty: "error" }
)

/** The error of an invalid option. Its message begins with the option's name. */
export const refuse = (name: keyof Options, text: string): InvalidOptions =>
  new InvalidOptions({ message: `${name}: ${text}` })

/** An option that only some runs use. */
export interface Conditional {
  readonly name: "degree" | "round_ms" | "rounds" | "stop_after"
  readonly isUsed: (options: Required<Pick<Options, "mode" | "topology">>) => boolean
  /** The option whose value decides whether this one is used. */
  readonly dependsOn: "mode" | "topology"
  /** Why the option is refused where it is not used. */
  readonly reason: string
}

const needsRounds: Omit<Conditional, "name"> = {
  isUsed: ({ mode }) => mode !== "forward",
  dependsOn: "mode",
  reason: "is only for the modes push, pull and push-pull; choose one of them, or leave it out"
}

/** The options that only some runs use. */
export const conditionals: ReadonlyArray<Conditional> = [
  {
    name: "degree",
    isUsed: ({ topology }) => topology === "random",
    dependsOn: "topology",
    reason: "is only for the topology random; choose that topology, or leave out the degree"
  },
  { name: "round_ms", ...needsRounds },
  { name: "rounds", ...needsRounds },
  {
    name: "stop_after",
    isUsed: ({ mode }) => mode === "push",
    dependsOn: "mode",
    reason: "is only for the mode push; choose that mode, or leave it out"
  }
]

/** Checks the user's own graph, and returns it with strings as names, and with its number of nodes. */
const resolveOwnGraph = Effect.fnUntraced(function* (graph: OwnGraph, givenCount: number | undefined) {
  const topology: Topology = Record.map(graph, (neighbours) => neighbours.map(String))
  const names = Object.keys(topology)
  if (names.length === 0) return yield* refuse("topology", 'has no node; write it as in { a: ["b"], b: ["a"] }')
  if (givenCount !== undefined && givenCount !== names.length) {
    return yield* refuse("node_count", `is ${givenCount}, but the topology has ${names.length} nodes; leave it out`)
  }
  for (const name of names) {
    const unknown = topology[name]?.find((neighbour) => !Object.hasOwn(topology, neighbour))
    if (unknown === undefined) continue
    const text = `${oneLine(unknown)}, a neighbour of ${oneLine(name)}, is not a node; add it as a key`
    return yield* refuse("topology", text)
  }
  return { node_count: names.length, topology }
})

/**
 * K if the option `fanout` is absent. A node whose `Peers` has no `hosts`, such as `Peers.layerTopology`, holds no
 * meetings, and so forwards to all its peers.
 */
const implicitFanoutOf = (
  { mode, topology }: Required<Pick<Options, "mode" | "topology">>,
  { peers, settingsFanout = defaultFanout }: Provided
): Resolved["fanout"] => {
  const hasHosts = peers === undefined ? topology === "total" : peers.hosts !== undefined
  return mode === "forward" && !hasHosts ? "all" : settingsFanout
}

/** Fills in the defaults. Fails if an option is invalid, with a message that begins with its name. */
export const resolve: (options: Options, provided?: Provided) => Effect.Effect<Resolved, InvalidOptions> =
  Effect.fnUntraced(function* (options: Options, provided: Provided = {}) {
    const given: Options = yield* Effect.mapError(
      decode(Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))),
      ({ issue }) => new InvalidOptions({ message: Issue.format(issue) })
    )
    const all = { ...defaults, ...given }
    const { dead, degree, mode, topology } = all
    if (dead === 1) return yield* refuse("dead", "must be below 1, because a value begins at a live node")
    if (degree % 2 === 1) {
      return yield* refuse("degree", `is ${degree}; it must be even, because each node links to half that many others`)
    }
    const unused = conditionals.find(({ isUsed, name }) => given[name] !== undefined && !isUsed(all))
    if (unused !== undefined) return yield* refuse(unused.name, unused.reason)
    if (mode !== "forward" && provided.policy !== undefined) {
      return yield* refuse(
        "mode",
        `is ${mode}, but a Forwarding policy decides once for each value, and so cannot run in rounds; ` +
          "choose the mode forward, or provide no policy"
      )
    }
    yield* validateZones(given)
    const nodes = typeof topology === "string" ? { topology } : yield* resolveOwnGraph(topology, given.node_count)
    return { ...all, ...nodes, fanout: given.fanout ?? implicitFanoutOf(all, provided) }
  })
