/**
 * Pins the timing of a run: the same arrival times, on a network without latency.
 *
 * With latency, a message waits behind others in its receiver's inbox, so a failure may depend on requests that have nothing to do
 * with it. A late message blocks nothing. So once every delay is a fate, requests can be removed independently.
 */
import * as Arr from "effect/Array"
import * as Struct from "effect/Struct"
import { descriptorOf, type Kind } from "../faults/Fault.ts"
import type { History, Transmission } from "../history/History.ts"
import { type Cause, defaultId, keyOf, type MessageFate, type TimedFault } from "../history/Inputs.ts"
import { durationOf, excerpt } from "./Edits.ts"
import type { Script } from "./Script.ts"

/** When the messages of a run arrived. */
export interface Timing {
  /** For each request by its id, when it reached its node, in ms since the start of the workload. */
  readonly arrivals: ReadonlyMap<Cause, number>
  /** The fates that give each message between servers its whole transit time, or lose it. */
  readonly fates: ReadonlyArray<MessageFate>
}

const networkFaults: ReadonlySet<string> = new Set<Kind>(["partition", "one-way", "loss", "duplicate", "reorder"])

/** The faults of a script that fates cannot replace. */
export const withoutNetworkFaults = ({ faults }: Script): ReadonlyArray<TimedFault> =>
  faults.filter(({ fault }) => !networkFaults.has(descriptorOf(fault).name))

/** A request that waited behind a message must not tie with it. */
const tieBreakMs = 0.001

/** When a message reached its receiver, even one that was down; undefined if it did not. */
const arrivalOf = ({ fate }: Transmission): number | undefined =>
  fate._tag === "Delivered" || (fate._tag === "Dropped" && fate.why === "crash") ? fate.at : undefined

const arrivalsOf = ({ inputs, transmissions }: History): Timing["arrivals"] => {
  const { begunAt = 0, requests = [] } = inputs ?? {}
  const fromClients = transmissions.filter(({ cause }) => cause === undefined)
  const bySend = new Map(fromClients.map((message) => [defaultId(message.dest, message.sent - begunAt), message]))
  return new Map(
    requests.map(({ at, node, id = defaultId(node, at) }) => {
      const message = bySend.get(defaultId(node, at))
      const waitedMs = message === undefined ? 0 : (arrivalOf(message) ?? message.sent) - message.sent
      return [id, waitedMs > 0 ? at + waitedMs + tieBreakMs : at]
    })
  )
}

const fatesOf = ({ inputs, lastRequestsAt, operations, transmissions }: History): Timing["fates"] => {
  const endMs = operations.reduce((latest, { completed }) => Math.max(latest, completed), lastRequestsAt)
  // A message that the run has not waited for is late, not lost: the nodes may not promise to survive a loss.
  const transitOf = (message: Transmission): number =>
    (message.fate._tag === "InFlight" ? Math.max(endMs, message.sent) + 1 : (arrivalOf(message) ?? Infinity)) -
    message.sent
  const copies = transmissions.flatMap((message) => {
    const { cause, dest, nth = 1, sent, src, type } = message
    const isScripted = cause !== undefined && sent >= (inputs?.begunAt ?? 0) && sent < lastRequestsAt
    return isScripted ? [{ name: { cause, src, dest, type, nth }, delay: transitOf(message) }] : []
  })
  return Object.values(Arr.groupBy(copies, ({ name }) => keyOf(name))).flatMap((same): Timing["fates"] => {
    const [{ name }] = same
    const [first, ...others] = same.flatMap(({ delay }) => (delay < Infinity ? [delay] : [])).toSorted((a, b) => a - b)
    if (first === undefined) return [{ fate: "lost", ...name }]
    return [
      ...(first > 0 ? [{ fate: "late" as const, ...name, delay: first }] : []),
      ...others.map((delay) => ({ fate: "twice" as const, ...name, delay }))
    ]
  })
}

/** The timing of a run. */
export const fromHistory = (history: History): Timing => ({ arrivals: arrivalsOf(history), fates: fatesOf(history) })

/** Replaces the latency and the network faults of a script by the timing that its run had. */
export const pin = (script: Script, { arrivals, fates }: Timing): Script => {
  const requests = script.requests.map((request) => {
    const { at, node, id = defaultId(node, at) } = request
    return { ...request, id, at: arrivals.get(id) ?? at }
  })
  return {
    ...Struct.omit(script, ["latency", "latency_dist"]),
    // A request may have arrived after the end of the workload.
    time_limit: requests.reduce((endMs, { at }) => Math.max(endMs, Math.floor(at) + 1), durationOf(script)),
    scatter: 0,
    requests,
    faults: withoutNetworkFaults(script),
    fates
  }
}

/** In real time, every message takes about this long. */
const noiseMs = 2

/** No delay is stretched beyond this, so that correct nodes still finish within the timeouts and the quiet period. */
const maxStretchedDelayMs = 1000

const stretchDelay = (delayMs: number, factor: number): number =>
  Math.round(Math.max(delayMs, Math.min(factor * delayMs, maxStretchedDelayMs)))

/**
 * Pins some requests of a run with their messages, and stretches the time from the first of them by a factor. Events that were a
 * millisecond apart then keep their order in real time.
 */
export const pinAndStretch = (script: Script, timing: Timing, factor: number): Script => {
  const { fates, requests, ...rest } = pin(script, timing)
  const causes = new Set(requests.map(({ id }) => id))
  const from = Math.min(...requests.map(({ at }) => at))
  const stretched = requests.map((request) => ({ ...request, at: Math.round(from + factor * (request.at - from)) }))
  return excerpt(
    {
      ...rest,
      requests: stretched,
      fates: fates
        .filter(({ cause, delay = 0, fate }) => causes.has(cause) && (fate !== "late" || delay > noiseMs))
        .map((fate) => (fate.delay === undefined ? fate : { ...fate, delay: stretchDelay(fate.delay, factor) }))
    },
    stretched.toSorted((a, b) => a.at - b.at)
  )
}
