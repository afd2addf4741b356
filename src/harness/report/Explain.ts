/**
 * The value trace: why some nodes have a value and others do not, node by node. Nodes with the same trace share a line,
 * so that the nodes that differ stand out.
 *
 * @module
 * @since 0.1.0
 */
import { key, type Value } from "../../node/protocol/Value.ts"
import { record } from "./recording/Recorder.ts"
import type { BroadcastReport } from "../checker/Report.ts"
import { formatTrace } from "./recording/ValueTrace.ts"
import * as Traceability from "../checker/propagation/Traceability.ts"

/**
 * Traces a value through the cluster, in sentences: first the nodes that learned it, in the order in which they did;
 * then the nodes that did not. If the value was lost to amnesia, the last sentence says so.
 *
 * If nodes send batches in `message`, or have values that no message delivered, the trace cannot tell why a value did
 * not reach a node. The only sentence then says that the value cannot be traced.
 *
 * @category formatting
 * @since 0.1.0
 */
export const explain = (report: BroadcastReport, value: Value): ReadonlyArray<string> => {
  const id = key(value)
  const reason = Traceability.whyValueUntraceable(report, id)
  if (reason !== undefined) return [`${id} cannot be traced: ${reason}`]
  const recording = record(report, [], { withValues: true })
  const index = recording.values.findIndex(({ text }) => text === id)
  return index === -1
    ? [`${id} was never broadcast in this run`]
    : formatTrace(recording, index).map(({ text }) => text)
}
