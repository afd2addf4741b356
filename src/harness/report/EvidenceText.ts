/**
 * Formats evidence for the terminal.
 */
import { number, plural } from "../../node/text/Words.ts"
import { nameOf } from "../checker/Finding.ts"
import type { Defect } from "../history/History.ts"
import type { Evidence } from "./evidence/Evidence.ts"
import type { EvidenceStep } from "./evidence/Steps.ts"
import { shortenSentence } from "./PlainText.ts"
import * as Terminal from "./Terminal.ts"

/** The maximum width of the column `sender → receiver`. Longer names shift only the text of their own line. */
const maxRouteChars = 16

const routeOf = (step: EvidenceStep): string => (step._tag === "Message" ? `${step.src} → ${step.dest}` : "")

const formatSteps = (steps: ReadonlyArray<EvidenceStep>): ReadonlyArray<string> => {
  const widthOf = (cell: (step: EvidenceStep) => string) => Math.max(...steps.map((step) => cell(step).length))
  const timeWidth = widthOf(({ at }) => number(at))
  const routeWidth = Math.min(maxRouteChars, widthOf(routeOf))
  return steps.flatMap((step) => {
    const time = `  ${number(step.at).padStart(timeWidth)} ms `
    if (step._tag === "Fault") return Terminal.entry(`${time}   `, `** ${step.text}`)
    const text = step.remark === "" ? step.text : `${step.text} ** ${step.remark}`
    const heading = `${time}${step.label.padEnd(2)} `
    const route = routeOf(step)
    return route.length > routeWidth
      ? Terminal.entry(heading, `${route} ${text}`)
      : Terminal.entry(`${heading}${route.padEnd(routeWidth)} `, text)
  })
}

/** Formats the stack of a defect and the states of the nodes, as indented lines. */
export const formatDetails = ({ stack, states = [] }: Defect): ReadonlyArray<string> =>
  [...stack, ...(states.length === 0 ? [] : ["the nodes at that moment:", ...states.map((line) => `  ${line}`)])].map(
    (line) => `    ${shortenSentence(line)}`
  )

const formatFinding = (evidence: Evidence, isFirstOfKind: boolean, isBrief: boolean): ReadonlyArray<string> => {
  const { finding, notes, omitted, requests, states, steps } = evidence
  const { count, fails, text } = finding
  const title = `${fails ? "" : "warning, "}${nameOf(finding)}${isFirstOfKind && count > 1 ? ` (first of ${number(count)})` : ""}`
  const heading = ["", ...Terminal.paragraph(`${title}: ${text}`)]
  const requestLines = requests.flatMap((request) => Terminal.paragraph(request, "  "))
  const noteLines = notes.flatMap((note) => Terminal.paragraph(`- ${note}`, "  "))
  const stateLines = states.lines.flatMap((line) => Terminal.paragraph(line, "    "))
  const nodeLines = stateLines.length === 0 ? [] : [`  the nodes at ${number(states.at)} ms:`, ...stateLines]
  if (isBrief) return [...heading, ...noteLines, ...requestLines, ...nodeLines]
  return [
    ...heading,
    ...requestLines,
    ...noteLines,
    ...nodeLines,
    ...(steps.length === 0 ? [] : ["  messages, by time of arrival:", ...formatSteps(steps)]),
    ...(omitted === 0 ? [] : [`  and ${plural(omitted, "related message", "related messages")}`])
  ]
}

/**
 * Formats the evidence for some findings as lines, with an empty line before each. The brief form has no messages, and
 * has the notes right after their finding.
 */
export const format = (all: ReadonlyArray<Evidence>, { isBrief = false } = {}): ReadonlyArray<string> => [
  ...all.flatMap((one, index) => formatFinding(one, all[index - 1]?.finding.kind !== one.finding.kind, isBrief)),
  ...all
    .flatMap(({ laterCrashes }) => laterCrashes)
    .flatMap((crash) => ["", ...Terminal.paragraph(`warning: ${crash}`)])
]
