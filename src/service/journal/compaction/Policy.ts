/**
 * When to compact, and how much may be appended meanwhile, so that a journal stays within twice its live data plus
 * 1 MB, and a compaction within the free space of its disk.
 */
import type { Entry, SnapshotSource } from "../../../node/runtime/persistence/Journal.ts"
import { lineFeed } from "../Records.ts"

/** Sizes in bytes. */
export interface Sizes {
  /** The records of components that have no snapshot, which compaction copies. */
  readonly retained: number
  /** What the components with a snapshot report as live. */
  readonly live: number
}

/** Counts every record that is replayed or written, so that the sizes are known without reading the file again. */
export class Usage {
  /** Exact only for components without a snapshot, because compaction never drops their records. */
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
  addAll(records: ReadonlyArray<Entry>, lines: Uint8Array): void {
    let start = 0
    for (const record of records) {
      const end = lines.indexOf(lineFeed, start) + 1
      this.add(record, end - start)
      start = end
    }
  }

  /** What a compaction with these snapshots would keep. */
  sizes(sources: ReadonlyArray<SnapshotSource>): Sizes {
    let retained = 0
    for (const [name, bytes] of this.#bytesBySet) {
      if (!sources.some(({ set }) => set === name)) retained += bytes
    }
    return { retained, live: sources.reduce((sum, { liveBytes }) => sum + liveBytes(), 0) }
  }
}

/** What the last compaction found: the components reported `live` bytes, and their snapshots took `written`. */
export interface Calibration {
  readonly live: number
  readonly written: number
}

/** Before the first compaction. */
export const uncalibrated: Calibration = { live: 0, written: 0 }

/**
 * The expected size of the snapshots: `live`, corrected by how far it was too low at the last compaction. Without this
 * correction, a component that reports too little would be compacted without end.
 */
export const snapshotBytes = (live: number, last: Calibration): number =>
  live + Math.max(0, last.written - last.live) * (live < last.live ? live / last.live : 1)

/**
 * The size of the live data, from which the limits below are computed. It is the size that the components report, but
 * at least 80% of the expected size of the compacted file. Otherwise a compaction could be due when it would gain
 * almost nothing.
 */
export const basisBytes = ({ live, retained }: Sizes, last: Calibration): number =>
  Math.max(retained + live, 0.8 * (retained + snapshotBytes(live, last)))

/** A compaction begins when the file is larger than this. */
export const thresholdBytes = (basis: number): number => 1.5 * basis + 500_000

/**
 * Backpressure: the size up to which the file may grow during a compaction that began at size `cut` and has done this
 * share of its work. A commit beyond this size waits only until the compaction has made more progress, not until it
 * ends.
 */
export const limitBytes = (basis: number, cut: number, progress: number): number => {
  const share = Math.min(1, progress)
  // How far the file is below its bound of 2 × basis + 1 MB, less 100 kB for the commit that crosses the limit.
  const headroom = 2 * basis + 900_000 - cut
  // The file already exceeds the bound, as after a mass removal. Delaying commits would not restore the bound.
  if (headroom < 0) return cut + 400_000 + (share * cut) / 4
  // There is less headroom than usual after a crash during a compaction. Commits are slowed down further then, but
  // never stopped.
  const scale = Math.min(1, Math.max(0.1, headroom / (400_000 + basis / 3)))
  return cut + scale * (400_000 + (share * basis) / 3)
}

/** The free space that a draft of this size must leave to the other writers on its disk. */
export const reserveBytes = (draftBytes: number): number => Math.min(draftBytes, 1_000_000)

/**
 * Backpressure on a disk that has only `spareBytes` beyond the draft and its reserve. The journal may grow by a quarter
 * of `spareBytes`. The draft's copy of those new records takes another quarter. The remaining half is a margin, in case
 * the draft is larger than estimated.
 */
export const roomLimitBytes = (spareBytes: number, cut: number, progress: number): number =>
  cut + ((1 + Math.min(1, progress)) * spareBytes) / 8
