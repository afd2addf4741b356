/**
 * A numbered log of the latest changes that readers can see, for watchers. It is bounded. A watcher that falls behind
 * its oldest entry compares two snapshots instead.
 */
import * as Packed from "../../../node/gossip/data/Packed.ts"
import type { Version } from "./Version.ts"

/** A key has a new visible version, or no longer has any. */
export type Change =
  | { readonly type: "put"; readonly key: string; readonly version: Version }
  | { readonly type: "remove" | "expire"; readonly key: string }

/** How much a log holds at most. */
export const capacity = { changes: 8192, bytes: 4 * 1024 * 1024 }

/** A put counts with its value, because the log keeps the value in memory even after it has been overwritten. */
const bytesOf = (change: Change): number =>
  change.key.length + (change.type === "put" ? Packed.textHeapBytes(Packed.textOf(change.version.packed)) : 0)

/** Mutable. To preserve a state, make a fork (a copy-on-write copy), and change only the fork. */
export class ChangeLog {
  /** Forks share this array, and each reads it up to its own `next`. */
  #changes: Array<Change>
  /** The number of the first change in `#changes`. */
  #first: number
  #bytes: number
  /** The number of the next change. */
  next: number

  /** Forks `from`, or starts empty without it. */
  constructor(from?: ChangeLog) {
    this.#changes = from === undefined ? [] : from.#changes
    this.#first = from === undefined ? 0 : from.#first
    this.#bytes = from === undefined ? 0 : from.#bytes
    this.next = from?.next ?? 0
  }

  append(change: Change): void {
    const size = this.next++ - this.#first
    // Copy the array if another fork has appended to it, or if it is the empty array, which all nodes of a simulation
    // share.
    if (size === 0 || size < this.#changes.length) this.#changes = this.#changes.slice(0, size)
    this.#changes.push(change)
    this.#bytes += bytesOf(change)
    while (this.#changes.length > capacity.changes || this.#bytes > capacity.bytes) this.#trim()
  }

  /** Leaves a gap in the log for changes that were not logged. Every watcher then compares two snapshots instead. */
  skip(): void {
    this.#changes = []
    this.#bytes = 0
    this.#first = ++this.next
  }

  /** Drops the oldest quarter at once, which is cheaper than one change each time. */
  #trim(): void {
    const count = Math.ceil(this.#changes.length / 4)
    for (const change of this.#changes.slice(0, count)) this.#bytes -= bytesOf(change)
    this.#changes = this.#changes.slice(count)
    this.#first += count
  }

  /** The changes from this number on; undefined if the number has been trimmed off, or lies beyond the log's end. */
  since(number: number): ReadonlyArray<Change> | undefined {
    if (number < this.#first || number > this.next) return undefined
    return this.#changes.slice(number - this.#first, this.next - this.#first)
  }
}
