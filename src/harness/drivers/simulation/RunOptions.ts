/**
 * Checks the options of a simulation, without starting a node.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { names as serviceNames } from "../../../node/kv/Services.ts"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Operation } from "../../history/History.ts"
import type { Workload } from "../../workload/Workload.ts"
import { InvalidOptions } from "../../world/ClusterError.ts"
import * as NodeNames from "../../world/nodes/NodeNames.ts"
import * as Scenario from "../Scenario.ts"
import * as Validation from "../Validation.ts"

/** The options that can be invalid. */
interface Options {
  readonly scenario: Scenario.Scenario
  readonly nodes?: ReadonlyArray<NodeId>
  readonly disks?: boolean
}

/** The kinds of fault after which a node reads its disk. */
export const readsDisk: ReadonlySet<string> = new Set(["crash", "restore", "leave"])

/** Why nodes without disks cannot have the fault `restore`. */
export const noBackups = "restore takes a backup of a disk, and the nodes have none; start with disks: true"

/** Fails if an option is invalid. Returns the node names, and whether the nodes have disks. */
export const resolve = Effect.fnUntraced(function* <Op extends Operation>(options: Options, workload: Workload<Op>) {
  const { scenario } = options
  yield* Effect.mapError(
    Schema.decodeEffect(Scenario.Scenario)(scenario),
    ({ issue }) => new InvalidOptions({ message: `scenario: ${Issue.format(issue)}` })
  )
  const nodes = options.nodes ?? NodeNames.of(scenario)
  yield* NodeNames.validate(nodes, serviceNames)
  if (nodes.length !== scenario.node_count) {
    const message = `nodes: there are ${nodes.length} names, but node_count of the scenario is ${scenario.node_count}; make them equal`
    return yield* new InvalidOptions({ message })
  }
  yield* Validation.validate(scenario, nodes)
  yield* Validation.validateInputs(scenario, workload, nodes)
  const kinds = Validation.faultKinds(scenario)
  const hasDisks = options.disks ?? scenario.disks ?? kinds.some((kind) => readsDisk.has(kind))
  if (!hasDisks && kinds.includes("restore")) return yield* new InvalidOptions({ message: noBackups })
  return { nodes, hasDisks }
})
