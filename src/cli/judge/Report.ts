/**
 * The work of `judge`: reads a history, runs its workload's checker, and formats the verdict.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Pass from "../../harness/challenge/Pass.ts"
import * as Completeness from "../../harness/checker/Completeness.ts"
import * as Diagnosis from "../../harness/checker/Diagnosis.ts"
import type * as ExpectedErrors from "../../harness/checker/ExpectedErrors.ts"
import { isAbortedEarly } from "../../harness/checker/Failures.ts"
import * as Inconclusive from "../../harness/checker/Inconclusive.ts"
import { isPassed } from "../../harness/checker/Judgement.ts"
import * as Models from "../../harness/checker/txn/Models.ts"
import { hasGarbageRead } from "../../harness/checker/txn/Reads.ts"
import * as NodeFailures from "../../harness/checker/NodeFailures.ts"
import * as Finding from "../../harness/checker/Finding.ts"
import { isAnomaly } from "../../harness/checker/Problems.ts"
import * as Verdict from "../../harness/checker/Verdict.ts"
import * as ChallengeText from "../../harness/report/ChallengeText.ts"
import * as ErrorSummary from "../../harness/report/ErrorSummary.ts"
import * as EvidenceText from "../../harness/report/EvidenceText.ts"
import * as Figures from "../../harness/report/Figures.ts"
import * as ProblemText from "../../harness/report/ProblemText.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import { verdictOf } from "../../harness/report/TextReport.ts"
import * as Words from "../../node/text/Words.ts"
import type * as Workloads from "../../harness/workload/Workloads.ts"
import { survivors } from "../../harness/faults/Fault.ts"
import type { History } from "../../harness/history/History.ts"
import * as Numbers from "../../harness/history/Numbers.ts"
import * as JepsenCrash from "../../harness/readers/JepsenCrash.ts"
import type { Run } from "../../harness/readers/RunFolder.ts"
import * as SavedRun from "../../harness/readers/SavedRun.ts"
import * as Operations from "../input/Operations.ts"
import * as Process from "../Process.ts"

/** The flags of `judge`. */
export interface Options {
  readonly workload: Workloads.Name | undefined
  readonly consistencyModels: ReadonlyArray<Models.Name> | undefined
  readonly json: boolean
}

/** The result of `judge`. `output` is for stdout, and `warnings` are for stderr. */
export interface Report {
  /**
   * Whether the history is valid. A folder of `--out` must also be complete and pass its challenge, as its run had to.
   */
  readonly hasPassed: boolean
  readonly output: string
  readonly warnings: ReadonlyArray<string>
}

/** The consistency model to check if neither the flag nor the saved run has one. */
export const defaultModel = "strict-serializable"

/** The consistency models that `judge` also checks, to report which of them the history satisfies. Weakest first. */
const comparedModels = [
  "read-uncommitted",
  "read-committed",
  "snapshot-isolation",
  "serializable",
  defaultModel
] as const

const isTransactional = (workload: Workloads.Name): boolean => workload.startsWith("txn-")

/** The consistency models to check: those of the flag, or else those of the run, or else the default. */
const chooseModels = Effect.fnUntraced(function* (
  given: Options["consistencyModels"],
  { run, source, workload }: Operations.Loaded
) {
  if (given !== undefined && !isTransactional(workload)) {
    const message = `--consistency-models: works only with transactions, not with ${workload}`
    return yield* Process.usage(message)
  }
  if (given !== undefined) return { models: given }
  if (run === undefined || !isTransactional(workload)) return { models: [defaultModel] as const }
  if (run.consistencyModels === undefined) {
    const modelWarnings = [`its run did not record --consistency-models, so ${defaultModel} is checked`]
    return { models: [defaultModel] as const, modelWarnings }
  }
  const models = yield* Effect.forEach(run.consistencyModels, (name) => {
    const model = Models.names.find((one) => one === name)
    const message = `${source}: its run checked ${JSON.stringify(name)}, which judge cannot; give --consistency-models`
    return model === undefined ? Process.usage(message) : Effect.succeed(model)
  })
  return { models }
})

/**
 * Builds a history from saved operations. If they do not name their nodes, each client that makes a final request is
 * treated as a node.
 */
const toHistory = (loaded: Operations.Loaded): History & ExpectedErrors.Policy => {
  const { mustSucceed, operations, pending, run } = loaded
  const named = [...operations, ...pending].filter(({ client, final, node }) => final || node !== client)
  // Without its folder, only the open requests show that a run was aborted.
  const isKnownEarly = run?.isAbortedEarly ?? (pending.length > 0 ? true : undefined)
  return {
    // A node that a fault has stopped for good makes no final read.
    nodes: survivors([...new Set(named.map(({ node }) => node))], run?.saved?.faults ?? []),
    operations,
    pending,
    failures: run?.failures ?? [],
    ...(isKnownEarly !== undefined && { isAbortedEarly: isKnownEarly }),
    services: [],
    transmissions: [],
    faults: [],
    defects: run?.defects ?? [],
    lastRequestsAt: 0,
    mustSucceed
  }
}

/**
 * Runs the workload's checker. A history with no nodes and no final reads would pass as complete, so this marks it as
 * incomplete.
 */
const check = (loaded: Operations.Loaded, history: History, consistencyModels: ReadonlyArray<Models.Name>) => {
  const judgement = loaded.check({ consistencyModels }, history)
  if (!loaded.hasFinalRead || history.nodes.length > 0 || isAbortedEarly(history)) return judgement
  const problem = "no read is marked as final, so nothing shows what the nodes held in the end"
  return { ...judgement, complete: false, problems: [...judgement.problems, problem] }
}

const toFinding = (kind: string, text: string) => Finding.report(kind, [text], () => ({ text }))

/** The failures that only the saved files show: an abort or defects without details, and a crash under Maelstrom. */
const findSavedFailures = ({ failures = [], pending = [] }: History, run: Run | undefined) => [
  ...(pending.length > 0 && failures.length === 0
    ? toFinding(
        "aborted",
        "the history has requests that were open when its run was aborted, and such a run is never valid"
      )
    : []),
  ...(run !== undefined && run.defectCount > 0 && run.defects.length === 0
    ? toFinding("defect", `the run had ${Words.plural(run.defectCount, "defect", "defects")}, as results.json says`)
    : []),
  // The kind is that of an exit under `test`, also for a status such as 139, which may or may not mean a signal.
  ...Arr.fromNullishOr(run?.crash).flatMap((crash) =>
    toFinding(
      NodeFailures.kindOf(`exited with code ${crash.status}`, []),
      `${JepsenCrash.describe(crash)}, as jepsen.log says`
    )
  )
]

/** Adds the rules of the run, if it is known, to the result of the checker. */
const decide = (history: History, judgement: Verdict.Judgement, run: Run | undefined): Verdict.Judgement => {
  const diagnosis =
    run === undefined
      ? { causes: [], checked: Diagnosis.ofChecker(history, judgement), others: [] }
      : Diagnosis.ofRun(history, judgement, run.availability)
  const causes = [...findSavedFailures(history, run), ...diagnosis.causes]
  const { allowsInconclusive = false, findings = [] } = run?.saved ?? {}
  const whole = SavedRun.addFindings({ ...diagnosis, causes }, findings)
  const strict = Diagnosis.decide(judgement, whole, run?.isUnsupported === true)
  const verdict = allowsInconclusive ? Inconclusive.allow(strict) : strict
  return (history.failures ?? []).length > 0 ? { ...verdict, complete: false } : verdict
}

const verdicts = new Map<Verdict.Judgement["valid"], string>([
  [true, "valid"],
  [false, "NOT VALID"],
  ["unknown", "validity unknown"]
])

/** The text report: statistics, problems, the operations that prove the first of them, and the verdict. */
const formatReport = (history: History, verdict: Verdict.Judgement, isOfOut: boolean): ReadonlyArray<string> => {
  const outcome = isOfOut ? verdictOf(verdict.valid, verdict.complete) : verdicts.get(verdict.valid)
  const shown = ProblemText.selectEvidence(history, verdict)
  return [
    ...Figures.formatLines(Figures.checkerEntries(verdict)),
    ...ProblemText.formatNotChecked(verdict),
    ...ErrorSummary.format(history),
    ...ProblemText.format(ProblemText.select(verdict, shown, (finding) => isAnomaly(verdict, finding))),
    ...EvidenceText.format(shown),
    "",
    ...Terminal.entry("verdict       ", `${outcome}${ProblemText.whyUnknown(verdict, shown)}`)
  ]
}

/** Names the compared models that a history satisfies. */
const formatSatisfied = (satisfies: (model: Models.Name) => boolean): ReadonlyArray<string> => {
  const satisfied = comparedModels.slice(0, comparedModels.findLastIndex(satisfies) + 1)
  return Terminal.entry("satisfies     ", satisfied.length === 0 ? "no model" : Words.list(satisfied))
}

/** Reads and checks a history. */
export const make = Effect.fnUntraced(function* (
  input: Operations.Input,
  { consistencyModels, json, workload: given }: Options
) {
  const loaded = yield* Operations.load(input, given)
  const { run, warnings, workload } = loaded
  const { models, modelWarnings = [] } = yield* chooseModels(consistencyModels, loaded)
  const history = toHistory(loaded)
  const judgement = check(loaded, history, models)
  const isOfOut = run?.saved !== undefined
  // The folder of an older release gets no rule that its run did not have, unless the user asks for another model.
  const isStrict = isOfOut && (run.saved?.wasComplete !== true || consistencyModels !== undefined)
  const verdict = decide(history, isStrict ? judgement : Completeness.onlyWarn(judgement), run)
  // For a history without its run these problems are only warnings, because it may be an excerpt, or written by hand.
  const notes = run === undefined ? Verdict.troubles(history, 0).map((one) => `this would fail a run: ${one}`) : []
  const satisfies = (model: Models.Name): boolean =>
    isPassed(models.join() === model ? judgement : check(loaded, history, [model]))
  // Every model passes a history without a commit, and the weaker models pass a made-up value. Neither proves anything.
  const hasCommit = history.operations.some(({ ending }) => ending === "ok")
  const comparesModels =
    isTransactional(workload) && judgement.valid !== "unknown" && hasCommit && !hasGarbageRead(judgement)
  const challenge = Pass.restore(run?.saved?.challenge, verdict)
  const output = json
    ? JSON.stringify({ workload, ...verdict, challenge })
    : [
        ...Terminal.entry(
          "workload      ",
          isTransactional(workload) ? `${workload}, ${Words.list(models)}` : workload
        ),
        ...formatReport(history, verdict, isOfOut),
        ...(comparesModels ? formatSatisfied(satisfies) : []),
        ...(challenge === undefined ? [] : ChallengeText.formatLines(verdict, challenge))
      ].join("\n")
  const report: Report = {
    hasPassed: isOfOut ? ChallengeText.hasPassed({ ...verdict, challenge }) : verdict.valid === true,
    output: Numbers.unseal(output),
    warnings: [...modelWarnings, ...warnings, ...notes].map(Numbers.unseal)
  }
  return report
})
