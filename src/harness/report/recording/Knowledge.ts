/**
 * Which nodes know which values when, as the messages of a run tell it.
 */
import type { FaultSpan, Recording } from "./Recording.ts"

/** A time in the run of a node. It is infinite at its end if it lasts until the end of the run. */
export interface Span {
  readonly node: number
  readonly from: number
  readonly to: number
}

/** When nodes knew a value. A node that lost its memory may be there more than once. */
export const holdings = ({ faults, messages, values }: Recording, value: number): ReadonlyArray<Span> => {
  const lapses = faults.filter(({ isAmnesia }) => isAmnesia)
  const forgets =
    (node: number, since: number) =>
    ({ from, nodes }: FaultSpan): boolean =>
      from >= since && nodes.includes(node)
  return (values[value]?.lessons ?? []).flatMap((lesson) => {
    const message = messages[lesson]
    if (message === undefined) return []
    const { ended: from, to: node } = message
    return [{ node, from, to: lapses.find(forgets(node, from))?.from ?? Infinity }]
  })
}

/** When nodes lacked a value that some node had learned. */
const gaps = (recording: Recording, value: number): ReadonlyArray<Span> => {
  const held = holdings(recording, value)
  const start = held[0]?.from
  if (start === undefined) return []
  const since = Array.from({ length: recording.nodeCount }, () => start)
  // What a node still lacks at the end ends with this.
  const never = Array.from(since.keys(), (place): Span => ({ node: place, from: Infinity, to: Infinity }))
  const found: Array<Span> = []
  for (const { from, node, to } of [...held, ...never]) {
    const lacking = since[node] ?? start
    if (lacking < from) found.push({ node, from: lacking, to: from })
    since[node] = to
  }
  return found
}

/** How a value spread. */
export interface Spread {
  /** When the first node learned it. */
  readonly start: number
  /** When every node had learned it; infinite if some node never did, or lacks it at the end. */
  readonly everywhere: number
}

/** How a value spread; undefined if no node ever learned it. */
export const spread = ({ messages, nodeCount, values }: Recording, value: number): Spread | undefined => {
  const { lessons = [], missing = [] } = values[value] ?? {}
  const had = new Set<number>()
  let [start, everywhere] = [Infinity, Infinity]
  for (const lesson of lessons) {
    const { ended = 0, to = 0 } = messages[lesson] ?? {}
    start = Math.min(start, ended)
    had.add(to)
    if (had.size === nodeCount && missing.length === 0) everywhere = Math.min(everywhere, ended)
  }
  return had.size === 0 ? undefined : { start, everywhere }
}

/**
 * From a moment on, when every node first had all values that any node had by then. Values that never were at every node do not
 * count.
 */
export const wholeFrom = (recording: Recording, moment: number): number => {
  const lacking = [...recording.values.keys()].flatMap((value) => {
    const { everywhere = Infinity, start = Infinity } = spread(recording, value) ?? {}
    return start > moment || everywhere === Infinity ? [] : gaps(recording, value)
  })
  return lacking
    .toSorted((a, b) => a.from - b.from)
    .reduce((whole, { from, to }) => (from <= whole ? Math.max(whole, to) : whole), moment)
}

/** How many values a node has lacked for over a second, during some time. */
export interface Lack {
  readonly from: number
  readonly to: number
  readonly count: number
}

const second = 1_000_000

/** For each node, how many values it has lacked for over a second, over time; only where it lacks any. */
export const lacks = (recording: Recording): ReadonlyArray<ReadonlyArray<Lack>> => {
  const { end, nodeCount, values } = recording
  const changes = Array.from({ length: nodeCount }, (): Array<readonly [at: number, by: number]> => [])
  for (const value of values.keys()) {
    for (const { from, node, to } of gaps(recording, value)) {
      const [since, until] = [from + second, Math.min(to, end)]
      if (since < until) changes[node]?.push([since, 1], [until, -1])
    }
  }
  return changes.map((ofNode) => {
    const found: Array<Lack> = []
    let [count, from] = [0, 0]
    for (const [at, by] of ofNode.toSorted(([a], [b]) => a - b)) {
      if (count > 0 && at > from) found.push({ from, to: at, count })
      count += by
      from = at
    }
    return found
  })
}
