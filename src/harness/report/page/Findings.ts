/**
 * Renders the findings of a run for its page: the first failure in full, and the others collapsed.
 */
import { number, plural } from "../../../node/text/Words.ts"
import { nameOf } from "../../checker/Finding.ts"
import type { Evidence } from "../evidence/Evidence.ts"
import { logTail, shortenSentence } from "../PlainText.ts"
import { introduce } from "../recording/Headline.ts"
import { escape, sentence } from "./Html.ts"
import * as Kinds from "../../checker/Kinds.ts"
import type { PageData } from "./PageData.ts"
import * as Sequence from "./Sequence.ts"

const list = (className: string, items: ReadonlyArray<string>): string =>
  items.length === 0
    ? ""
    : `<ul class="${className}">${items.map((item) => `<li>${sentence(item)}</li>`).join("\n")}</ul>`

const quote = (title: string, lines: ReadonlyArray<string>): string =>
  lines.length === 0 ? "" : `<p>${escape(title)}</p><pre>${escape(lines.join("\n"))}</pre>`

/** Quotes the node's own output for a finding: the stack and the states of a defect, or the end of its log. */
const quoteNodeOutput = ({ verdict: { logs = {} } }: PageData, { defect, finding, operations }: Evidence): string => {
  if (defect !== undefined) {
    const { stack, states = [] } = defect
    return quote("Its stack:", stack.map(shortenSentence)) + quote("The nodes at that moment:", states)
  }
  const node = finding.event?.node ?? operations.find(({ ending }) => ending !== "ok")?.node
  const [, lines = []] = Object.entries(logs).find(([name]) => name === node) ?? []
  return quote(`The last lines of ${node} on standard error:`, logTail(lines))
}

const body = (data: PageData, evidence: Evidence): string => {
  const { notes, omitted, requests, states, steps } = evidence
  return [
    list("requests", requests),
    list("notes", notes),
    quote(`The nodes at ${number(states.at)} ms:`, states.lines),
    Sequence.render(steps, data.servers),
    omitted === 0 ? "" : `<p>and ${plural(omitted, "related message", "related messages")}</p>`,
    quoteNodeOutput(data, evidence)
  ].join("\n")
}

const tag = ({ finding }: Evidence): string => `<span class="kind">${escape(shortenSentence(nameOf(finding)))}</span>`

const collapsed = (data: PageData, evidence: Evidence): string =>
  `<details><summary>${tag(evidence)}: ${sentence(evidence.finding.text)}</summary>${body(data, evidence)}</details>`

/** The section on why the run failed; empty if it did not. */
export const failures = (data: PageData): string => {
  const [first, ...others] = data.evidence.filter(({ finding }) => finding.fails)
  if (first === undefined) return ""
  const { count, text } = first.finding
  const meaning = Kinds.meaning(nameOf(first.finding))
  const isInHeadline = data.headline.includes(introduce(text))
  return `<section id="failure">
<h2>${tag(first)}${meaning === undefined ? "" : `: ${escape(meaning)}`}${count > 1 ? ` <small>the first of ${number(count)}</small>` : ""}</h2>
${isInHeadline ? "" : `<p class="finding">${sentence(text)}</p>`}
${body(data, first)}
${others.map((one) => collapsed(data, one)).join("\n")}
</section>`
}

/** The section on what is suspicious but does not fail the run; empty if there is nothing. */
export const warnings = (data: PageData): string => {
  const all = data.evidence.filter(({ finding }) => !finding.fails)
  if (all.length === 0) return ""
  return `<section id="warnings"><h2>Warnings</h2>\n${all.map((one) => collapsed(data, one)).join("\n")}</section>`
}

/** The section on the errors that nodes sent; empty if there are none. */
export const errors = (data: PageData): string =>
  data.errorSummary.length === 0
    ? ""
    : `<section id="errors"><h2>Errors</h2>${list("notes", data.errorSummary)}</section>`
