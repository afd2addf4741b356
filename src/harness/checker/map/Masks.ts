/**
 * Checks that a process does not go back to a replaced version of a key right after a removal.
 *
 * A node that has missed a write still holds the version that the write replaced. Removing a newer version would make
 * that old version visible again. So after a removal, the map hides the old version for a while. This is called a mask.
 * An expiry sets no mask, and neither does a removal that arrives by anti-entropy repair.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number } from "../../../node/text/Words.ts"
import type { History } from "../../history/History.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { formatPut, type KeyHistory, type MapOperation, type Put, roundingMs } from "./KeyHistory.ts"
import { type Period, Periods } from "./Periods.ts"

/** A mask lasts at least 3 s. The 10 ms less allow for nodes that round times to whole ms. */
const maskMs = 2990

/** Whether a node may have been repaired in an interval, in ms since the start. */
export type WasRepaired = (node: NodeId, fromMs: number, toMs: number) => boolean

/** Finds the anti-entropy repairs of a history by their pull responses (`gossip_page`). */
export const repairsOf = ({ transmissions }: History): WasRepaired => {
  const pages = new Map<NodeId, Array<Period>>()
  for (const { dest, fate, sent, text, type } of transmissions) {
    if (type !== "gossip_map" || fate._tag !== "Delivered" || !text.includes('"gossip_page"')) continue
    pages.getOrInsert(dest, []).push({ from: sent, to: fate.read ?? fate.at })
  }
  const byNode = new Map([...pages].map(([node, own]) => [node, new Periods(own)]))
  return (node, fromMs, toMs) => byNode.get(node)?.overlaps(fromMs, toMs) === true
}

/** An operation that has shown a put as the winner. */
interface Shown {
  readonly put: Put
  readonly by: MapOperation
}

/** Collects the evidence for one key. Each node's operations must be given in the order of completion. */
export class Masks {
  readonly #disturbances: Disturbances
  /** For each put, those that it certainly replaces and outranks. */
  readonly #replaced = new Map<Put, Array<Put>>()
  readonly #lastShown = new Map<NodeId, Shown>()
  /** The cases in which a node's winning value soon changed to an earlier put. Most are harmless concurrent puts. */
  readonly #suspects: Array<readonly [before: Shown, after: Shown]> = []

  constructor(disturbances: Disturbances) {
    this.#disturbances = disturbances
  }

  /** Whether one process has handled both operations, within the time that a mask lasts. */
  #isSoonAfter(earlier: MapOperation, { completed, node }: MapOperation): boolean {
    return completed - earlier.invoked < maskMs && this.#disturbances.processEnd(node, earlier.invoked) > completed
  }

  /**
   * Records that a node held `put` at `evidence`, and then acknowledged `replacement`. If little time passed, the node
   * still knew the timestamp of `put`, and so gave `replacement` a higher timestamp.
   */
  onReplaced(put: Put, evidence: MapOperation, replacement: Put): void {
    if (!this.#isSoonAfter(evidence, replacement)) return
    this.#replaced.getOrInsert(replacement, []).push(put)
  }

  onShown(put: Put, by: MapOperation): void {
    const before = this.#lastShown.get(by.node)
    this.#lastShown.set(by.node, { put, by })
    if (before === undefined || put.invoked >= before.put.invoked) return
    if (before.by.completed < by.invoked && this.#isSoonAfter(before.by, by)) this.#suspects.push([before, { put, by }])
  }

  /**
   * Whether a chain of replacements leads from `old` to `latest`. It visits only the puts that were made between the
   * two.
   */
  #descendsFrom(latest: Put, old: Put): boolean {
    const reached = new Set([latest])
    for (const put of reached) {
      for (const replaced of this.#replaced.get(put) ?? []) if (replaced.invoked >= old.invoked) reached.add(replaced)
    }
    return reached.has(old)
  }

  /** The anomalies, once all evidence is in. */
  anomalies({ updates }: KeyHistory, wasRepaired: WasRepaired): ReadonlyArray<Anomaly> {
    /**
     * Whether the node must have set a mask when the newer put disappeared. That holds if no expiry, other put or
     * repair can explain the disappearance, which leaves only a removal.
     */
    const wasRemoved = ({ by: first, put }: Shown, { by: { completed, node }, put: old }: Shown): boolean => {
      const rivals = updates.filter((one) => one.f === "map_put" && one !== put && one.invoked <= completed)
      return (
        put.invoked + (put.request.ttl_ms ?? Infinity) - roundingMs > completed &&
        rivals.every((rival) => rival === old || rival.completed < put.invoked) &&
        !wasRepaired(node, first.invoked - this.#disturbances.delayMs, completed)
      )
    }
    return this.#suspects
      .filter(([before, after]) => wasRemoved(before, after))
      .filter(([before, after]) => this.#descendsFrom(before.put, after.put))
      .map(([before, { by, put }]) => {
        const { value } = put.request
        const witness = before.by === before.put ? [] : [before.by]
        const text =
          `${formatPut(put)}, and #2 superseded it; ${by.node} showed #2 at #${witness.length + 2}, ` +
          `and #1 again at #${witness.length + 3}, ${number(by.completed - before.by.invoked)} ms later`
        return { name: "went-back", text, requests: [put, before.put, ...witness, by], value }
      })
  }
}
