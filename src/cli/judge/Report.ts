/**
 * The work of `judge`: reads a history, runs its workload's checker, and formats the verdict.
 */
import * as Effect from "effect/Effect"
import * as Diagnosis from "../../harness/checker/Diagnosis.ts"
import type * as ExpectedErrors from "../../harness/checker/ExpectedErrors.ts"
import { isAbortedEarly } from "../../harness/checker/Failures.ts"
import * as Models from "../../harness/checker/txn/Models.ts"
import * as NodeFailures from "../../harness/checker/NodeFailures.ts"
import * as Verdict from "../../harness/checker/Verdict.ts"
import * as ErrorSummary from "../../harness/report/ErrorSummary.ts"
import * as Figures from "../../harness/report/Figures.ts"
import * as ProblemText from "../../harness/report/ProblemText.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import type * as Workloads from "../../harness/workload/Workloads.ts"
import type { History } from "../../harness/history/History.ts"
import * as Numbers from "../../harness/history/Numbers.ts"
import * as JepsenCrash from "../../harness/readers/JepsenCrash.ts"
import type { Run } from "../../harness/readers/RunFolder.ts"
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
  readonly isValid: boolean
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
    return yield* new Process.UsageError({ message })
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
    return model === undefined ? new Process.UsageError({ message }) : Effect.succeed(model)
  })
  return { models }
})

/**
 * Builds a history from saved operations. If they do not name their nodes, each client that makes a final request is
 * treated as a node.
 */
const toHistory = (loaded: Operations.Loaded): History & ExpectedErrors.Policy & ExpectedErrors.SavedCodes => {
  const { errors, mustSucceed, operations, pending, run } = loaded
  const named = [...operations, ...pending].filter(({ client, final, node }) => final || node !== client)
  // Without its folder, only the open requests show that a run was aborted.
  const isKnownEarly = run?.isAbortedEarly ?? (pending.length > 0 ? true : undefined)
  const history: History = {
    nodes: [...new Set(named.map(({ node }) => node))],
    operations,
    pending,
    failures: run?.failures ?? [],
    ...(isKnownEarly !== undefined && { isAbortedEarly: isKnownEarly }),
    services: [],
    transmissions: [],
    faults: [],
    defects: [],
    lastRequestsAt: 0
  }
  // Only such a run has saved the codes of all its expected errors.
  return isAbortedEarly(history) ? { ...history, mustSucceed, errorCodes: errors } : history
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

/** What makes a run invalid whatever its checker says, such as a request type that never succeeded. */
const findTroubles = (history: History, run: Run | undefined): ReadonlyArray<string> => {
  const { availability = 0, crash, defectCount = 0 } = run ?? {}
  const defects = `the run had ${Words.plural(defectCount, "defect", "defects")}, which results.json lists`
  return [
    ...(crash === undefined ? [] : [`${JepsenCrash.describe(crash)}, as jepsen.log says`]),
    ...Verdict.troubles(history, availability),
    ...(defectCount === 0 ? [] : [defects])
  ]
}

/**
 * The kinds of the findings that fail the history. For a run folder, they include the run's recorded defects, node
 * failures and availability.
 */
const signatureOf = (history: History, judgement: Verdict.Judgement, run: Run | undefined): ReadonlyArray<string> => {
  if (run === undefined) return Diagnosis.signatureOf(Diagnosis.ofChecker(history, judgement))
  const withDefects = { ...history, defects: run.defects }
  const { signature = [] } = Verdict.judge({ name: "saved", check: () => judgement }, withDefects, run.availability)
  if (run.crash === undefined) return signature
  // The kind is that of an exit under `test`, also for a status such as 139, which may or may not mean a signal.
  return [...signature, NodeFailures.kindOf(`exited with code ${run.crash.status}`, [])].toSorted()
}

const verdicts = new Map<Verdict.Judgement["valid"], string>([
  [true, "valid"],
  [false, "NOT VALID"],
  ["unknown", "validity unknown"]
])

const formatProblems = (problems: ReadonlyArray<string>): ReadonlyArray<string> =>
  problems.flatMap((problem) => ["", ...Terminal.paragraph(problem)])

/** The text report: statistics, problems, and the operations that prove the first of them. */
const formatReport = (
  history: History,
  judgement: Verdict.Judgement,
  { errors }: Operations.Loaded
): ReadonlyArray<string> => [
  ...Figures.formatLines(judgement),
  ...ProblemText.formatNotChecked(judgement),
  ...ErrorSummary.format(history, errors),
  ...ProblemText.format(ProblemText.withoutAnomalies(judgement)),
  ...ProblemText.evidence(history, judgement)
]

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
  // These problems make only a run folder invalid. For a bare history they are warnings, because it may be an
  // excerpt, or written by hand.
  const found = findTroubles(history, run)
  const troubles = run === undefined ? [] : found
  const notes = run === undefined ? found.map((trouble) => `this would fail a run: ${trouble}`) : []
  const satisfies = (model: Models.Name): boolean =>
    (models.join() === model ? judgement : check(loaded, history, [model])).valid === true
  const valid = run?.isUnsupported === true ? "unknown" : troubles.length > 0 ? false : judgement.valid
  const output = json
    ? JSON.stringify({
        workload,
        ...judgement,
        valid,
        problems: [...troubles, ...judgement.problems],
        signature: signatureOf(history, judgement, run)
      })
    : [
        ...Terminal.entry(
          "workload      ",
          isTransactional(workload) ? `${workload}, ${Words.list(models)}` : workload
        ),
        ...formatReport(history, judgement, loaded),
        ...formatProblems(troubles),
        "",
        ...Terminal.entry("verdict       ", verdicts.get(valid) ?? ""),
        ...(isTransactional(workload) ? formatSatisfied(satisfies) : [])
      ].join("\n")
  const report: Report = {
    isValid: valid === true,
    output: Numbers.unseal(output),
    warnings: [...modelWarnings, ...warnings, ...notes].map(Numbers.unseal)
  }
  return report
})
