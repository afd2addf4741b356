/**
 * Crash: nodes are killed, and restart with what their disks held.
 */
import * as Schema from "effect/Schema"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, randomInt, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Crash = Schema.TaggedStruct("Crash", {
  nodes: Schema.Array(Schema.String),
  /**
   * Whether the nodes restart at once, and replay their journals until the fault ends. Default: false, and they are
   * down until then.
   */
  slow_replay: Schema.optionalKey(Schema.Boolean)
})
export type Crash = TypeOf<typeof Crash>

export const descriptor = ({ nodes, slow_replay = false }: Crash): Descriptor => ({
  name: "crash",
  detail: `${formatNodes(nodes)}${slow_replay ? ", with a slow replay" : ""}`,
  impact: Impact.ofNodes(nodes, "down"),
  nodes,
  lostMs: 0,
  inflict: ({ crash, replay }) => undoAll(nodes.map((node) => (slow_replay ? replay(node) : crash(node, true))))
})

/**
 * Chooses a slow replay only with a broker. Without one, a node that replays its journal looks to its peers like a node
 * that is down.
 */
export const draw: Draw<Crash> = (random, nodes, { publish }) =>
  Crash.make({
    nodes: sampleTargets(random, nodes),
    ...(publish === true && randomInt(random, 2) === 0 && { slow_replay: true })
  })
