/**
 * What compaction must know about the records of a journal without reading it again.
 */
import type { Entry, SnapshotSource } from "../../../node/runtime/Journal.ts"
import { lineFeed } from "../Records.ts"
import type { Sizes } from "./Policy.ts"

/** Is given every record that is replayed or written. */
export class Usage {
  /** Only exact for sets without a snapshot, whose records are never dropped. */
  readonly #bytesBySet = new Map<string, number>()
  #latestAt = 0

  /** The latest time in any record. */
  get latestAt(): number {
    return this.#latestAt
  }

  /** Counts a record whose line has this size. */
  add({ at, set }: Entry, bytes: number): void {
    this.#bytesBySet.set(set, (this.#bytesBySet.get(set) ?? 0) + bytes)
    if (at > this.#latestAt) this.#latestAt = at
  }

  /** Counts records, given their lines. */
  addAll(entries: ReadonlyArray<Entry>, lines: Uint8Array): void {
    let start = 0
    for (const entry of entries) {
      const end = lines.indexOf(lineFeed, start) + 1
      this.add(entry, end - start)
      start = end
    }
  }

  /** What a compaction with these snapshots would keep. */
  sizes(sources: ReadonlyArray<SnapshotSource>): Sizes {
    let retained = 0
    for (const [name, bytes] of this.#bytesBySet) if (!sources.some(({ set }) => set === name)) retained += bytes
    return { retained, live: sources.reduce((sum, { liveBytes }) => sum + liveBytes(), 0) }
  }
}
