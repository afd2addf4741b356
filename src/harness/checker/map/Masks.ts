/**
 * Checks that a process does not go back to a replaced version of a key right after it has shown the replacement.
 *
 * A node that has missed a write still holds what that replaced, and a later removal would uncover it. The map masks it for a while.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key as textOf } from "../../../node/protocol/Value.ts"
import { number } from "../../../node/text/Words.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { formatKey, type MapOperation, type Put } from "./KeyHistory.ts"

/** A mask lasts at least 3 s. This leaves room for nodes that count whole ms. */
const maskMs = 2990

/** An operation that has shown a put as the winner. */
interface Shown {
  readonly put: Put
  readonly by: MapOperation
}

/** Collects the evidence for one key. Each node's must come in the order of completion. */
export class Masks {
  readonly #disturbances: Disturbances
  /** For each put, those that it certainly replaces and outranks. */
  readonly #replaced = new Map<Put, Array<Put>>()
  readonly #lastShown = new Map<NodeId, Shown>()
  /** The quick changes of a winner to one that was put earlier. Most are between concurrent puts. */
  readonly #suspects: Array<readonly [before: Shown, after: Shown]> = []

  constructor(disturbances: Disturbances) {
    this.#disturbances = disturbances
  }

  /** Whether one process has handled both operations, within the time that a mask lasts. */
  #isSoonAfter(earlier: MapOperation, { completed, node }: MapOperation): boolean {
    return completed - earlier.invoked < maskMs && this.#disturbances.processEnd(node, earlier.invoked) > completed
  }

  /** A node held `put` at `evidence`, and has then acknowledged `replacement`. If that was soon enough, it still knew the stamp to exceed. */
  onReplaced(put: Put, evidence: MapOperation, replacement: Put): void {
    if (!this.#isSoonAfter(evidence, replacement)) return
    const replaced = this.#replaced.get(replacement) ?? []
    replaced.push(put)
    this.#replaced.set(replacement, replaced)
  }

  onShown(put: Put, by: MapOperation): void {
    const before = this.#lastShown.get(by.node)
    this.#lastShown.set(by.node, { put, by })
    if (before === undefined || put.invoked >= before.put.invoked) return
    if (before.by.completed < by.invoked && this.#isSoonAfter(before.by, by)) this.#suspects.push([before, { put, by }])
  }

  /** Whether a chain of replacements leads from `old` to `latest`. It visits only the puts that were made between the two. */
  #descendsFrom(latest: Put, old: Put): boolean {
    const reached = new Set([latest])
    for (const put of reached) {
      for (const replaced of this.#replaced.get(put) ?? []) if (replaced.invoked >= old.invoked) reached.add(replaced)
    }
    return reached.has(old)
  }

  /** The anomalies, once all evidence is in. */
  anomalies(): ReadonlyArray<Anomaly> {
    return this.#suspects
      .filter(([before, after]) => this.#descendsFrom(before.put, after.put))
      .map(([before, { by, put }]) => {
        const { key, value } = put.request
        const witness = before.by === before.put ? [] : [before.by]
        const text =
          `#1 put ${textOf(value)} for the key ${formatKey(key)}, and #2 superseded it; ${by.node} showed #2 at #${witness.length + 2}, ` +
          `and #1 again at #${witness.length + 3}, ${number(by.completed - before.by.invoked)} ms later`
        return { name: "went-back", text, requests: [put, before.put, ...witness, by], value }
      })
  }
}
