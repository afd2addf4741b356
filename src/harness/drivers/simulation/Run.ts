/**
 * A simulation under manual control: the caller advances time, and injects faults and requests in between.
 *
 * It runs in virtual time, so it takes only as long as handling its messages does. It is deterministic: the same
 * scenario with the same actions at the same times always gives the same run.
 *
 * @module
 * @since 0.2.0
 */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import type * as Scope from "effect/Scope"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as EngineCheck from "../../../node/runtime/setup/EngineCheck.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { Fault, Operation } from "../../history/History.ts"
import type * as Workload from "../../workload/Workload.ts"
import { InvalidOptions } from "../../world/ClusterError.ts"
import type { Progress } from "../Driver.ts"
import { clientCount } from "../Requests.ts"
import type * as Scenario from "../Scenario.ts"
import type { NodeError, Requirements } from "../Signatures.ts"
import * as Validation from "../Validation.ts"
import * as VirtualRun from "../VirtualRun.ts"
import * as LayerBackend from "./LayerBackend.ts"
import * as RunOptions from "./RunOptions.ts"

export type { Progress } from "../Driver.ts"
export type { NodeError, Requirements } from "../Signatures.ts"
export type { Run } from "../VirtualRun.ts"

/**
 * Options for a run of any workload.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options<A, E, R, Op extends Operation> {
  readonly scenario: Scenario.Scenario
  /**
   * The components and handlers of a node, the same layers as for `Node.run`. They are built separately for each node.
   */
  readonly parts: Layer.Layer<A, E, R>
  /** The node names; there must be `scenario.node_count` of them. Default: n0, n1, … */
  readonly nodes?: ReadonlyArray<NodeId>
  /**
   * What the `topology` message contains: the full topology, as in Maelstrom (`"whole"`), or only the receiver's own
   * neighbours (`"own"`). With thousands of nodes, the full topology takes gigabytes. Default: "whole".
   */
  readonly topology?: "whole" | "own"
  readonly workload: Workload.Workload<Op>
  /**
   * Gives each node a simulated disk, so that a crash can lose unsynced writes. Without disks, a component's `recover`
   * decides about its persistent state too. Default: true if the scenario has a crash, restore or leave fault.
   */
  readonly disks?: boolean
}

/**
 * Starts the nodes, and advances time until all are ready for clients. The run ends when the scope closes. `progress`
 * is called periodically; it runs outside virtual time, so it cannot affect the run.
 *
 * @category running
 * @since 0.2.0
 */
export const start: <A, E, R, Op extends Operation>(
  options: Options<A, E, R, Op>,
  progress?: (progress: Progress) => Effect.Effect<void>
) => Effect.Effect<VirtualRun.Run<Op, NodeError<E>>, NodeError<E> | InvalidOptions, Requirements<R> | Scope.Scope> =
  Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
    options: Options<A, E, R, Op>,
    progress: (progress: Progress) => Effect.Effect<void> = () => Effect.void
  ) {
    // The simulator uses the new built-ins before any node makes this check.
    yield* EngineCheck.check
    const { parts, scenario, topology = "whole", workload } = options
    const disks = options.disks ?? scenario.disks
    const { hasDisks, nodes } = yield* RunOptions.resolve(options, workload)
    const run = yield* VirtualRun.start(
      { clients: clientCount(scenario), nodes, scenario, topology, clientScheduling: "round-robin", workload },
      ({ time }) => LayerBackend.make({ hasDisks, nodes, parts, scenario }, time),
      progress
    )
    const refusalOf = (fault: Fault): string | undefined => {
      const { name } = descriptorOf(fault)
      const unsupported = Validation.unsupportedReason(name, scenario)
      if (unsupported !== undefined || hasDisks || !RunOptions.readsDisk.has(name)) return unsupported
      if (name === "restore") return RunOptions.noBackups
      // Refuse the fault unless disks were turned off explicitly. A scenario that lists this fault gets disks by
      // default, so a replay would differ from this run, which has none.
      return disks === false
        ? undefined
        : `${fault._tag}: the nodes have no disks, because the scenario has no ${name} fault; start with disks: true`
    }
    const guarded: typeof run = {
      ...run,
      inflict: (fault) => {
        const message = refusalOf(fault)
        if (message === undefined) return run.inflict(fault)
        return Effect.andThen(Validation.validateFault(fault, nodes), Effect.fail(new InvalidOptions({ message })))
      }
    }
    return guarded
  })
