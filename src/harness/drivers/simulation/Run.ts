/**
 * A simulated run that goes on only when it is told to: from one moment to the next, with faults and requests by hand in between.
 *
 * Everything happens in virtual time. So a run takes only as long as it takes to handle its messages, and the same scenario
 * with the same acts at the same times always gives the same run.
 *
 * @module
 * @since 0.2.0
 */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Issue from "../../../protocol/Issue.ts"
import type { NodeId } from "../../../protocol/Message.ts"
import { names as serviceNames } from "../../../services/Services.ts"
import type { Operation } from "../../history/History.ts"
import type * as Workload from "../../workload/Workload.ts"
import { InvalidOptions } from "../../world/ClusterError.ts"
import * as NodeNames from "../../world/NodeNames.ts"
import type { Progress } from "../Driver.ts"
import * as Scenario from "../Scenario.ts"
import * as Validation from "../Validation.ts"
import * as VirtualRun from "../VirtualRun.ts"
import * as LayerBackend from "./LayerBackend.ts"

export type { Progress } from "../Driver.ts"
export type { Run } from "../VirtualRun.ts"

/**
 * What to run, with any workload.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options<A, E, R, Op extends Operation> {
  readonly scenario: Scenario.Scenario
  /** The components and handlers of each node, the same layers as for `Node.run`. Built anew for every node. */
  readonly parts: Layer.Layer<A, E, R>
  /** The names of the nodes, as many as the scenario has nodes. They are n0, n1, … unless you give others. */
  readonly nodes?: ReadonlyArray<NodeId>
  /**
   * What the message `topology` tells each node: who neighbours whom, as in Maelstrom, or only its own neighbours. In a cluster of
   * thousands the whole takes gigabytes. Left out: the whole.
   */
  readonly topology?: "whole" | "own"
  readonly workload: Workload.Workload<Op>
  /**
   * Whether nodes have disks: what they know after a crash is what has reached those by then. Left out: they do if the scenario lets them
   * crash. Without disks, they know after a crash whatever they knew before.
   */
  readonly disks?: boolean
}

/** Fails if the run is impossible. Returns the names of the nodes. */
const validate = Effect.fnUntraced(function* (scenario: Scenario.Scenario, names?: ReadonlyArray<NodeId>) {
  yield* Effect.mapError(
    Schema.decodeEffect(Scenario.Scenario)(scenario),
    ({ issue }) => new InvalidOptions({ message: `scenario: ${Issue.format(issue)}` })
  )
  const nodes = names ?? Scenario.nodeIds(scenario.node_count)
  yield* NodeNames.validate(nodes, serviceNames)
  if (nodes.length !== scenario.node_count) {
    const message = `nodes: there are ${nodes.length} names, but node_count of the scenario is ${scenario.node_count}; make them equal`
    return yield* new InvalidOptions({ message })
  }
  yield* Validation.validate(scenario, nodes)
  return nodes
})

const hasCrashes = ({ faults, nemesis }: Scenario.Scenario): boolean =>
  nemesis.includes("crash") || faults.some(({ fault }) => fault._tag === "Crash")

/**
 * Begins a run: starts the nodes, and lets time pass until all are ready for clients. The run ends with the scope. `progress` is
 * called again and again with how far the run is; it cannot change the run, because it happens outside of virtual time.
 *
 * @category running
 * @since 0.2.0
 */
export const start = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
  options: Options<A, E, R, Op>,
  progress: (progress: Progress) => Effect.Effect<void> = () => Effect.void
) {
  const { disks, parts, scenario, topology = "whole", workload } = options
  const nodes = yield* validate(scenario, options.nodes)
  const hasDisks = disks ?? hasCrashes(scenario)
  const run = yield* VirtualRun.start(
    { clients: nodes.length, nodes, scenario, topology, turns: "even", workload },
    ({ time }) => LayerBackend.make({ hasDisks, nodes, parts, scenario }, time),
    progress
  )
  const guarded: typeof run = {
    ...run,
    inflict: (fault) => {
      if (fault._tag !== "Crash" || hasDisks || disks === false) return run.inflict(fault)
      // In a scenario with the same crash the nodes would have disks, and remember something else.
      const message = "Crash: the nodes have no disks, because the scenario lets none crash; start with disks: true"
      return Effect.andThen(Validation.validateFault(fault, nodes), Effect.fail(new InvalidOptions({ message })))
    }
  }
  return guarded
})
