/**
 * What can be done to a run, by hand or by its scenario. What cannot be done is refused before anything happens.
 */
import * as Effect from "effect/Effect"
import { textOf } from "../../node/Defect.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { shortList } from "../../text/Words.ts"
import type { Asked, Workload } from "../workload/Workload.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import { descriptorOf } from "../faults/Fault.ts"
import type { Fault, Operation } from "../history/History.ts"
import type { Scenario, TimedRequest } from "./Scenario.ts"

const refuse = (text: string) => new InvalidOptions({ message: text })

const stranger = (node: NodeId, nodes: ReadonlyArray<NodeId>): string =>
  `${node} is no node of this cluster; its nodes are ${shortList(nodes)}`

/** Why a fault cannot be done to these nodes; undefined if it can. */
const flawOf = (fault: Fault, nodes: ReadonlyArray<NodeId>): string | undefined => {
  const deed = descriptorOf(fault)
  if (deed.invalidReason !== undefined) return deed.invalidReason
  const isNode = new Set(nodes)
  const unknown = deed.nodes.find((node) => !isNode.has(node))
  return unknown === undefined ? undefined : stranger(unknown, nodes)
}

/** Fails if a fault cannot be done to these nodes. */
export const validateFault = (fault: Fault, nodes: ReadonlyArray<NodeId>): Effect.Effect<void, InvalidOptions> => {
  const flaw = flawOf(fault, nodes)
  return flaw === undefined ? Effect.void : Effect.fail(refuse(`${fault._tag}: ${flaw}`))
}

/** The request as a client makes it. Fails if there is no such node, or if the workload has no such request. */
export const asked = <Op extends Operation>(
  { ask, name }: Pick<Workload<Op>, "ask" | "name">,
  nodes: ReadonlyArray<NodeId>,
  { node, request }: Pick<TimedRequest, "node"> & { readonly request: Op["request"] }
): Effect.Effect<Asked<Op>, InvalidOptions> => {
  if (!nodes.includes(node)) return Effect.fail(refuse(stranger(node, nodes)))
  if (ask === undefined)
    return Effect.fail(refuse(`the workload ${name} takes no requests by hand; make it by Workload.make`))
  return Effect.try({ try: () => ask(request), catch: (thrown) => refuse(textOf(thrown)) })
}

/**
 * Fails if something cannot be done: if a fault names a node that is not there or puts one into two groups, is too strong, does
 * not end after it begins, or if anything is to begin when the run is over.
 */
export const validate = Effect.fnUntraced(function* (scenario: Scenario, nodes: ReadonlyArray<NodeId>) {
  const last = scenario.time_limit + scenario.quiet
  const late = (at: number) =>
    at < last
      ? undefined
      : `begins at ${at} ms, but the last requests are made at ${last} ms; begin earlier, or raise time_limit or quiet`
  for (const [index, { fault, from, to }] of scenario.faults.entries()) {
    const order =
      from >= 0 && from < to ? undefined : `lasts from ${from} to ${to} ms; from must be at least 0 and before to`
    const flaw = order ?? late(from) ?? flawOf(fault, nodes)
    if (flaw !== undefined) return yield* refuse(`faults.${index} (${fault._tag}): ${flaw}`)
  }
  for (const [index, { at }] of (scenario.requests ?? []).entries()) {
    const flaw = at >= 0 ? late(at) : `is made at ${at} ms; at must be at least 0`
    if (flaw !== undefined) return yield* refuse(`requests.${index}: ${flaw}`)
  }
})
