/**
 * Pins the timing of a run: replaces the network's latency by a `late` fate for each message, so that all messages keep
 * their arrival times.
 *
 * With latency, a message waits behind others in its receiver's inbox, so a failure may depend on requests that have
 * nothing to do with it. A message that a fate delays blocks no other message. So once every delay is a fate, requests
 * can be removed independently.
 */
import * as Arr from "effect/Array"
import * as Struct from "effect/Struct"
import { descriptorOf, type Kind } from "../faults/Fault.ts"
import type { History, Transmission } from "../history/History.ts"
import { type Cause, defaultId, keyOf, type MessageFate, type TimedFault } from "../history/Inputs.ts"
import { durationOf, excerpt, idOf } from "./Edits.ts"
import type { Script } from "./Script.ts"
import * as Zones from "../history/Zones.ts"

/** When the messages of a run arrived. */
export interface Timing {
  /** For each request by its id, when it reached its node, in ms since the start of the workload. */
  readonly arrivals: ReadonlyMap<Cause, number>
  /** Fates that reproduce the transit time, loss or duplication of each message among nodes and services. */
  readonly fates: ReadonlyArray<MessageFate>
  /** For each of those messages by its key, when it was sent, in ms since the start of the workload. */
  readonly departures: ReadonlyMap<string, number>
}

const networkFaults: ReadonlySet<string> = new Set<Kind>(["partition", "one-way", "loss", "duplicate", "reorder"])

/** The faults of a script that fates cannot replace. */
export const withoutNetworkFaults = ({ faults }: Script): ReadonlyArray<TimedFault> =>
  faults.filter(({ fault }) => !networkFaults.has(descriptorOf(fault).name))

/** Added to the time of a request that waited behind a message, so that the replay keeps the two in that order. */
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

const messagesOf = ({ inputs, lastRequestsAt, operations, transmissions }: History): Omit<Timing, "arrivals"> => {
  const { begunAt = 0 } = inputs ?? {}
  const endMs = operations.reduce((latest, { completed }) => Math.max(latest, completed), lastRequestsAt)
  // A message that was still in flight at the end is delayed beyond the end. It must not become a lost message, because
  // the nodes may not promise to survive a loss.
  const transitOf = (message: Transmission): number =>
    (message.fate._tag === "InFlight" ? Math.max(endMs, message.sent) + 1 : (arrivalOf(message) ?? Infinity)) -
    message.sent
  const copies = transmissions.flatMap((message) => {
    const { cause, dest, nth = 1, sent, src, type } = message
    const isScripted = cause !== undefined && sent >= begunAt && sent < lastRequestsAt
    return isScripted ? [{ name: { cause, src, dest, type, nth }, at: sent - begunAt, delay: transitOf(message) }] : []
  })
  const fates = Object.values(Arr.groupBy(copies, ({ name }) => keyOf(name))).flatMap((same): Timing["fates"] => {
    const [{ name }] = same
    const [first, ...others] = same.flatMap(({ delay }) => (delay < Infinity ? [delay] : [])).toSorted((a, b) => a - b)
    if (first === undefined) return [{ fate: "lost", ...name }]
    return [
      ...(first > 0 ? [{ fate: "late" as const, ...name, delay: first }] : []),
      ...others.map((delay) => ({ fate: "twice" as const, ...name, delay }))
    ]
  })
  return { fates, departures: new Map(copies.map(({ at, name }) => [keyOf(name), at])) }
}

/** The timing of a run. */
export const fromHistory = (history: History): Timing => ({ arrivals: arrivalsOf(history), ...messagesOf(history) })

/** Replaces the latency and the network faults of a script by the timing that its run had. */
export const pin = (script: Script, { arrivals, fates }: Timing): Script => {
  const requests = script.requests.map((request) => {
    const { at, node, id = defaultId(node, at) } = request
    return { ...request, id, at: arrivals.get(id) ?? at }
  })
  return {
    ...Struct.omit(script, ["latency", "latency_dist", ...Zones.settingNames]),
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

/** Moves moments apart, so that there is at least a margin between any two. The first stays where it is. */
const spreadOut = (moments: ReadonlyArray<number>, marginMs: number): ((moment: number) => number) => {
  const moved = new Map<number, number>()
  let last = -Infinity
  let now = 0
  for (const moment of [...new Set(moments)].toSorted((a, b) => a - b)) {
    now = last === -Infinity ? moment : now + Math.max(marginMs, moment - last)
    moved.set(moment, Math.round(now))
    last = moment
  }
  return (moment) => moved.get(moment) ?? moment
}

/**
 * Like {@link pin}, but keeps only the fates of messages that the script's requests caused, and moves arrivals
 * `marginMs` apart. Arrivals then keep their order in real time, even if they were only a millisecond apart.
 */
export const pinAndStretch = (script: Script, timing: Timing, marginMs: number): Script => {
  const pinned = pin(script, timing)
  const requestedAt = new Map(pinned.requests.map((request) => [idOf(request), request.at]))
  const messages = pinned.fates
    .filter(({ cause, delay = 0, fate }) => requestedAt.has(cause) && (fate !== "late" || delay > noiseMs))
    .map((fate) => {
      const sentAt = timing.departures.get(keyOf(fate)) ?? 0
      return { fate, sentAt, arrivedAt: sentAt + (fate.delay ?? 0) }
    })
  const delivered = messages.filter(({ fate }) => fate.delay !== undefined)
  const move = spreadOut(
    [
      ...requestedAt.values(),
      ...delivered.map(({ arrivedAt }) => arrivedAt),
      ...pinned.faults.flatMap(({ from, to }) => [from, to])
    ],
    marginMs
  )
  const byCause = Arr.groupBy(delivered, ({ fate }) => `cause ${fate.cause}`)
  const fates = messages.map(({ arrivedAt, fate, sentAt }) => {
    if (fate.delay === undefined) return fate
    // A message is sent in reaction to an earlier arrival. Moving that arrival already moves the time of sending.
    const earlier = (byCause[`cause ${fate.cause}`] ?? []).filter((one) => one.arrivedAt < sentAt)
    const triggeredAt = Math.max(requestedAt.get(fate.cause) ?? 0, ...earlier.map((one) => one.arrivedAt))
    const stretchedMs = move(arrivedAt) - move(triggeredAt) - (sentAt - triggeredAt)
    return { ...fate, delay: Math.round(Math.max(fate.delay, Math.min(stretchedMs, maxStretchedDelayMs))) }
  })
  const requests = pinned.requests.map((request) => ({ ...request, at: move(request.at) }))
  const faults = pinned.faults.map((timed) => ({ ...timed, from: move(timed.from), to: move(timed.to) }))
  return excerpt(
    { ...pinned, requests, faults, fates },
    requests.toSorted((a, b) => a.at - b.at)
  )
}
