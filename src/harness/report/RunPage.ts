/**
 * The HTML report of a run, which `simulate --out` writes: one self-contained file.
 *
 * @module
 * @since 0.2.0
 */
import type { Report } from "../checker/Report.ts"
import type { Told } from "../drivers/Scenario.ts"
import { page as html } from "./page/Page.ts"
import { pageData } from "./page/PageData.ts"

/**
 * Renders the HTML report of a run. If `command` is not empty, the report shows it as the way to reproduce the run.
 *
 * @category formatting
 * @since 0.2.0
 */
export const page = (report: Report<Told>, command = ""): string => html(pageData(report, command))
