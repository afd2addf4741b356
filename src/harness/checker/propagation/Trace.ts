/**
 * Traces one value through the messages that carry it, and defines when a cluster has converged.
 *
 * The verdict, the evidence and the viewer all use this module, so they agree. It has no imports, because browsers run
 * it too. Times may have any one unit.
 */

/** A message that was read by its receiver. Nodes are identified by name or by index. */
export interface Arrival {
  readonly from: string | number
  readonly to: string | number
  readonly at: number
  /** Whether the sender is outside the cluster. Default: false. */
  readonly isFromClient?: boolean
}

/** An arrival that brought the value to a node that lacked it. */
export interface Delivery<A> {
  readonly arrival: A
  /** 0 if a client sent it, otherwise the sender's hop plus one. */
  readonly hop: number
}

interface Options<A extends Arrival> {
  /**
   * Whether a message carries the value. `senderLearnedAt` is infinite if the sender lacks the value. It is called only
   * if the receiver lacks the value. Default: every message carries it.
   */
  readonly carries?: (arrival: A, senderLearnedAt: number) => boolean
  /** Whether, by this arrival, the receiver has lost the value that it learned at `learnedAt`. Default: never. */
  readonly hasForgotten?: (arrival: A, learnedAt: number) => boolean
}

/** The deliveries of a value, in time order. Simultaneous arrivals keep their order. */
export const trace = <A extends Arrival>(
  arrivals: ReadonlyArray<A>,
  { carries = () => true, hasForgotten = () => false }: Options<A> = {}
): ReadonlyArray<Delivery<A>> => {
  const deliveries: Array<Delivery<A>> = []
  const latest = new Map<Arrival["to"], Delivery<A>>()
  for (const arrival of arrivals.toSorted((a, b) => a.at - b.at)) {
    const earlier = latest.get(arrival.to)
    if (earlier !== undefined && !hasForgotten(arrival, earlier.arrival.at)) continue
    const sender = latest.get(arrival.from)
    if (!carries(arrival, sender?.arrival.at ?? Infinity)) continue
    const delivery = { arrival, hop: arrival.isFromClient === true ? 0 : (sender?.hop ?? 0) + 1 }
    latest.set(arrival.to, delivery)
    deliveries.push(delivery)
  }
  return deliveries
}

/** A time interval. `to` is infinite if it never ends. */
export interface Interval {
  readonly from: number
  readonly to: number
}

/** The intervals in which some node lacked a value, which has existed since `start`. */
export interface Absence {
  readonly start: number
  readonly gaps: ReadonlyArray<Interval>
}

/**
 * The first time at or after `moment` when no node lacks a value that existed by `moment`; infinite if there is
 * none.
 */
export const convergedAt = (values: ReadonlyArray<Absence>, moment: number): number =>
  values
    .flatMap(({ gaps, start }) => (start <= moment ? gaps.filter(({ to }) => to > moment) : []))
    .toSorted((a, b) => a.from - b.from)
    .reduce((converged, { from, to }) => (from <= converged ? Math.max(converged, to) : converged), moment)
