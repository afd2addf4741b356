/**
 * Selects the broadcast runs whose trace a report may show.
 */
import type { Healing, Spread } from "../checker/propagation/Spread.ts"
import * as Report from "../checker/Report.ts"

/** The report of a broadcast run whose values can be traced. */
export interface TracedReport extends Report.BroadcastReport {
  readonly spread: Spread
  readonly healing: ReadonlyArray<Healing>
}

const isTraced = (report: Report.Report): report is TracedReport =>
  Report.isBroadcast(report) && report.whyUntraceable === undefined

/** The same report, if it is that of a broadcast run whose values can be traced. Otherwise undefined. */
export const ifTraceable = (report: Report.Report): TracedReport | undefined => (isTraced(report) ? report : undefined)

/**
 * Like {@link ifTraceable}, but also undefined after a message storm. Figures on values would then only show how far
 * the nodes happened to get.
 */
export const ifMeasurable = (report: Report.Report): TracedReport | undefined =>
  report.history.storm === undefined ? ifTraceable(report) : undefined

/** Whether the trace of a run has found the values in its messages. Nodes that send none may use any field. */
export const hasCarriers = (report: Report.Report): boolean => (ifTraceable(report)?.courses.carriers ?? 0) > 0
