/**
 * The summaries of a set's hashes that only repair needs: the digests of buckets, and IBLTs. Mutable.
 *
 * Appending to the set's log (see GSet.ts) does not update them. A summary is brought up to date only when it is asked
 * for. So a node that never repairs never computes a summary, and a node that repairs often adds only the new hashes
 * each time.
 */
import * as Digest from "./Digest.ts"
import type { HashIndex } from "./HashIndex.ts"
import { type Bucket, modulusOf } from "./HashTrie.ts"
import * as Iblt from "./Iblt.ts"

/**
 * A log with fewer values than this computes its summaries anew each time. Keeping them would take more memory than the
 * values do.
 */
const minSizeToKeep = 4096

/**
 * Digests are kept for the buckets with this modulus. The digest of a larger bucket is a union of kept digests. A
 * smaller bucket has few hashes, so its digest is computed from them.
 */
const keptModulus = 16 ** 4

/** A summary of the first `size` hashes. */
interface Prefix<Summary> {
  readonly summary: Summary
  size: number
}

/** The digest of each bucket with the {@link keptModulus}, by its remainder. */
interface Digests {
  readonly counts: Int32Array
  readonly sums: Float64Array
}

/** The summaries of the hashes in an index. */
export class Summaries {
  readonly #index: HashIndex
  #digests: Prefix<Digests> | undefined
  /** The IBLT of the largest size that nodes send. The small IBLT is derived from it by `Iblt.fold`. */
  #iblt: Prefix<Array<number>> | undefined

  constructor(index: HashIndex) {
    this.#index = index
  }

  digestOf(bucket: Bucket): Digest.Digest {
    const modulus = modulusOf(bucket)
    if (modulus > keptModulus || this.#index.size < minSizeToKeep) {
      const hashes = this.#index.hashesIn(bucket)
      return { count: hashes.length, sum: hashes.reduce(Digest.plus, 0) }
    }
    const { counts, sums } = this.#updateDigests()
    let count = 0
    let sum = 0
    for (let remainder = bucket - modulus; remainder < keptModulus; remainder += modulus) {
      count += counts[remainder] ?? 0
      sum = Digest.plus(sum, sums[remainder] ?? 0)
    }
    return { count, sum }
  }

  iblt(cellCount: number): Iblt.Cells {
    const { size } = this.#index
    return size >= minSizeToKeep && Iblt.cellCounts.includes(cellCount)
      ? Iblt.fold(this.updateIblt(size), cellCount)
      : Iblt.make(this.#index.hashes(0, size), cellCount)
  }

  /** Makes the kept IBLT cover at least the first `size` hashes. */
  updateIblt(size: number): Iblt.Cells {
    const kept = (this.#iblt ??= { summary: Iblt.make([], Iblt.largeCellCount), size: 0 })
    Iblt.insertAll(kept.summary, this.#index.hashes(kept.size, size))
    kept.size = Math.max(kept.size, size)
    return kept.summary
  }

  #updateDigests(): Digests {
    const kept = (this.#digests ??= {
      summary: { counts: new Int32Array(keptModulus), sums: new Float64Array(keptModulus) },
      size: 0
    })
    const { counts, sums } = kept.summary
    const hashes = this.#index.hashes(kept.size, this.#index.size)
    // An index loop, because an iterator takes several times as long in a function that runs once for a million hashes.
    for (let index = 0; index < hashes.length; index++) {
      const hash = hashes[index] ?? 0
      const remainder = hash & (keptModulus - 1)
      counts[remainder] = (counts[remainder] ?? 0) + 1
      sums[remainder] = Digest.plus(sums[remainder] ?? 0, hash)
    }
    kept.size = this.#index.size
    return kept.summary
  }
}
