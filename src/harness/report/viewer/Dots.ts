/**
 * What the dots of the timeline stand for: broadcast values if they can be traced, and otherwise requests. A recording
 * has only one of the two, so a dot is an index into either `values` or `operations`. Times in µs.
 */
import { spread } from "../recording/Knowledge.ts"
import type { Message, Recording } from "../recording/Recording.ts"

/**
 * How a dot is coloured, in the order of drawing: a request or broadcast that did not succeed, which is often harmless;
 * anything normal; a value that never reached every node; a request that is evidence of a failure.
 */
export const tones = ["failed", "plain", "late", "suspect"] as const

/** A dot on the timeline: x is when a value or request started, y how long it took. */
export interface Dot {
  readonly from: number
  /** Infinite if the value never reached every node, or the request timed out. */
  readonly to: number
  readonly tone: (typeof tones)[number]
}

/** All that the viewer does differently for values and for requests. */
const values = {
  dots: (recording: Recording): ReadonlyArray<Dot> =>
    recording.values.map(({ deliveries, sentAt: from }, index) => {
      const to = spread(recording, index)?.everywhere ?? Infinity
      return { from, to, tone: to < Infinity ? "plain" : deliveries.length === 0 ? "failed" : "late" }
    }),
  /** The minimum range of the y axis. A healthy run would look slow if its slowest dot were always at the top. */
  minRangeUs: 1_000_000,
  /** Whether a message is highlighted in a time range that has `count` messages. */
  standsOut: ({ carried }: Message, _count: number): boolean => carried.length > 0,
  /** The y axis's label for the dots that never finished, and its class. */
  unfinished: ({ isAbortedEarly }: Recording): [string, string] => [isAbortedEarly ? "not yet" : "never", "alert"],
  none: "No client broadcast a value.",
  legend: "A dot is a value that a client broadcast: the higher, the longer until every node had it.",
  arrows: (isRange: boolean): string =>
    `Blue arrows ${isRange ? "carried values" : "delivered the value to a node that lacked it"}. ` +
    "Red ones were dropped. Other messages are faint.",
  priority: "lack the value or got it first"
}

const requests: typeof values = {
  dots: ({ operations, suspects }) => {
    const evidence = new Set(suspects.map(({ operation }) => operation))
    return operations.map(({ from, isTimedOut, reason, to }, index) => ({
      from,
      to: isTimedOut ? Infinity : to,
      tone: evidence.has(index) ? "suspect" : reason === -1 ? "plain" : "failed"
    }))
  },
  minRangeUs: 10_000,
  // All messages matter alike. More than 400 are drawn faint, so that they do not hide each other.
  standsOut: (_, count) => count <= 400,
  unfinished: () => ["no reply", "faint"],
  none: "No client sent a request.",
  legend: "A dot is a request of a client: the higher, the longer until it was answered.",
  arrows: () =>
    "A bar is a client's request until its reply. Arrows are messages among nodes and services; red ones were dropped.",
  priority: "are evidence of a failure"
}

/** What the dots of a run stand for. */
export const kindOf = ({ isReadable }: Recording): typeof values => (isReadable ? values : requests)

/** How many dots a run has. */
export const dotCount = (recording: Recording): number => recording.values.length + recording.operations.length
