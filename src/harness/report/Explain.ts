/**
 * Why some nodes have a value and others do not: its course through the cluster, told node by node. Nodes with the same
 * story share a line, so that those that differ stand out.
 *
 * @module
 * @since 0.1.0
 */
import { key, type Value } from "../../protocol/Value.ts"
import { record } from "./recording/Recorder.ts"
import type { BroadcastReport } from "../checker/Report.ts"
import { tell } from "./recording/ValueTrace.ts"

/**
 * The course of a value in sentences: first the nodes that learned it, in the order in which they did; then those that did
 * not. If every node that had it forgot it, the last sentence says so.
 *
 * @category formatting
 * @since 0.1.0
 */
export const explain = (report: BroadcastReport, value: Value): ReadonlyArray<string> => {
  const id = key(value)
  const recording = record(report)
  const place = recording.values.findIndex(({ text }) => text === id)
  return place === -1 ? [`${id} was never broadcast in this run`] : tell(recording, place)
}
