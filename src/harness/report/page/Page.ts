/**
 * Renders the page of a run: one self-contained HTML file with its scripts, style and data inline.
 */
import charting from "../../../../build/page/Charts.js.txt"
import viewing from "../../../../build/page/View.js.txt"
import * as Arr from "effect/Array"
import * as Challenge from "./Challenge.ts"
import { chartCredit } from "./Credit.ts"
import { format, formatLatency } from "../Figure.ts"
import type { Entry } from "../Figures.ts"
import * as Kinds from "../../checker/Kinds.ts"
import * as Words from "../../../node/text/Words.ts"
import { formatLocation } from "../../checker/Defects.ts"
import { nameOf } from "../../checker/Finding.ts"
import { formatAllNodes } from "../../faults/Descriptor.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { FaultPeriod } from "../../history/History.ts"
import { key } from "../../../node/protocol/Value.ts"
import { introduce } from "../recording/Headline.ts"
import { meaning } from "../recording/Terms.ts"
import * as Embedded from "./Embedded.ts"
import * as Findings from "./Findings.ts"
import { logTail } from "../PlainText.ts"
import { backlink, badge, type Cell, document, escape, json, type Parent, sentence, table } from "./Html.ts"
import type { Charts, PageData } from "./PageData.ts"
import { notChecked } from "../ProblemText.ts"
import { formatFate } from "../ScenarioText.ts"

const { number, seconds } = Words

const verdictLine = ({ challenge, verdict: { complete, valid } }: PageData): string =>
  badge(valid === true, valid === true ? "valid" : valid === false ? "not valid" : "validity unknown") +
  badge(complete, complete ? "complete" : "not complete") +
  (challenge?.passed === false ? badge(false, "challenge not passed") : "")

/** The main figure of an entry, with its caption. */
const tile = ({ figures: [main], text, caption = text }: Entry): ReadonlyArray<string> =>
  main === undefined
    ? []
    : [
        `<div><dt>${escape(Words.capitalize(main.label))}</dt><dd>${format(main)}</dd><small>${sentence(caption)}</small></div>`
      ]

/** The figures of a run, and then why it lacks others. */
const figures = ({ entries }: PageData): string => {
  if (entries.length === 0) return ""
  const notes = entries
    .filter((entry) => entry.figures.length === 0)
    .map(({ heading, text }) => `<p><strong>${Words.capitalize(heading)}:</strong> ${escape(text)}.</p>`)
  return `<dl>\n${entries.flatMap(tile).join("\n")}\n</dl>${notes.join("")}`
}

const chart = (id: string, title: string, explanation: string): string =>
  `<section class="chart"><h2>${title}</h2><p>${explanation}</p><div id="${id}"></div></section>`

const valueCharts = ({ isCoverageContradicted = false, leftOut = "" }: Charts): string =>
  [
    chart(
      "coverage",
      "Coverage of a value",
      `The share of nodes that ${isCoverageContradicted ? "received" : "know"} a value: ` +
        `the mean over the values that reached any node, and a band that holds nine of ten of them${leftOut}.`
    ),
    chart(
      "everywhere",
      "Values that reached every node",
      `Among the values that reached any node, the share that every node ${isCoverageContradicted ? "has received" : "knows"} ` +
        `this long after the first node${leftOut}.`
    )
  ].join("\n")

const problemTables = ({ problems, values, verdict }: PageData): string => {
  const rows = problems.map((problem) => [problem])
  if (values === undefined) {
    return table("Problems", ["what"], rows, verdict.problems.length === 0 ? "None." : "None besides those above.")
  }
  return [
    table(
      "Values with problems",
      ["value", "problem", "nodes that lack it"],
      values.problems.map(({ nodes, value, what }) => [value, what, nodes]),
      verdict.complete ? "None: every final read shows every known value." : "None that the reads show."
    ),
    ...(values.set.unacknowledged_count === 0
      ? []
      : [
          table(
            "Values never acknowledged",
            ["value"],
            values.set.unacknowledged.map((value) => [key(value)]),
            ""
          )
        ]),
    ...(rows.length === 0 ? [] : [table("Nodes and requests", ["what"], rows, "")])
  ].join("\n")
}

/** Says why a run is not complete. If the run is valid, every failure is such a reason. */
const whyIncomplete = ({ findings = [], valid }: PageData["verdict"]): string => {
  const reasons = Arr.dedupeWith(
    findings.filter(({ fails }) => fails),
    (a, b) => nameOf(a) === nameOf(b)
  )
    .filter((finding) => valid === true || finding.leaves_valid === true || Kinds.makesIncomplete(nameOf(finding)))
    .map((finding) => Kinds.meaning(nameOf(finding)) ?? introduce(finding.text))
  const subject = valid === true ? "The run passes Maelstrom's rules, but is" : "The run is"
  return reasons.length === 0 ? "" : `<p>${subject} not complete: ${sentence(reasons.join("; "))}.</p>`
}

/** Says what the verdict means for this run. If it is not valid, the findings say so. */
const terms = ({ hasFinalRequests, values, verdict }: PageData): string => {
  const { complete, findings = [], valid } = verdict
  if (!complete) return whyIncomplete(verdict)
  if (valid !== true) return ""
  if (values !== undefined) return "<p>No value was lost, and every final read shows every acknowledged value.</p>"
  // A warning may be about a wrong answer that the checker lets pass, such as a value that nobody wrote.
  if (findings.length > 0) return "<p>The checker accepts the run, but see the warnings.</p>"
  return `<p>The rules of the workload were kept${hasFinalRequests ? ", and every final request was answered in full" : ""}.</p>`
}

/** The page's budget for compressed message texts. */
const maxTextBytes = 2_000_000

const shorterRun = "A shorter one, by <code>--time-limit</code>, has them."

/** The viewer's container, and the data from which it draws. */
const viewer = ({ challenge, diagrams }: PageData): string =>
  diagrams === undefined
    ? `<section><p>This run has too many messages for diagrams.${challenge === undefined ? ` ${shorterRun}` : ""}</p></section>`
    : `<div id="viewer"></div>
<script type="text/plain" id="recording">${Embedded.zip(diagrams.columns)}</script>
<script type="application/json" id="texts">${JSON.stringify(Embedded.toChunks(diagrams.texts, maxTextBytes))}</script>`

/** The stderr tails of the nodes that failed or did not reply, if the run captured stderr. */
const logs = (data: PageData): string =>
  data.logs === undefined
    ? ""
    : table(
        "Logs of nodes in trouble",
        ["node", "timeouts", "last lines"],
        data.logs.map(({ lines, node, timeouts }) => [node, timeouts, logTail(lines).join("\n")]),
        "None."
      )

const faultRow = ({ fault, from, to }: FaultPeriod): ReadonlyArray<Cell> => {
  const { detail, name, nodes, listNodes = () => [formatAllNodes(nodes)] } = descriptorOf(fault)
  const what = Words.isAbbreviated([...new Set(nodes)]) ? { summary: detail, text: listNodes().join("\n") } : detail
  return [name, seconds(from), seconds(to), what]
}

/** The charts and tables in the collapsed section. */
const more = (data: PageData): string => {
  const { charts, types, verdict } = data
  const isGossip = types.some(({ type }) => meaning(type) !== undefined)
  return `${charts.curves === undefined ? "" : valueCharts(charts)}
${chart("traffic", `Messages between nodes, per ${number(charts.traffic.bucket)} ms`, "How many messages of each type were sent, and how many of all were dropped. Shaded: a fault was active. The table of faults also has those whose names find no room here.")}
${table(
  "Figures",
  ["figure", "value"],
  data.entries.flatMap((entry) => entry.figures.map((one) => [one.label, format(one)])),
  "None."
)}
${table(
  "Messages",
  ["type", "between nodes", "with clients", "dropped", ...(isGossip ? ["meaning"] : [])],
  types.map(({ betweenNodes, dropped, type, withClients }) => [
    type,
    betweenNodes,
    withClients,
    dropped,
    ...(isGossip ? [meaning(type) ?? ""] : [])
  ]),
  "None."
)}
${table(
  "Latency of the requests that succeeded",
  ["type", "median", "95 %", "99 %", "at most"],
  Object.entries(verdict.latencies?.by_type ?? {}).flatMap(([type, all]) =>
    all === null ? [] : [[type, ...[all["0.5"], all["0.95"], all["0.99"], all["1"]].map(formatLatency)]]
  ),
  "None."
)}
${table(
  "Faults",
  ["fault", "from (s)", "to (s)", "what"],
  [...data.faults.map(faultRow), ...data.fates.map((fate) => ["one message", "—", "—", formatFate(fate)])],
  "None."
)}
${table(
  "Defects of the program",
  ["node", "first at (s)", "times", "where", "what"],
  verdict.defects.map((defect) => [
    defect.node,
    seconds(defect.at),
    defect.count,
    formatLocation(defect),
    [defect.text, ...defect.stack].join("\n")
  ]),
  "None."
)}
${problemTables(data)}
${logs(data)}`
}

/** The page as HTML. `parent` is the comparison that the run belongs to. */
export const page = (data: PageData, parent?: Parent): string => {
  const { charts, command, headline, diagrams, scenario, workload } = data
  return document(
    `maelstrom-gossip, seed ${scenario.seed}`,
    `<header>${backlink(parent)}
<h1>A run of ${escape(workload)} <span class="verdict">${verdictLine(data)}</span></h1>
<p class="headline">${sentence(headline)}</p>
<p>${sentence(data.description)} · seed ${scenario.seed}</p>
${data.whyUnknown === "" ? "" : `<p>The validity is unknown${escape(data.whyUnknown)}.</p>`}${data.caveats.map((text) => `<p><strong>Warning:</strong> ${escape(text)}.</p>`).join("")}
${terms(data)}${data.verdict.convergence_checked === false ? `<p>Convergence was ${notChecked}.</p>` : ""}
</header>${Challenge.section(data.verdict, data.challenge)}
${Findings.failures(data)}
${viewer(data)}
${Findings.warnings(data)}
${figures(data)}${Findings.errors(data)}
<details id="more"><summary>More: charts and tables</summary>
<p>Drag over a chart to zoom in, double-click to zoom out.
Charts and diagrams with the same time axis zoom together.</p>
${more(data)}
</details>
<footer>
${command === "" ? "" : `<p>This command runs it again:</p>\n<pre>${escape(command)}</pre>`}
${chartCredit}
</footer>
<script type="application/json" id="data">${json(charts)}</script>`,
    { programs: diagrams === undefined ? [charting] : [viewing, charting] }
  )
}
