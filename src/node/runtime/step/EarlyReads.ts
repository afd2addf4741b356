/**
 * The first node of a cluster needs a second or two to find that the cluster is new. The reads that it would refuse
 * meanwhile wait instead, as all HTTP requests do in the grace period.
 */
import * as HeapSize from "../../protocol/HeapSize.ts"
import { ErrorCode, type Tagged } from "../../protocol/Message.ts"
import type { Received } from "../../protocol/Wire.ts"
import type { Part, Stepped } from "../parts/Registry.ts"
import type { State } from "./State.ts"
import type { Draft } from "./Turn.ts"

/** Further or larger ones are refused at once. */
const limits = { count: 1024, bytesEach: 8192 }

const mayBeNewCluster = ({ availability, initialSync }: State): boolean =>
  initialSync?.isDone === false && initialSync.sources.length === 0 && availability?.graceSinceMs !== undefined

const isRefusal = (output: Stepped["outputs"][number]): boolean =>
  output._tag === "Reply" && output.body.type === "error" && output.body["code"] === ErrorCode.temporarilyUnavailable

/** Holds a request back if it is such a read. Returns the outputs to send. */
export const hold = (
  { state }: Draft,
  part: Part,
  read: Received<Tagged>,
  { outputs }: Stepped
): Stepped["outputs"] => {
  if (!mayBeNewCluster(state) || !outputs.some(isRefusal)) return outputs
  const { earlyReads = [], slices } = state
  const fits = earlyReads.length < limits.count && HeapSize.of(read.message) <= limits.bytesEach
  if (!fits || part.unasked?.health?.(slices)?.initialSync === undefined) return outputs
  state.earlyReads = [...earlyReads, read]
  return outputs.filter((output) => !isRefusal(output))
}

/** Takes the reads whose wait is over out of the state. */
export const release = ({ state }: Draft): ReadonlyArray<Received<Tagged>> => {
  const { earlyReads } = state
  if (earlyReads === undefined || mayBeNewCluster(state)) return []
  state.earlyReads = undefined
  return earlyReads
}
