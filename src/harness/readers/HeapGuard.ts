/**
 * Notices that a history outgrows the heap, before V8 aborts the process.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import * as HeapLimit from "../../node/runtime/HeapLimit.ts"
import * as Words from "../../node/text/Words.ts"

/** The fraction of the heap that reading may fill. The rest is needed to check the history. */
const maxHeapShare = 0.6

/** The fraction of the old generation that live objects may fill. */
const maxLiveShare = 0.9

/** Garbage is collected at this fraction of the old generation. The gap to `maxLiveShare` keeps collections rare. */
const collectAtShare = 0.95

const usedBytes = (): number => getHeapStatistics().used_heap_size

/** The used bytes after a full collection. Without one, they include young garbage, which can exceed a small limit. */
const liveBytes = (): number => {
  setFlagsFromString("--expose-gc")
  runInNewContext("gc()")
  return usedBytes()
}

/** Beside a large young generation, the old generation is full before the heap reaches `maxHeapShare`. */
const isOldGenerationFull = (oldBytes: number): boolean => {
  if (usedBytes() < maxHeapShare * oldBytes) return false
  // V8 would otherwise abort from 80 % on, after a few collections that free little.
  setFlagsFromString("--no-detect-ineffective-gcs-near-heap-limit")
  return usedBytes() >= collectAtShare * oldBytes && liveBytes() >= maxLiveShare * oldBytes
}

/** An error message if the heap is nearly full; otherwise undefined. */
export const findHeapShortage = (): string | undefined => {
  const { oldBytes, totalBytes } = HeapLimit.current()
  return usedBytes() >= maxHeapShare * totalBytes || isOldGenerationFull(oldBytes)
    ? `the history up to here leaves too little of the ${Words.size(oldBytes)} of memory that Node.js has; give it ` +
        `more, as in NODE_OPTIONS=--max-old-space-size=${Math.ceil((4 * oldBytes) / 2 ** 20)}`
    : undefined
}
