/**
 * The latest changes of what a node shows, numbered, for those who watch. It is bounded: a watcher that falls behind
 * compares snapshots.
 */
import * as Packed from "../../../node/gossip/data/Packed.ts"
import type { Version } from "./Version.ts"

/** A key shows another version, or none any more. */
export type Change =
  | { readonly type: "put"; readonly key: string; readonly version: Version }
  | { readonly type: "remove" | "expire"; readonly key: string }

/** How much a log holds at most. */
export const capacity = { changes: 8192, bytes: 4 * 1024 * 1024 }

/** A replaced value stays in memory for as long as the log names it. */
const bytesOf = (change: Change): number =>
  change.key.length + (change.type === "put" ? Packed.textHeapBytes(Packed.textOf(change.version.packed)) : 0)

/** Mutable. To keep a version, change only its forks. */
export class ChangeLog {
  /** Forks share this array, and each reads it up to its own `next`. */
  #changes: Array<Change>
  /** The number of the first change in it. */
  #first: number
  #bytes: number
  /** The number of the next change. */
  next: number

  /** Makes a fork, or else an empty one. */
  constructor(from?: ChangeLog) {
    this.#changes = from === undefined ? [] : from.#changes
    this.#first = from === undefined ? 0 : from.#first
    this.#bytes = from === undefined ? 0 : from.#bytes
    this.next = from?.next ?? 0
  }

  append(change: Change): void {
    const size = this.next++ - this.#first
    // The empty log is never written to, because all nodes of a simulation begin with it.
    if (size === 0 || size < this.#changes.length) this.#changes = this.#changes.slice(0, size)
    this.#changes.push(change)
    this.#bytes += bytesOf(change)
    while (this.#changes.length > capacity.changes || this.#bytes > capacity.bytes) this.#trim()
  }

  /** Drops the oldest quarter at once, which is cheaper than one change each time. */
  #trim(): void {
    const count = Math.ceil(this.#changes.length / 4)
    for (const change of this.#changes.slice(0, count)) this.#bytes -= bytesOf(change)
    this.#changes = this.#changes.slice(count)
    this.#first += count
  }

  /** The changes from a number on; undefined if the log does not reach back that far, or not forward. */
  since(number: number): ReadonlyArray<Change> | undefined {
    if (number < this.#first || number > this.next) return undefined
    return this.#changes.slice(number - this.#first, this.next - this.#first)
  }
}
