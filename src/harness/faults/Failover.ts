/**
 * Failover: the NATS server of some nodes stalls, and these nodes reconnect to another server. When the fault ends, the
 * old server delivers what they had sent to it. So these messages arrive after later ones, and perhaps after their
 * sender's process has been replaced.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, invalidDurationReason, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"
import { type Draw, logUniformInt, sampleTargets } from "./Sampling.ts"

export const Failover = Schema.TaggedStruct("Failover", {
  nodes: Schema.Array(Schema.String),
  /** How many ms after the start of the stall the nodes reconnect to another server. */
  after: Schema.Finite
})
export type Failover = TypeOf<typeof Failover>

export const descriptor = ({ after, nodes }: Failover): Descriptor => ({
  name: "failover",
  detail: `${formatNodes(nodes)} after ${number(after)} ms`,
  impact: Impact.ofNodes(nodes, "moved to another server"),
  nodes,
  invalidReason: invalidDurationReason("after", after),
  inflict: ({ broker, time }) => {
    let hasMoved = false
    const release = broker.hold((src, dest) => !hasMoved && (nodes.includes(src) || nodes.includes(dest)))
    const move = (): void => {
      if (!hasMoved) undoAll(nodes.map((node) => broker.disconnect(node)))()
      hasMoved = true
    }
    time.after(after, move)
    return undoAll([move, release])
  }
})

/** The range of `after` covers the roughly 2 s after which a real node leaves an unresponsive NATS server. */
export const draw: Draw<Failover> = (random, nodes) =>
  Failover.make({ nodes: sampleTargets(random, nodes), after: logUniformInt(random, 500, 2500) })
