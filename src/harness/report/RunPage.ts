/**
 * The page that the command `simulate --out` writes of a run: one HTML file, which needs no network.
 *
 * @module
 * @since 0.2.0
 */
import type { Report } from "../checker/Report.ts"
import type { Told } from "../drivers/Scenario.ts"
import { page as html } from "./page/Page.ts"
import { pageData } from "./page/PageData.ts"

/**
 * The page of a run as HTML. It shows the command that repeats the run, if there is one.
 *
 * @category formatting
 * @since 0.2.0
 */
export const page = (report: Report<Told>, command = ""): string => html(pageData(report, command))
