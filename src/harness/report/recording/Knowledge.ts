/**
 * Derives from a recording's messages which nodes know which values at which times. Times in µs.
 */
import * as Trace from "../../checker/propagation/Trace.ts"
import type { Recording } from "./Recording.ts"

/** A time interval on one node. */
export interface Span extends Trace.Interval {
  readonly node: number
  /** From this time on, it is unknown whether the node still held the value. Default: it did until `to`. */
  readonly unknownFrom?: number
}

/** The intervals during which nodes held a value. A node that lost its state may have several. */
export const holdings = ({ messages, values }: Recording, value: number): ReadonlyArray<Span> => {
  const { deliveries = [], losses = [] } = values[value] ?? {}
  return [
    ...deliveries.flatMap((index) => messages[index] ?? []).map(({ ended, to }) => ({ node: to, from: ended })),
    ...losses.flatMap(({ node, shownAt }) => (shownAt === undefined ? [] : [{ node, from: shownAt }]))
  ]
    .toSorted((a, b) => a.from - b.from)
    .map(({ from, node }) => {
      const { at: to = Infinity, unknownFrom } = losses.find((loss) => loss.node === node && loss.at >= from) ?? {}
      return { node, from, to, ...(unknownFrom !== undefined && { unknownFrom }) }
    })
}

/** The intervals during which nodes lacked a value that some node had learned. */
const gaps = (recording: Recording, value: number): ReadonlyArray<Span> => {
  const held = holdings(recording, value)
  const start = held[0]?.from
  if (start === undefined) return []
  const since = Array.from({ length: recording.nodeCount }, () => start)
  // A sentinel per node, which closes the gap of a node that still lacks the value at the end.
  const sentinels = Array.from(since.keys(), (index): Span => ({ node: index, from: Infinity, to: Infinity }))
  const found: Array<Span> = []
  for (const { from, node, to } of [...held, ...sentinels]) {
    const lacking = since[node] ?? start
    if (lacking < from) found.push({ node, from: lacking, to: from })
    since[node] = to
  }
  return found
}

/** When a value's propagation started and finished. */
export interface Spread {
  /** When a client broadcast it. A paused node may have read that request much later. */
  readonly start: number
  /** When every node had learned it; infinite if some node never did, or lacks it at the end. */
  readonly everywhere: number
}

/** Computes when a value's propagation started and finished; undefined if no node ever learned it. */
export const spread = ({ messages, nodeCount, values }: Recording, value: number): Spread | undefined => {
  const { deliveries = [], missing = [], sentAt: start = 0 } = values[value] ?? {}
  const had = new Set<number>()
  let everywhere = Infinity
  for (const delivery of deliveries) {
    const { ended = 0, to = 0 } = messages[delivery] ?? {}
    // That was an earlier attempt, which every node has lost.
    if (ended < start) continue
    had.add(to)
    if (had.size === nodeCount && missing.length === 0) everywhere = Math.min(everywhere, ended)
  }
  return had.size === 0 ? undefined : { start, everywhere }
}

/** When every node had all values that were broadcast by `moment`. Those that never reached every node are ignored. */
export const convergedAt = (recording: Recording, moment: number): number => {
  const values = [...recording.values.keys()].flatMap((value) => {
    const { everywhere = Infinity, start = Infinity } = spread(recording, value) ?? {}
    return everywhere === Infinity
      ? []
      : [{ start, gaps: [{ from: start, to: everywhere }, ...gaps(recording, value)] }]
  })
  return Trace.convergedAt(values, moment)
}

/** When the last value that a node had lost was back at that node; infinite if one never was. */
export const regainedAt = (recording: Recording): number =>
  recording.values
    .flatMap(({ losses }, value) =>
      losses.length === 0
        ? []
        : gaps(recording, value).filter(({ from, node }) =>
            losses.some((loss) => loss.node === node && loss.at === from)
          )
    )
    .reduce((latest, { to }) => Math.max(latest, to), 0)

/** A node's lag during an interval: how many values it has lacked for over a second. */
export interface Lag {
  readonly from: number
  readonly to: number
  readonly count: number
}

const lagThresholdUs = 1_000_000

/** Each node's lag over time, as intervals in which it is not zero. */
export const lags = (recording: Recording): ReadonlyArray<ReadonlyArray<Lag>> => {
  const { end, nodeCount, values } = recording
  const changes = Array.from({ length: nodeCount }, (): Array<readonly [at: number, by: number]> => [])
  for (const value of values.keys()) {
    for (const { from, node, to } of gaps(recording, value)) {
      const since = from + lagThresholdUs
      const until = Math.min(to, end)
      if (since < until) changes[node]?.push([since, 1], [until, -1])
    }
  }
  return changes.map((ofNode) => {
    const found: Array<Lag> = []
    let count = 0
    let from = 0
    for (const [at, by] of ofNode.toSorted(([a], [b]) => a - b)) {
      if (count > 0 && at > from) found.push({ from, to: at, count })
      count += by
      from = at
    }
    return found
  })
}
