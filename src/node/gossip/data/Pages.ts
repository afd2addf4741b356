/**
 * Set reconciliation by Merkle trie. It finds a difference of any size, at a cost that grows with the difference. See
 * Meyer: Range-Based Set Reconciliation (2023).
 *
 * Hashes are grouped into buckets (see HashTrie.ts). The pulling node sends its digests of some buckets, and the peer
 * answers with a *page*, a response of bounded size. For each bucket that differs, the peer sends the missing items if
 * it can tell which they are, or the whole bucket if that is cheap. Otherwise it sends its digests of the 16
 * sub-buckets, and the pulling node then asks for the sub-buckets that differ.
 */
import { byteLength } from "../../protocol/JsonText.ts"
import * as Batches from "./Batches.ts"
import * as Digest from "./Digest.ts"
import * as HashTrie from "./HashTrie.ts"
import { type Packed, textOf, unpack } from "./Packed.ts"
import type { Replica } from "./Replica.ts"

/** A bucket, and the count and the sum of its digest. */
export type BucketDigest = readonly [bucket: HashTrie.Bucket, count: number, sum: number]

/** A bucket, then count and sum of each of its sub-buckets. */
export type Split = ReadonlyArray<number>

/** The answer to a request for some buckets. */
export interface Page {
  /** How many of the requested buckets the page answers, counted from the first. The puller asks again for the rest. */
  readonly covered: number
  readonly items: ReadonlyArray<Packed>
  readonly splits: ReadonlyArray<Split>
  /** The labels of the items that are left out because they are too large for a message. */
  readonly omitted: ReadonlyArray<string>
}

/** A page takes some tens of ms to process, and a tenth of a second at 10 Mbit/s. */
const maxPageBytes = 128 * 1024
const maxPageValues = 4096

/** The most bytes that a {@link BucketDigest} and a {@link Split} take as JSON. */
const bucketDigestBytes = 50
const splitBytes = 500

/** The most buckets in one request. If the peer splits all of them, the splits about fill a page. */
export const maxBuckets = 256

/**
 * A bucket is sent whole if the puller has at most this share of its items. Finding out which items the puller has
 * would cost more bytes than sending them again.
 */
const maxRedundancy = 1 / 4

/** The bounds of a page, for a node with these bounds for a message. */
export const boundsOf = ({ message_bytes, message_values }: Batches.Bounds): Batches.Bounds => ({
  message_bytes: Math.min(message_bytes, maxPageBytes),
  message_values: Math.min(message_values, maxPageValues)
})

/** The puller's request: its digests of as many of these buckets as fit into one request, from the first on. */
export const request = (
  replica: Replica,
  buckets: ReadonlyArray<HashTrie.Bucket>,
  bounds: Batches.Bounds
): ReadonlyArray<BucketDigest> =>
  buckets.slice(0, Math.min(maxBuckets, Batches.roomBytes(bounds) / bucketDigestBytes)).map((bucket) => {
    const { count, sum } = replica.digestOf(bucket)
    return [bucket, count, sum]
  })

/**
 * If this replica has exactly one item more than the other node in a bucket, returns that item's hash, which is the
 * difference of the two sums. Otherwise it returns undefined.
 */
const soleSurplus = (replica: Replica, ours: Digest.Digest, theirs: Digest.Digest): number | undefined => {
  const { count, sum } = Digest.without(ours, theirs)
  return count === 1 && replica.select([sum]).length > 0 ? sum : undefined
}

/** What a page says about one bucket. */
interface Answer {
  readonly hashes: ReadonlyArray<number>
  readonly split?: Split
  readonly omitted?: ReadonlyArray<string>
  readonly bytes: number
  /** The bytes of items that were measured, but are not sent. */
  readonly wastedBytes: number
}

/** Once this many items of a bucket are measured, their mean size is used to estimate the size of the whole bucket. */
const sampleSize = 16

/** Measures items, and stops early if they are likely to take more than `maxBytes`. */
const measure = (
  replica: Replica,
  hashes: ReadonlyArray<number>,
  maxBytes: number
): { bytes: number; fits: boolean } => {
  let bytes = 0
  for (const [index, hash] of hashes.entries()) {
    for (const packed of replica.select([hash])) bytes += byteLength(textOf(packed)) + 1
    const expectedBytes = index + 1 < sampleSize ? bytes : (bytes / (index + 1)) * hashes.length
    if (expectedBytes > maxBytes) return { bytes, fits: false }
  }
  return { bytes, fits: true }
}

const answerBucket = (
  replica: Replica,
  [bucket, count, sum]: BucketDigest,
  bounds: Batches.Bounds,
  maxItemBytes: number
): Answer => {
  const ours = replica.digestOf(bucket)
  if (ours.count === 0 || Digest.equals(ours, { count, sum })) return { hashes: [], bytes: 0, wastedBytes: 0 }
  const surplus = soleSurplus(replica, ours, { count, sum })
  const children = HashTrie.split(bucket)
  if (surplus !== undefined || ours.count === 1 || children.length === 0) {
    // A single item may be larger than a page.
    const hashes = surplus === undefined ? replica.hashesIn(bucket) : [surplus]
    const { bytes, fits } = measure(replica, hashes, maxItemBytes)
    if (fits) return { hashes, bytes, wastedBytes: 0 }
    const omitted = replica.select(hashes).map((packed) => replica.labelOf(unpack(packed)))
    return { hashes: [], omitted, bytes: Batches.bytesOf(omitted), wastedBytes: bytes }
  }
  const maxBytes = count <= maxRedundancy * ours.count ? Batches.roomBytes(bounds) : splitBytes
  const mayFit = ours.count <= Math.min(bounds.message_values, maxBytes / 2)
  const hashes = mayFit ? replica.hashesIn(bucket) : []
  const { bytes, fits } = measure(replica, hashes, maxBytes)
  if (mayFit && fits) return { hashes, bytes, wastedBytes: 0 }
  const digests = children.map((child) => replica.digestOf(child))
  const split = [bucket, ...digests.flatMap((digest) => [digest.count, digest.sum])]
  return { hashes: [], split, bytes: splitBytes, wastedBytes: bytes }
}

/**
 * The peer's answer to a request. An item of more than `maxItemBytes` is left out. Such an item can exist if the
 * transport's size limit was higher when the item was written.
 */
export const answer = (
  replica: Replica,
  buckets: ReadonlyArray<BucketDigest>,
  bounds: Batches.Bounds,
  maxItemBytes: number
): Page => {
  const roomBytes = Batches.roomBytes(bounds)
  const hashes: Array<number> = []
  const splits: Array<Split> = []
  const omitted: Array<string> = []
  let covered = 0
  let bytes = 0
  let wastedBytes = 0
  for (const bucket of buckets) {
    const next = answerBucket(replica, bucket, bounds, maxItemBytes)
    const fits = bytes + next.bytes <= roomBytes && hashes.length + next.hashes.length <= bounds.message_values
    if (!fits && bytes > 0) break
    hashes.push(...next.hashes)
    if (next.split !== undefined) splits.push(next.split)
    covered++
    omitted.push(...(next.omitted ?? []))
    bytes += next.bytes
    wastedBytes += next.wastedBytes
    // Measuring items takes time even if they are not sent, so that work is bounded too.
    if (wastedBytes > roomBytes) break
  }
  return { covered, items: replica.select(hashes), splits, omitted }
}

/**
 * Given a peer's split of a bucket, returns the sub-buckets in which the peer may have an item that this replica lacks.
 */
export const differing = (
  replica: Replica,
  [bucket = HashTrie.root, ...numbers]: Split
): ReadonlyArray<HashTrie.Bucket> =>
  HashTrie.split(bucket).filter((child, index) => {
    const theirs = { count: numbers[2 * index] ?? 0, sum: numbers[2 * index + 1] ?? 0 }
    if (theirs.count === 0) return false
    const ours = replica.digestOf(child)
    return !Digest.equals(ours, theirs) && soleSurplus(replica, ours, theirs) === undefined
  })
