/**
 * Validates scripted and manual faults and requests, so that invalid ones are rejected before they have any effect.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { textOf } from "../../node/runtime/diagnostics/Defect.ts"
import type { NodeId, Tagged } from "../../node/protocol/Message.ts"
import { names as serviceNames } from "../../node/kv/Services.ts"
import { number, shortList } from "../../node/text/Words.ts"
import type { Asked, Workload } from "../workload/Workload.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import { brokerKinds, descriptorOf } from "../faults/Fault.ts"
import type { Fault, Operation } from "../history/History.ts"
import * as Requests from "./Requests.ts"
import type { ClientRequest, MessageFate, Scenario, TimedRequest } from "./Scenario.ts"
import type * as Zones from "../history/Zones.ts"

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

/** Why a scenario cannot have this kind of fault; undefined if it can. */
export const unsupportedReason = (kind: string, { publish }: Pick<Scenario, "publish">): string | undefined =>
  brokerKinds.some((one) => one === kind) && publish !== true
    ? `${kind} needs a broker; without one, init fixes the members and nodes write to each other directly; add --publish (publish: true)`
    : undefined

/** The kinds of the faults of a scenario, random and scripted. */
export const faultKinds = ({
  faults,
  nemesis = []
}: Pick<Scenario, "faults"> & { readonly nemesis?: ReadonlyArray<string> }): ReadonlyArray<string> => [
  ...nemesis,
  ...faults.map(({ fault }) => descriptorOf(fault).name)
]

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
  workload: Workload<Op>,
  nodes: ReadonlyArray<NodeId>,
  { node, request }: Pick<TimedRequest, "node"> & { readonly request: Tagged }
): Effect.Effect<Asked<Op>, InvalidOptions> => {
  const { ask, name } = workload
  if (!nodes.includes(node)) return Effect.fail(refuse(unknownNode(node, nodes)))
  if (ask === undefined)
    return Effect.fail(refuse(`the workload ${name} takes no requests by hand; make it by Workload.make`))
  return Effect.try({ try: () => ask(request), catch: (thrown) => refuse(textOf(thrown)) }).pipe(
    // A program gives a decoded request, such as one with a Set. A script has the request's JSON form.
    Effect.catch((refusal) =>
      Effect.try({ try: () => ask(Result.getOrThrow(Requests.decode(workload, { ...request }))), catch: () => refusal })
    ),
    Effect.map((asked) => Requests.withUnknownFields(asked, request))
  )
}

/** Fails if a scenario has only one of the two settings for zones. */
export const validateZones = ({ zone_latency, zones }: Zones.Zones): Effect.Effect<void, InvalidOptions> => {
  if ((zones === undefined) === (zone_latency === undefined)) return Effect.void
  return zones === undefined
    ? refuse("a latency between zones needs zones; add --zones (zones)")
    : refuse("zones need a latency between them; add --zone-latency (zone_latency)")
}

/**
 * Fails if a scripted fault names an unknown node, puts a node into two groups, has parameters out of range or does not
 * end after it begins, if a fault or request is scheduled after the run, or if the cluster cannot have a kind of fault.
 */
export const validate = Effect.fnUntraced(function* (
  scenario: Omit<Scenario, "nemesis"> & { readonly nemesis?: ReadonlyArray<string> },
  nodes: ReadonlyArray<NodeId>
) {
  yield* validateZones(scenario)
  for (const kind of faultKinds(scenario)) {
    const reason = unsupportedReason(kind, scenario)
    if (reason !== undefined) return yield* refuse(reason)
  }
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

/** The scenario settings that the validity of a scripted request or per-message fault depends on. */
type Limits = Pick<Scenario, "concurrency" | "quiet" | "time_limit">

/** The number of clients is limited, because even an unused client is created at the start and makes final requests. */
const maxClientsPerNode = 10_000

/** Why a scripted request is invalid, as "field: problem"; undefined if it is valid. */
export const invalidRequestReason = <Op extends Operation>(
  { at, client, node, request }: ClientRequest,
  workload: Workload<Op>,
  nodes: ReadonlyArray<NodeId>,
  { concurrency = maxClientsPerNode * nodes.length, quiet, time_limit }: Limits
): string | undefined => {
  const index = nodes.indexOf(node)
  if (index === -1) return `node: ${unknownNode(node, nodes)}`
  if (!(at >= 0 && at < time_limit + quiet)) {
    return `at: is ${at}; it must be at least 0, and before the final requests at ${time_limit + quiet} ms, or raise time_limit`
  }
  const count = Math.ceil((concurrency - index) / nodes.length)
  if (!(Number.isInteger(client) && client >= 0 && client < count)) {
    return `client: is ${client}, but concurrency allows ${node} ${number(count)}, which count from 0`
  }
  if (request !== undefined) return Result.getOrUndefined(Result.flip(Requests.decode(workload, request)))
  return workload.converse === undefined ? `request: is missing, as in {"type": "read"}` : undefined
}

/** Why a per-message fault is invalid, as "field: problem"; undefined if it is valid. */
const invalidFateReason = (
  { delay, dest, fate, src }: MessageFate,
  nodes: ReadonlyArray<NodeId>
): string | undefined => {
  for (const [field, name] of Object.entries({ src, dest })) {
    if (!nodes.includes(name) && !serviceNames.includes(name)) return `${field}: ${unknownNode(name, nodes)}`
  }
  if (fate === "late" && delay === undefined) return "delay: is missing; it says how many ms late the message is"
  if (fate === "lost" && delay !== undefined) return "delay: a lost message has none"
  return delay === undefined || (delay >= 0 && delay < Infinity)
    ? undefined
    : `delay: is ${delay}; it must be at least 0`
}

/** Fails if an entry of the scenario's `client_requests` or `fates` (per-message faults) is invalid. */
export const validateInputs = Effect.fnUntraced(function* <Op extends Operation>(
  scenario: Limits & Pick<Scenario, "client_requests" | "fates">,
  workload: Workload<Op>,
  nodes: ReadonlyArray<NodeId>
) {
  for (const [index, request] of (scenario.client_requests ?? []).entries()) {
    const reason = invalidRequestReason(request, workload, nodes, scenario)
    if (reason !== undefined) return yield* refuse(`client_requests.${index}.${reason}`)
  }
  for (const [index, fate] of (scenario.fates ?? []).entries()) {
    const reason = invalidFateReason(fate, nodes)
    if (reason !== undefined) return yield* refuse(`fates.${index}.${reason}`)
  }
})
