/**
 * The latest changes of what a node shows, numbered, for those who watch. It is bounded: a watcher that falls behind compares snapshots.
 */
import * as Packed from "../../../node/gossip/data/Packed.ts"
import * as SortedMap from "./SortedMap.ts"
import type { Version } from "./Version.ts"

/** A key shows another version, or none any more. */
export type Change =
  | { readonly type: "put"; readonly key: string; readonly version: Version }
  | { readonly type: "remove" | "expire"; readonly key: string }

const capacity = { changes: 8192, bytes: 4 * 1024 * 1024 }

/** A replaced value stays in memory for as long as the log names it. */
const bytesOf = (change: Change): number =>
  change.key.length + (change.type === "put" ? Packed.heapBytes(change.version.packed) : 0)

/** Mutable. To keep a version, change only its forks. */
export class ChangeLog {
  #changes = SortedMap.make<number, Change>((a, b) => a - b)
  #bytes = 0
  /** The number of the next change. */
  next = 0

  fork(): ChangeLog {
    const fork = new ChangeLog()
    fork.#changes = this.#changes.clone()
    fork.#bytes = this.#bytes
    fork.next = this.next
    return fork
  }

  append(change: Change): void {
    this.#changes.set(this.next++, change)
    this.#bytes += bytesOf(change)
    if (this.#changes.size > capacity.changes || this.#bytes > capacity.bytes) this.#trim()
  }

  /** Drops the oldest quarter at once, which is cheaper than one change each time. */
  #trim(): void {
    const count = Math.ceil(this.#changes.size / 4)
    let dropped = 0
    for (const change of this.#changes.values()) {
      if (dropped++ === count) break
      this.#bytes -= bytesOf(change)
    }
    this.#changes.deleteRange(0, this.next - this.#changes.size + count, false)
  }

  /** The changes from a number on; undefined if the log does not reach back that far, or not forward. */
  since(number: number): Iterable<Change> | undefined {
    return number < this.next - this.#changes.size || number > this.next ? undefined : this.#changes.values(number)
  }
}
