/**
 * Checks that a key does not go missing at a process that has returned it. A replica may return an old value, but must
 * not wrongly report that the key is absent.
 *
 * The key may be absent once every put that the process has returned can have been removed or have expired. It may also
 * be absent during a mask: for a short time after a removal, a node hides the older versions that it still holds.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import {
  type Event,
  formatPut,
  type KeyHistory,
  type MapOperation,
  type Observation,
  type Put,
  type Read,
  type Remove,
  roundingMs
} from "./KeyHistory.ts"

/** A mask lasts this long at most. */
const maxMaskMs = 10_000

/** What the check needs besides the history of a key. */
export interface Context {
  readonly disturbances: Disturbances
  /** See `Causality.earliestEnds`. */
  readonly endOf: (put: Put) => number
}

/** A put, and the operation that has shown it. */
interface Witness {
  readonly put: Put
  readonly by: MapOperation
}

const isExpired = ({ invoked, request: { ttl_ms = Infinity } }: Put, atMs: number): boolean =>
  invoked + ttl_ms - roundingMs <= atMs

/** Tracks what one node has returned for one key. Give it that node's successful operations in order of completion. */
class Reader {
  readonly anomalies: Array<Anomaly> = []
  readonly #context: Context
  readonly #removals: ReadonlyArray<Remove>
  /** Among the puts that the node's current process has returned, the put whose earliest possible end is latest. */
  #witness: Witness | undefined
  /** How many removals are used up: they have explained a mask at this node, or are too old. Each explains one mask. */
  #usedRemovals = 0
  #maskedUntilMs = -Infinity

  constructor(context: Context, removals: ReadonlyArray<Remove>) {
    this.#context = context
    this.#removals = removals
  }

  onShown(put: Put, by: MapOperation): void {
    const { endOf } = this.#context
    const witness = this.#witnessAt(by)
    if (witness === undefined || endOf(put) > endOf(witness.put)) this.#witness = { put, by }
  }

  onRead({ entries, held, puts, read }: Observation): void {
    for (const [put] of puts) this.onShown(put, read)
    if (entries.length > 0) return
    const hidden = [...(held ?? [])].find((put) => !isExpired(put, read.completed))
    if (hidden !== undefined) {
      if (this.#mayBeMasked(read)) return
      const why = this.#removals.length === 0 ? "nobody has removed the key" : "no removal can still mask it"
      const text = `${formatPut(hidden)}; ${read.node} holds it at #2 but shows no value, though ${why}`
      return void this.anomalies.push({
        name: "hidden-key",
        text,
        requests: [hidden, read],
        value: hidden.request.value
      })
    }
    const witness = this.#witnessAt(read)
    if (witness === undefined || witness.by.completed >= read.invoked || this.#mayHaveEnded(witness, read)) return
    // A `map_get` that lists no version shows that nothing is masked.
    const holdsNothing = read.f === "map_get" && read.reply?.versions.length === 0
    if (holdsNothing || !this.#mayBeMasked(read)) this.#reportVanished(witness, read, "shows no value")
  }

  /**
   * Checks a watch event. An event that says that the key is gone implies that the node had some put of the key. In
   * case that put is unknown, `fallback` is the most lenient choice: the put that can have ended first.
   */
  onEvent({ previous, sinceMs, source, type, watch }: Event, fallback: Put | undefined): void {
    if (type === "put") return source?.f === "map_put" ? this.onShown(source, watch) : undefined
    if (this.#removals.some(({ invoked }) => invoked <= watch.completed)) return
    const earlier = this.#witnessAt(watch)
    const witness = [
      earlier !== undefined && earlier.by.completed < sinceMs ? earlier : undefined,
      previous?.f === "map_put" ? { put: previous, by: previous } : undefined,
      fallback && { put: fallback, by: fallback }
    ].find((one) => one !== undefined && !this.#mayHaveEnded(one, watch))
    if (witness !== undefined) this.#reportVanished(witness, watch, `tells a watcher "${type}"`)
  }

  #witnessAt({ completed, node }: MapOperation): Witness | undefined {
    const witness = this.#witness
    return witness && this.#context.disturbances.processEnd(node, witness.by.invoked) > completed ? witness : undefined
  }

  #mayHaveEnded({ put }: Witness, { completed }: Read): boolean {
    return this.#context.endOf(put) - roundingMs <= completed
  }

  /**
   * Whether a mask can hide the key. A removal may arrive at any time after it was made, so the checker assumes that
   * its mask begins at the first read that only a mask can explain.
   */
  #mayBeMasked({ completed, invoked, node }: Read): boolean {
    const { disturbances } = this.#context
    const lastsMs = maxMaskMs + disturbances.delayMs
    // If a mask expires while the node is paused, the node lifts the mask only at its first timer tick after the pause.
    const isLate = this.#usedRemovals > 0 && disturbances.wasPaused(node, invoked - disturbances.delayMs, completed)
    if (invoked <= this.#maskedUntilMs || isLate) return true
    for (let next = this.#removals[this.#usedRemovals]; next !== undefined; next = this.#removals[this.#usedRemovals]) {
      if (next.invoked > completed) break
      this.#usedRemovals++
      const beganMs = next.node === node && next.ending === "ok" ? Math.min(next.completed, completed) : completed
      this.#maskedUntilMs = Math.max(this.#maskedUntilMs, beganMs + lastsMs)
      if (invoked <= this.#maskedUntilMs || disturbances.wasPaused(node, invoked - lastsMs, completed)) return true
    }
    return false
  }

  #reportVanished({ by, put }: Witness, read: Read, what: string): void {
    const shown = by === put ? [] : [by]
    const text =
      `${formatPut(put)}; ${read.node} had shown ${by === put ? "the key" : "it at #2"}, and ${what} at #${shown.length + 2}, ` +
      "though neither it nor a put that replaces it can have been removed or have expired"
    this.anomalies.push({ name: "vanished-key", text, requests: [put, ...shown, read], value: put.request.value })
  }
}

/** The anomalies of the reads and events that miss one key. */
export const check = ({ events, observations, updates }: KeyHistory, context: Context): ReadonlyArray<Anomaly> => {
  const puts = updates.filter((update) => update.f === "map_put")
  const removals = updates.filter((update) => update.f === "map_remove")
  const isAnnounced = updates.some(({ f }) => f === "map_announce")
  const [fallback] = isAnnounced ? [] : puts.toSorted((a, b) => context.endOf(a) - context.endOf(b) || 0)
  const steps = [
    ...puts.flatMap((put) => (put.ending === "ok" ? [{ by: put, apply: (at: Reader) => at.onShown(put, put) }] : [])),
    ...observations.map((one) => ({ by: one.read, apply: (at: Reader) => at.onRead(one) })),
    ...events.map((event) => ({ by: event.watch, apply: (at: Reader) => at.onEvent(event, fallback) }))
  ]
  const readers = new Map<NodeId, Reader>()
  for (const { apply, by } of steps.toSorted((a, b) => a.by.completed - b.by.completed)) {
    const reader = readers.getOrInsertComputed(by.node, () => new Reader(context, removals))
    apply(reader)
  }
  return [...readers.values()].flatMap(({ anomalies }) => anomalies)
}
