/**
 * Stops reading a history that leaves too little of the heap to check it.
 *
 * The guard compares with both generations of the heap, because V8 counts young garbage as used. So a small old
 * generation can fill up unnoticed. `cli/judge/Thread.ts` handles that case.
 */
import { getHeapStatistics } from "node:v8"
import * as HeapLimit from "../../node/runtime/environment/HeapLimit.ts"
import * as Words from "../../node/text/Words.ts"

/** The fraction of the heap that reading may fill. The rest is needed to check the history. */
const maxHeapShare = 0.6

/** Says that a subject, such as "the history", takes too much of the heap, and how to raise the limit. */
export const describeHeapShortage = (subject: string): string => {
  const { oldBytes } = HeapLimit.current()
  return (
    `${subject} takes too much of the ${Words.size(oldBytes)} of memory that Node.js has; give Node.js more, as in ` +
    `NODE_OPTIONS=--max-old-space-size=${Math.ceil((4 * oldBytes) / 2 ** 20)}`
  )
}

/** An error message if the heap is nearly full; otherwise undefined. */
export const findHeapShortage = (): string | undefined => {
  const maxUsedBytes = maxHeapShare * HeapLimit.current().totalBytes
  return getHeapStatistics().used_heap_size < maxUsedBytes ? undefined : describeHeapShortage("the history up to here")
}
