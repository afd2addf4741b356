/**
 * What the terminal and the page show of a failed run.
 */
import * as Report from "../../../src/harness/checker/Report.ts"
import { account } from "../../../src/harness/report/TextReport.ts"

/** The terminal's report, with its evidence. */
export const textOf = (report: Report.Report) => account(report, { evidence: true }).join("\n")
/** The section of a page that explains the failure. */
export const failureOf = (html: string) => /<section id="failure">[^]*?<\/section>/.exec(html)?.[0] ?? ""
