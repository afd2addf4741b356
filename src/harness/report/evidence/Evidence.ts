/**
 * The evidence for the findings of a run: the requests that prove each, the messages and faults behind them, and notes
 * on what stands out. The terminal and the page show the same evidence.
 *
 * Readers take a note for the cause. So a note names a cause only if the run proves it, and many findings get none. A
 * message or a fault that is merely close to the requests is shown among the steps, without a claim.
 */
import * as Arr from "effect/Array"
import { firstLines } from "../../../node/text/Words.ts"
import * as Anomaly from "../../checker/Anomaly.ts"
import * as Finding from "../../checker/Finding.ts"
import { isWrongValue } from "../../checker/set/SetFindings.ts"
import * as StormWarning from "../../checker/storm/StormWarning.ts"
import * as Epilogue from "../../history/Epilogue.ts"
import type { Defect, History, Operation } from "../../history/History.ts"
import { shortenSentence } from "../PlainText.ts"
import { endedAt, readAt } from "../../history/Transmissions.ts"
import * as JsonBodies from "../../history/JsonBodies.ts"
import * as Pending from "../../history/Pending.ts"
import { Case, index, type Run } from "./Case.ts"
import * as Counter from "./Counter.ts"
import * as Excerpt from "./Excerpt.ts"
import * as Logs from "./Logs.ts"
import * as Network from "./Network.ts"
import * as NodeFaults from "./NodeFaults.ts"
import * as Services from "./Services.ts"
import * as SetValue from "./SetValue.ts"
import * as Steps from "./Steps.ts"

/** The evidence for one finding. */
export interface Evidence {
  readonly finding: Finding.Finding
  readonly defect: Defect | undefined
  /** The finding's operations, then those that the notes cite: #1, #2 and so on. */
  readonly operations: ReadonlyArray<Operation>
  /** The operations, one line each. */
  readonly requests: ReadonlyArray<string>
  readonly notes: ReadonlyArray<string>
  /** The nodes in the words of their `describe`, when the finding's requests had their replies. */
  readonly states: { readonly at: number; readonly lines: ReadonlyArray<string> }
  /** The crashes that nodes logged after the finding, one sentence each. They are shown apart from it. */
  readonly laterCrashes: ReadonlyArray<string>
  readonly steps: ReadonlyArray<Steps.EvidenceStep>
  /** How many related messages the steps omit. */
  readonly omitted: number
}

/** How many messages before an event at a node are shown, in each direction. */
const maxLastMessages = 2

/** Shows the last messages that a node read and wrote before an event, such as a defect. */
const showLastMessages = (found: Case, { at, node }: NonNullable<Finding.Finding["event"]>): void => {
  const { transmissions } = found.run.history
  const read = transmissions
    .filter((one) => one.dest === node && (readAt(one) ?? Infinity) <= at)
    .toSorted((a, b) => endedAt(a) - endedAt(b))
  const written = transmissions.filter(
    (one) => (one.by ?? one.src) === node && one.sent <= at && !found.followsDefect(one)
  )
  found.show([...read.slice(-maxLastMessages), ...written.slice(-maxLastMessages)])
}

const maxStates = 12

/** The cited nodes come first. A timeout may end long after the wrong answer, so only replies set the time. */
const describeNodes = ({ finding, operations, provenAt, run: { history } }: Case): Evidence["states"] => {
  const answered = operations.slice(0, finding.operations.length).filter(({ ending }) => ending === "ok")
  const at = answered.length === 0 ? provenAt : Math.max(...answered.map(({ completed }) => completed))
  const texts = new Map(history.descriptions?.filter((one) => one.at <= at).map(({ node, text }) => [node, text]))
  const nodes = new Set(operations.length === 0 ? [] : [...operations.map(({ node }) => node), ...history.nodes])
  const described = [...nodes].filter((node) => texts.has(node))
  return { at, lines: firstLines(described, maxStates, (node) => shortenSentence(`${node}: ${texts.get(node)}`)) }
}

/** Runs the analyses that suit the kind of a finding. */
const analyze = (found: Case): void => {
  const { event, kind, value } = found.finding
  if (event !== undefined) showLastMessages(found, event)
  if (found.operations.length === 0) return
  if (isWrongValue(found.finding) && value !== undefined) return SetValue.analyze(found, value)
  found.show(found.operations.flatMap((one) => found.messagesOf(one)))
  if (kind === "wrong-sum" && typeof value === "number") return Counter.analyze(found, value)
  if (kind === "nonlinearizable" && value !== undefined) Services.noteStaleRegister(found, value)
  if (kind === "duplicate-id" || kind === "inconsistent-offsets") Services.noteRace(found)
  if (kind === "duplicate-id") NodeFaults.noteRepeatedTime(found)
  NodeFaults.showFaults(found)
  Network.noteTimeouts(found)
  Network.noteNoTraffic(found)
}

/** `told` has the notes of the earlier findings, which are not repeated. This finding's notes are added to it. */
const gather = (run: Run, finding: Finding.Finding, isFirst: boolean, told: Set<string>): Evidence => {
  const found = new Case(run, finding)
  const laterCrashes = isFirst && finding.fails ? Logs.noteCrashes(found) : []
  if (finding.fails) Network.noteIgnoredNode(found)
  analyze(found)
  const { defect, operations } = found
  const notes = [...new Set(found.notes)].filter((note) => !told.has(note))
  for (const note of notes) told.add(note)
  const text = shortenSentence(finding.text)
  const focus = Excerpt.focusOf(text)
  const formatContent = (operation: Operation) =>
    Excerpt.ofValue({ ...JsonBodies.fieldsOf(operation), type: undefined }, focus)
  return {
    finding: { ...finding, text },
    defect,
    operations,
    requests: Anomaly.formatOperations(operations, formatContent, text).map(shortenSentence),
    notes: notes.map(shortenSentence),
    states: describeNodes(found),
    laterCrashes: laterCrashes.map(shortenSentence),
    ...Steps.of(found, focus)
  }
}

/** How many kinds of finding get evidence. The warning of a storm is always kept, because it may explain them all. */
const maxKinds = 8

/**
 * Drops the findings that repeat an earlier one: they have the same sentence, a lost value is also missing, and reads
 * with a wrong sum often also differ from each other.
 */
const withoutRepeats = (findings: ReadonlyArray<Finding.Finding>): ReadonlyArray<Finding.Finding> => {
  const lost = new Set(findings.flatMap(({ kind, value }) => (kind === "lost" ? [JSON.stringify(value)] : [])))
  const hasWrongSum = findings.some(({ kind }) => kind === "wrong-sum")
  const distinct = Object.values(Arr.groupBy(findings, ({ kind, text }) => `${kind}: ${text}`)).map(([first]) => first)
  return distinct.filter(({ kind, value }) =>
    kind === "missing" ? !lost.has(JSON.stringify(value)) : !(kind === "diverged" && hasWrongSum)
  )
}

/**
 * Gathers the evidence for the first findings of a run, grouped by kind. `maxCount` limits the total, except that each
 * kind keeps its first finding. If `isTraced`, the notes on a value agree with its trace.
 */
export const collect = (
  history: History,
  findings: ReadonlyArray<Finding.Finding>,
  maxCount = Infinity,
  isTraced?: () => boolean
): ReadonlyArray<Evidence> => {
  const run = index(
    {
      ...Epilogue.include(history),
      operations: [
        ...Pending.allOperations(history),
        ...(history.epilogue?.reads ?? []),
        ...(history.recovery?.hanging ?? [])
      ]
    },
    isTraced
  )
  const kinds = Object.values(Arr.groupBy(withoutRepeats(findings), ({ kind }) => `kind ${kind}`)).filter(
    ([{ kind }], position) => position < maxKinds || kind === StormWarning.kind
  )
  const failingKinds = kinds.filter(([{ fails }]) => fails).length
  const perKind = Math.max(1, Math.floor(maxCount / failingKinds))
  const told = new Set<string>()
  return kinds
    .flatMap((same) => same.slice(0, same[0].fails ? perKind : 1))
    .map((finding, position) => gather(run, finding, position === 0, told))
}
