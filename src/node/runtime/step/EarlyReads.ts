/**
 * Holds reads back while a starting node finds out whether its cluster is new.
 *
 * During its initial sync, a node refuses with error 11 the reads that it cannot answer yet. But the first node of a
 * cluster needs only a second or two to find that there is no data to copy. So while the node knows of no peer with
 * data, and its grace period lasts, such reads wait instead. So does a removal that is refused for the same
 * reason. HTTP requests wait in the grace period too.
 */
import * as HeapSize from "../../protocol/HeapSize.ts"
import { ErrorCode, type Tagged } from "../../protocol/Message.ts"
import type { Received } from "../../protocol/Wire.ts"
import type { Part, Stepped } from "../contract/Registry.ts"
import type { State } from "./State.ts"
import type { Draft } from "./Turn.ts"

/** How many reads may wait, and how large each may be. A read beyond these limits is refused at once. */
const limits = { count: 1024, bytesEach: 8192 }

const mayBeNewCluster = ({ availability, initialSync }: State): boolean =>
  initialSync?.isDone === false && initialSync.sources.length === 0 && availability?.graceSinceMs !== undefined

const isRefusal = (output: Stepped["outputs"][number]): boolean =>
  output._tag === "Reply" && output.body.type === "error" && output.body["code"] === ErrorCode.temporarilyUnavailable

/**
 * If a part has refused a read that may wait, stores the read in the state and drops the refusal. Returns the outputs
 * to send.
 */
export const hold = (
  { state }: Draft,
  part: Part,
  read: Received<Tagged>,
  { outputs }: Stepped
): Stepped["outputs"] => {
  if (!mayBeNewCluster(state) || !outputs.some(isRefusal)) return outputs
  const { earlyReads = [], slices } = state
  const fits = earlyReads.length < limits.count && HeapSize.of(read.message) <= limits.bytesEach
  if (!fits || part.hooks?.health?.(slices)?.initialSync === undefined) return outputs
  state.earlyReads = [...earlyReads, read]
  return outputs.filter((output) => !isRefusal(output))
}

/** Once the wait is over, removes the waiting reads from the state and returns them, so that they are handled again. */
export const release = ({ state }: Draft): ReadonlyArray<Received<Tagged>> => {
  const { earlyReads } = state
  if (earlyReads === undefined || mayBeNewCluster(state)) return []
  state.earlyReads = undefined
  return earlyReads
}
