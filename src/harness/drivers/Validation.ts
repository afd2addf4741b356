/**
 * Validates scripted and manual faults and requests, so that invalid ones are rejected before they have any effect.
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

const unknownNode = (node: NodeId, nodes: ReadonlyArray<NodeId>): string =>
  `${node} is not a node of this cluster; its nodes are ${shortList(nodes)}`

/** Why a fault is invalid for this cluster; undefined if it is valid. */
const invalidReasonOf = (fault: Fault, nodes: ReadonlyArray<NodeId>): string | undefined => {
  const descriptor = descriptorOf(fault)
  if (descriptor.invalidReason !== undefined) return descriptor.invalidReason
  const isNode = new Set(nodes)
  const unknown = descriptor.nodes.find((node) => !isNode.has(node))
  return unknown === undefined ? undefined : unknownNode(unknown, nodes)
}

/** Fails if a fault is invalid for this cluster. */
export const validateFault = (fault: Fault, nodes: ReadonlyArray<NodeId>): Effect.Effect<void, InvalidOptions> => {
  const reason = invalidReasonOf(fault, nodes)
  return reason === undefined ? Effect.void : Effect.fail(refuse(`${fault._tag}: ${reason}`))
}

/**
 * Converts a request into the form that clients send. Fails if the node is unknown, or the workload has no such
 * request.
 */
export const toAsked = <Op extends Operation>(
  { ask, name }: Pick<Workload<Op>, "ask" | "name">,
  nodes: ReadonlyArray<NodeId>,
  { node, request }: Pick<TimedRequest, "node"> & { readonly request: Op["request"] }
): Effect.Effect<Asked<Op>, InvalidOptions> => {
  if (!nodes.includes(node)) return Effect.fail(refuse(unknownNode(node, nodes)))
  if (ask === undefined)
    return Effect.fail(refuse(`the workload ${name} takes no requests by hand; make it by Workload.make`))
  return Effect.try({ try: () => ask(request), catch: (thrown) => refuse(textOf(thrown)) })
}

/**
 * Fails if a scripted fault names an unknown node, puts a node into two groups, has parameters out of range or does not
 * end after it begins, or if a fault or request is scheduled after the run.
 */
export const validate = Effect.fnUntraced(function* (scenario: Scenario, nodes: ReadonlyArray<NodeId>) {
  const finalAt = scenario.time_limit + scenario.quiet
  const tooLate = (at: number) =>
    at < finalAt
      ? undefined
      : `begins at ${at} ms, but the final requests are made at ${finalAt} ms; begin earlier, or raise time_limit or quiet`
  for (const [index, { fault, from, to }] of scenario.faults.entries()) {
    const order =
      from >= 0 && from < to ? undefined : `lasts from ${from} to ${to} ms; from must be at least 0 and before to`
    const reason = order ?? tooLate(from) ?? invalidReasonOf(fault, nodes)
    if (reason !== undefined) return yield* refuse(`faults.${index} (${fault._tag}): ${reason}`)
  }
  for (const [index, { at }] of (scenario.requests ?? []).entries()) {
    const reason = at >= 0 ? tooLate(at) : `is made at ${at} ms; at must be at least 0`
    if (reason !== undefined) return yield* refuse(`requests.${index}: ${reason}`)
  }
})
