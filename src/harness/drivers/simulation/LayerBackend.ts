/**
 * The simulator's backend: nodes made of layers, each with its own clock and optionally a disk. Invariants are checked
 * after every step.
 */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Scheduler from "effect/Scheduler"
import { LogClock } from "../../../node/runtime/cluster/ReadinessLogger.ts"
import * as Readiness from "../../../node/runtime/cluster/Readiness.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { names as serviceNames } from "../../../node/kv/Services.ts"
import { allAddress } from "../../../service/nats/Subjects.ts"
import type { Defect, ReadinessChange } from "../../history/History.ts"
import * as Disks from "../../world/nodes/Disks.ts"
import { type DefectDetails, exception, Inspector, violation } from "../../world/nodes/Inspector.ts"
import * as Invariants from "../../world/nodes/Invariants.ts"
import { nodeSeed } from "../../world/network/MessageNames.ts"
import { NodeClock } from "../../world/time/NodeClock.ts"
import * as LayerNodes from "../../world/nodes/LayerNodes.ts"
import { deriveRng } from "../../world/Rng.ts"
import type { VirtualTime } from "../../world/time/VirtualTime.ts"
import type { Backend } from "../Driver.ts"
import type * as Scenario from "../Scenario.ts"
import * as RealWork from "./RealWork.ts"

/** Options for the backend. */
export interface Options<A, E, R> {
  readonly nodes: ReadonlyArray<NodeId>
  readonly parts: Layer.Layer<A, E, R>
  readonly scenario: Scenario.Scenario
  readonly hasDisks: boolean
}

/** Records a defect at a node. `from` is the sender of the message that the node was handling. */
type RecordDefect = (node: NodeId, details: DefectDetails, from?: NodeId) => void

/** Records the exceptions of nodes, the invariants that their steps violate, and the changes of their readiness. */
const observeSteps = (
  nodes: ReadonlyArray<NodeId>,
  time: VirtualTime,
  inspector: Inspector,
  record: RecordDefect,
  changes: Array<ReadinessChange>
): LayerNodes.Observe => {
  const known = new Set([...nodes, ...serviceNames, allAddress])
  return (node, hasHeardFrom, isKilled) => {
    const mayWriteTo = (name: NodeId) => known.has(name) || hasHeardFrom(name)
    return (before, turn, after, resolved) => {
      const readiness = after.health?.readiness
      if (readiness !== undefined && !Readiness.equals(readiness, before.health?.readiness)) {
        changes.push({ node, at: time.now, isReady: Readiness.isReady(readiness), reason: readiness.reason })
      }
      // First, so that every defect of this step shows the node's new state.
      const inspected = isKilled() ? [] : inspector.onStep(node, after.slices, resolved)
      for (const action of turn.actions) {
        if (action._tag === "Defect") record(node, exception(action.what, action.thrown), action.from)
      }
      for (const text of Invariants.violations(before, turn, after, mayWriteTo)) record(node, violation(text))
      for (const details of Invariants.checkComponents(before, after, resolved)) record(node, details)
      for (const details of inspected) record(node, details)
    }
  }
}

/** Makes the backend. Its nodes stop when the scope closes. */
export const make = Effect.fnUntraced(function* <A, E, R>(
  { hasDisks, nodes, parts, scenario }: Options<A, E, R>,
  time: VirtualTime
) {
  const { seed, sync_time: maxSyncMs = 0 } = scenario
  const defects: Array<Defect> = []
  const readiness: Array<ReadinessChange> = []
  const memoryLimits = new Map<NodeId, number>()
  const clocks = new Map<NodeId, NodeClock>()
  for (const [index, node] of nodes.entries()) {
    clocks.set(node, new NodeClock(time, yield* deriveRng(seed, `clock/${nodeSeed(scenario, index)}`), scenario))
  }
  const inspector = new Inspector(nodes, time)
  const record: RecordDefect = (node, { stack, text, where }, from) =>
    void defects.push({ node, at: time.now, where, from, text, stack, ...inspector.linesFor(node, text) })
  const onError = (node: NodeId, { message }: Error) => record(node, { where: "journal", text: message, stack: [] })
  const realWork = yield* RealWork.make(time)
  const { checkInitial, failure, start } = yield* LayerNodes.make({
    nodes,
    parts,
    seed,
    nodeSeeds: scenario.node_seeds,
    time,
    memoryLimitBytes: (node) => memoryLimits.get(node) ?? Infinity,
    failureTimeoutMs: scenario.failure_timeout,
    observe: observeSteps(nodes, time, inspector, record, readiness),
    onDefect: (node, { thrown, what }) => record(node, exception(what, thrown)),
    onKill: (node) => inspector.onKill(node),
    clock: (node, gate) => clocks.get(node)?.service(gate),
    disks: hasDisks
      ? yield* Disks.make({ nodes, seed, nodeSeeds: scenario.node_seeds, time, maxSyncMs, onError })
      : undefined
  }).pipe(Effect.provideService(Scheduler.Scheduler, realWork.scheduler), Effect.provideService(LogClock, time.clock()))
  const backend: Backend<Effect.Error<typeof failure>> = {
    start,
    setClock: (node, error) => clocks.get(node)?.set(error),
    setMemoryLimit: (node, bytes) => void memoryLimits.set(node, bytes),
    hasBroker: scenario.publish === true,
    defects,
    diagnostics: () => {
      checkInitial()
      const { descriptions } = inspector
      return {
        isSimulated: true,
        ...(scenario.publish === true && { readiness }),
        ...(descriptions.length > 0 && { descriptions })
      }
    },
    failure: Effect.raceFirst(failure, realWork.failure)
  }
  return backend
})
