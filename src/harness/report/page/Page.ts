/**
 * The page of a run: one HTML file that needs no network, since the program, the style and the data of its charts are in it.
 */
import charting from "../../../../build/page/Charts.js.txt"
import licences from "../../../../build/page/Licences.txt"
import viewing from "../../../../build/page/View.js.txt"
import * as Figures from "../Figures.ts"
import * as Words from "../../../text/Words.ts"
import * as Anomaly from "../../checker/Anomaly.ts"
import { place } from "../../checker/Defects.ts"
import * as Range from "../../../text/Range.ts"
import { key } from "../../../protocol/Value.ts"
import { meaning } from "../recording/Terms.ts"
import * as Embedded from "./Embedded.ts"
import { badge, document, escape, json, sentence, table } from "./Html.ts"
import type { PageData } from "./PageData.ts"
import type { Told } from "../../drivers/Scenario.ts"

const { number, percent, seconds } = Words

/** What was simulated, in a line. */
export const describeScenario = (scenario: Told): string =>
  [
    Words.plural(scenario.node_count, "node", "nodes"),
    `${scenario.topology} topology`,
    `${scenario.network} network`,
    `latency ${Range.format(scenario.latency)} ms ${scenario.latency_dist}`,
    `${Range.format(scenario.rate)} requests/s for ${Range.format(scenario.time_limit / 1000)} s`,
    scenario.nemesis.length === 0
      ? scenario.faults.length === 0
        ? "no faults"
        : "faults at given times"
      : `faults: ${scenario.nemesis.join(", ")}, about every ${Range.format(scenario.nemesis_interval / 1000)} s` +
        (scenario.faults.length === 0 ? "" : ", and others at given times")
  ].join(" · ")

const verdictLine = ({ verdict: { complete, valid } }: PageData): string =>
  badge(valid === true, valid === true ? "valid" : valid === false ? "not valid" : "validity unknown") +
  badge(complete, complete ? "complete" : "not complete")

const figure = (label: string, value: string, hint: string): string =>
  `<div><dt>${label}</dt><dd>${value}</dd><small>${sentence(hint)}</small></div>`

/** The figures of the values of a broadcast. */
const valueFigures = ({ set, spread }: NonNullable<PageData["values"]>): ReadonlyArray<string> => {
  const latencies = set.stable_latencies
  return [
    figure(
      "Stable latency, median",
      latencies === null ? "—" : `${number(latencies["0.5"])} ms`,
      latencies === null
        ? "nothing is stable"
        : `from the acknowledgement to the last read without the value; 95 %: ${number(latencies["0.95"])} ms, at most ${number(latencies["1"])} ms`
    ),
    figure(
      "Spread time, median",
      spread.times === null ? "—" : `${number(spread.times["0.5"])} ms`,
      spread.times === null
        ? "no value reached every node"
        : `until all nodes have a value; at most ${number(spread.times["1"])} ms` +
            (spread.partial_count === 0 ? "" : `; ${number(spread.partial_count)} never got so far`)
    ),
    figure("Coverage", percent(spread.coverage), "of the nodes learned a value"),
    figure("RMR", number(spread.rmr, 2), "copies of a value per node beyond the first"),
    figure("LDH", number(spread.ldh, 2), "hops to the last node")
  ]
}

/** The figures that the checker of any other workload has counted. */
const counted = ({ figures: found }: PageData["verdict"]): ReadonlyArray<string> =>
  Object.entries(found).map(([name, value]) =>
    figure(
      escape(Words.capitalize(Figures.label(name))),
      Figures.format(value),
      Figures.meaning(name) ?? "by the checker"
    )
  )

const figures = ({ values, verdict }: PageData): string => {
  const { availability, net, ops, quiet } = verdict
  const { servers } = net
  return [
    figure(
      "Messages per request",
      number(servers.msgs_per_op, 2),
      `${number(servers.msg_count)} between nodes, ${Words.size(servers.bytes)}`
    ),
    figure("Availability", percent(availability), `of ${number(ops)} requests succeeded`),
    ...(values === undefined ? counted(verdict) : valueFigures(values)),
    figure("Messages when quiet", number(quiet.server_messages), "from 3 s after the last change")
  ].join("\n")
}

const chart = (id: string, title: string, explanation: string): string =>
  `<section class="chart"><h2>${title}</h2><p>${explanation}</p><div id="${id}"></div></section>`

const valueCharts = [
  chart(
    "coverage",
    "Coverage of a value",
    "The share of nodes that know a value: the mean over all values, and a band that holds nine of ten values."
  ),
  chart(
    "everywhere",
    "Values that reached every node",
    "The share of values that every node knows this long after the broadcast."
  )
].join("\n")

const problems = ({ troubles, values, verdict }: PageData): string => {
  if (values === undefined) {
    return table(
      "Problems",
      ["what"],
      verdict.problems.map((problem) => [problem]),
      "None: the rules of the workload were kept."
    )
  }
  return [
    table(
      "Values with problems",
      ["value", "problem", "nodes"],
      values.problems.map(({ nodes, value, what }) => [value, what, Words.abbreviate(nodes, ", ")]),
      "None: every known value is exactly once at every node."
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
    ...(troubles.length === 0
      ? []
      : [
          table(
            "Nodes and requests",
            ["what"],
            troubles.map((trouble) => [trouble]),
            ""
          )
        ])
  ].join("\n")
}

/** What breaks the rules, with the requests that prove it. */
const anomalies = ({ verdict }: PageData): string => {
  const { anomalies: found = [] } = verdict
  if (found.length === 0) return ""
  const told = found.map((one) => {
    const requests = Anomaly.requests(one).map((request) => `<li>${sentence(request)}</li>`)
    return `<p>${sentence(`${one.name}: ${one.text}`)}</p>\n<ul>${requests.join("\n")}</ul>`
  })
  return `<section class="anomalies"><h2>What is wrong</h2>\n${told.join("\n")}</section>`
}

/** What the words of the verdict mean. */
const terms = ({ values }: PageData): string =>
  values === undefined
    ? "Valid: the rules of the workload were kept. Complete: every last answer is there."
    : "Valid: no value was lost. Complete: at the end every node has every value."

/** How much the texts of messages may take in a page, in bytes. */
const maxTexts = 2_000_000

/** The pictures, and the data that a script draws them from. */
const viewer = ({ pictures }: PageData): string =>
  pictures === undefined
    ? "<section><p>This run has too many messages for pictures. A shorter one, by <code>--time-limit</code>, has them.</p></section>"
    : `<div id="viewer"></div>
<script type="text/plain" id="recording">${Embedded.zip(pictures.columns)}</script>
<script type="application/json" id="texts">${JSON.stringify(Embedded.parts(pictures.texts, maxTexts))}</script>`

/** What nodes in trouble wrote last to standard error, if nodes write there. */
const logs = ({ verdict }: PageData): string =>
  verdict.logs === undefined
    ? ""
    : table(
        "Logs of nodes in trouble",
        ["node", "last lines"],
        Object.entries(verdict.logs).map(([node, lines]) => [node, lines.join("\n")]),
        "None."
      )

/** The charts and tables. */
const more = (data: PageData): string => {
  const { charts, types, verdict } = data
  const isGossip = types.some(({ type }) => meaning(type) !== undefined)
  return `${charts.curves === undefined ? "" : valueCharts}
${chart("traffic", `Messages between nodes, per ${number(charts.traffic.bucket)} ms`, "How many messages of each type were sent, and how many of all were dropped. Shaded: a fault was on.")}
${table(
  "Messages",
  ["type", "between nodes", "with clients", "dropped", ...(isGossip ? ["what it says"] : [])],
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
  "Faults",
  ["fault", "from (s)", "to (s)", "what"],
  charts.faults.map(({ detail, fault, from, to }) => [fault, seconds(from), seconds(to), detail]),
  "None."
)}
${table(
  "Defects of the program",
  ["node", "first at (s)", "times", "where", "what"],
  verdict.defects.map((defect) => [
    defect.node,
    seconds(defect.at),
    defect.count,
    place(defect),
    [defect.text, ...defect.stack].join("\n")
  ]),
  "None."
)}
${problems(data)}
${logs(data)}`
}

/** The page as HTML. */
export const page = (data: PageData): string => {
  const { charts, command, gist, pictures, scenario, workload } = data
  return document(
    `maelstrom-gossip, seed ${scenario.seed}`,
    `<header>
<h1>A run of ${escape(workload)} <span class="verdict">${verdictLine(data)}</span></h1>
<p class="gist">${sentence(gist)}</p>
<p>${sentence(describeScenario(scenario))} · seed ${scenario.seed}</p>
<p>${terms(data)}</p>
</header>
${anomalies(data)}
${viewer(data)}
<dl>
${figures(data)}
</dl>
<details id="more"><summary>More: charts and tables</summary>
${more(data)}
<p>Drag over a chart to enlarge a part of it, double-click to see all again.</p>
</details>
<footer>
${command === "" ? "" : `<p>This command runs it again:</p>\n<pre>${escape(command)}</pre>`}
<p>Charts by uPlot, © Leon Sorokin.</p>
<details><summary>Licence</summary><pre>${escape(licences)}</pre></details>
</footer>
<script type="application/json" id="data">${json(charts)}</script>`,
    { programs: pictures === undefined ? [charting] : [viewing, charting] }
  )
}
