/**
 * Follows the versions of one key at one node through its replies, and checks what must hold as long as the node keeps
 * its state:
 *
 * - A version disappears only if it has expired, or if a write can have replaced it.
 * - A version that has gone never returns.
 * - A TTL does not expire early, and is extended only by the time for which the node is down.
 *
 * All nodes must agree in the end. So if one node must keep or drop a version, all nodes must.
 */
import { number } from "../../../node/text/Words.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import {
  type Event,
  formatPut,
  type KeyHistory,
  type MapOperation,
  type Observation,
  type Put,
  roundingMs,
  type Write
} from "./KeyHistory.ts"
import type { Masks } from "./Masks.ts"

/** The evidence that a node holds a put. */
interface Held {
  readonly first: MapOperation
  readonly last: MapOperation
  /** The latest time at which the put expires at this node if the node keeps running, in ms since the start. */
  readonly expiresMs: number
}

/** What the replicas of a key share. */
export interface Context {
  readonly history: KeyHistory
  readonly disturbances: Disturbances
  /** See `Causality.firstReplacements`. */
  readonly replacements: ReadonlyMap<Put, Write>
  readonly masks: Masks
  readonly report: (anomaly: Anomaly) => void
}

const precedes = (earlier: MapOperation, later: MapOperation): boolean => earlier.completed < later.invoked

const ms = (duration: number): string => `${number(duration)} ms`

/**
 * What one node certainly knows of one key. Give it that node's successful operations in the order of their completion.
 */
export class Replica {
  readonly #context: Context
  readonly #held = new Map<Put, Held>()
  /** The puts that have disappeared from this node, each with the operation that proves that. */
  readonly #removed = new Map<Put, MapOperation>()
  #previous: MapOperation | undefined

  constructor(context: Context) {
    this.#context = context
  }

  /** An acknowledged write replaces every version that the node holds, and every version in its `replaces`. */
  onWrite(write: Write): void {
    const { history, masks } = this.#context
    this.#forgetLost(write)
    for (const [put, { first, last }] of this.#held) {
      if (!precedes(first, write)) continue
      if (write.f === "map_put" && precedes(last, write)) masks.onReplaced(put, last, write)
      this.#markGone(put, write)
    }
    for (const put of (write.request.replaces ?? []).flatMap((version) => history.byVersion.get(version) ?? [])) {
      this.#markGone(put, write)
    }
    if (write.f !== "map_put") return
    this.#markHeld(write, write, undefined)
    masks.onShown(write, write)
  }

  onRead({ held, puts, read }: Observation): void {
    this.#forgetLost(read)
    for (const [put, evidence] of this.#held) {
      if (held === undefined || held.has(put) || !precedes(evidence.first, read)) continue
      this.#checkLoss(put, evidence, read)
      this.#markGone(put, read)
    }
    const shown = new Map(puts)
    for (const [put, leftMs] of shown) this.#checkCountdown(put, leftMs, read)
    for (const put of held ?? shown.keys()) {
      this.#checkReturn(put, read, read.invoked)
      this.#markHeld(put, read, shown.get(put))
    }
    const [winner] = shown.keys()
    if (winner !== undefined) this.#context.masks.onShown(winner, read)
  }

  onEvent({ sinceMs, source, watch }: Event): void {
    this.#forgetLost(watch)
    if (source?.f === "map_put") this.#checkReturn(source, watch, sinceMs)
  }

  /** Drops the evidence of what the node has lost since its last operation, to amnesia or an old backup. */
  #forgetLost(operation: MapOperation): void {
    const sinceMs = (this.#previous ?? operation).invoked
    const keptUntilMs = this.#context.disturbances.keptUntil(operation.node, sinceMs, operation.completed)
    this.#previous = operation
    if (keptUntilMs === Infinity) return
    for (const [put, { first }] of this.#held) if (first.completed >= keptUntilMs) this.#held.delete(put)
    for (const [put, { completed }] of this.#removed) if (completed >= keptUntilMs) this.#removed.delete(put)
  }

  #markHeld(put: Put, operation: MapOperation, leftMs: number | undefined): void {
    const expiresMs = operation.completed + Math.min(leftMs ?? Infinity, put.request.ttl_ms ?? Infinity)
    this.#held.set(put, { first: operation, expiresMs, ...this.#held.get(put), last: operation })
  }

  #markGone(put: Put, operation: MapOperation): void {
    this.#held.delete(put)
    this.#removed.getOrInsert(put, operation)
  }

  #report(name: string, put: Put, what: string, evidence: ReadonlyArray<MapOperation>): void {
    const text = `${formatPut(put)}${what}`
    this.#context.report({ name, text, requests: [put, ...evidence], value: put.request.value })
  }

  #checkLoss(put: Put, { last }: Held, read: MapOperation): void {
    const { ttl_ms = Infinity } = put.request
    const earlyMs = put.invoked + ttl_ms - read.completed
    const replacedMs = this.#context.replacements.get(put)?.invoked ?? Infinity
    if (earlyMs <= roundingMs || replacedMs <= read.completed) return
    const witness = last === put ? [] : [last]
    const what =
      `; ${read.node} had it at #${witness.length + 1} and not at #${witness.length + 2}, ` +
      "but no write or removal until then can have seen it"
    if (earlyMs === Infinity) this.#report("lost-put", put, what, [...witness, read])
    else this.#report("expired-early", put, `${what}, and it had ${ms(earlyMs)} to live`, [...witness, read])
  }

  /** `read` shows that the node had the put at some time after `sinceMs`. */
  #checkReturn(put: Put, read: MapOperation, sinceMs: number): void {
    const gone = this.#removed.get(put)
    if (gone === undefined || gone.completed >= sinceMs) return
    this.#removed.delete(put)
    const how = gone.isQuery ? "was gone" : gone.f === "map_put" ? "was replaced" : "was removed"
    this.#report("resurrected", put, `; it ${how} at ${read.node} by #2, and is back there at #3`, [gone, read])
  }

  #checkCountdown(put: Put, leftMs: number | undefined, read: MapOperation): void {
    const { ttl_ms = Infinity } = put.request
    if (leftMs !== undefined && read.completed + leftMs < put.invoked + ttl_ms - roundingMs) {
      const what = ttl_ms === Infinity ? "without a time to live" : `for ${ms(ttl_ms)}`
      const left = `${ms(read.completed - put.invoked)} later, #2 gives it only ${ms(leftMs)} more`
      this.#report("expired-early", put, ` ${what}; ${left}`, [read])
    }
    const evidence = this.#held.get(put)
    if (evidence === undefined) return
    const { expiresMs, first } = evidence
    const stoppedMs = this.#context.disturbances.stoppedMs(read.node, first.invoked, read.completed)
    const lateMs = read.invoked + (leftMs ?? 0) - expiresMs
    if (lateMs <= stoppedMs + roundingMs) return
    const witness = first === put ? [] : [first]
    const excuse = stoppedMs === 0 ? "it never stopped" : `its restarts explain ${ms(stoppedMs)} at most`
    const what = `; at ${read.node} its expiry moved by ${ms(lateMs)} between #${witness.length + 1} and #${witness.length + 2}, and ${excuse}`
    this.#report("expired-late", put, what, [...witness, read])
  }
}
