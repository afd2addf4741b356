/**
 * The credit and the licence of the library that draws the charts.
 */
import licences from "../../../../build/page/Licences.txt"
import { escape } from "./Html.ts"

/** The HTML for the footer of every page that embeds the library. */
export const chartCredit = `<p>Charts by uPlot, © Leon Sorokin.</p>
<details><summary>Licence</summary><pre>${escape(licences)}</pre></details>`
