/**
 * `judge`: runs a workload's checker on a saved history.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Record from "effect/Record"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Diagnosis from "../../harness/checker/Diagnosis.ts"
import * as Models from "../../harness/checker/txn/Models.ts"
import * as Verdict from "../../harness/checker/Verdict.ts"
import * as Figures from "../../harness/report/Figures.ts"
import * as ProblemText from "../../harness/report/ProblemText.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Words from "../../node/text/Words.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import type { History } from "../../harness/history/History.ts"
import * as Flags from "../flags/Flags.ts"
import * as Numbers from "../../harness/readers/Numbers.ts"
import type { Run } from "../../harness/readers/RunFolder.ts"
import * as Operations from "../input/Operations.ts"
import * as Process from "../Process.ts"
import { RunFailed } from "../runs/Runs.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"

const defaultModel = "strict-serializable"

/** The consistency models that `judge` also checks, to report which of them the history satisfies. Weakest first. */
const comparedModels = [
  "read-uncommitted",
  "read-committed",
  "snapshot-isolation",
  "serializable",
  defaultModel
] as const

const flags = {
  workload: Flags.last(Flag.Literals("workload", Workloads.names)).pipe(
    Flag.withAlias("w"),
    Flag.optional,
    Flag.withDescription(
      "The workload whose checker to run (by default the saved run's workload, or the workload that fits the operations)"
    )
  ),
  consistencyModels: ScenarioFlags.consistencyModels.pipe(
    Flag.optional,
    Flag.withDescription(
      `The consistency models that transactions must satisfy, separated by commas (by default the saved run's models, or ${defaultModel})`
    )
  ),
  json: Flags.last(Flag.Boolean("json")).pipe(
    Flag.withDefault(false),
    Flag.withDescription("Prints the verdict as one JSON object")
  ),
  file: Argument.String("file").pipe(
    Argument.optional,
    Argument.withDescription("A run folder or history file; else standard input")
  )
}

const isTransactional = (workload: Workloads.Name): boolean => workload.startsWith("txn-")

const warn = (source: string, warning: string) => Console.error(`maelstrom-gossip: ${source}: warning: ${warning}`)

/** The consistency models to check: those of the flag, or else those of the run, or else the default. */
const chooseModels = Effect.fnUntraced(function* (
  given: Option.Option<ReadonlyArray<Models.Name>>,
  { run, source, workload }: Operations.Loaded
) {
  if (Option.isSome(given) && !isTransactional(workload)) {
    const message = `--consistency-models: works only with transactions, not with ${workload}`
    return yield* new Process.UsageError({ message })
  }
  if (Option.isSome(given)) return given.value
  if (run === undefined || !isTransactional(workload)) return [defaultModel] as const
  if (run.consistencyModels === undefined) {
    yield* warn(source, `its run did not record --consistency-models, so ${defaultModel} is checked`)
  }
  return yield* Effect.forEach(run.consistencyModels ?? [defaultModel], (name) => {
    const model = Models.names.find((one) => one === name)
    const message = `${source}: its run checked ${JSON.stringify(name)}, which judge cannot; give --consistency-models`
    return model === undefined ? new Process.UsageError({ message }) : Effect.succeed(model)
  })
})

/**
 * Builds a history from saved operations. If they do not name their nodes, each client that makes a final request is
 * treated as a node.
 */
const toHistory = ({ operations, run }: Operations.Loaded): History => ({
  nodes: [...new Set(operations.flatMap(({ client, final, node }) => (final || node !== client ? [node] : [])))],
  operations,
  failures: run?.failures ?? [],
  services: [],
  transmissions: [],
  faults: [],
  defects: [],
  lastRequestsAt: 0
})

/**
 * Runs the workload's checker. A history with no nodes and no final reads would pass as complete, so this marks it as
 * incomplete.
 */
const check = (loaded: Operations.Loaded, history: History, consistencyModels: ReadonlyArray<Models.Name>) => {
  const judgement = loaded.check({ consistencyModels }, history)
  if (!loaded.hasFinalRead || history.nodes.length > 0) return judgement
  const problem = "no read is marked as final, so nothing shows what the nodes held in the end"
  return { ...judgement, complete: false, problems: [...judgement.problems, problem] }
}

/** What makes a run invalid whatever its checker says, such as a request type that never succeeded. */
const findTroubles = (history: History, run: Run | undefined): ReadonlyArray<string> => {
  const { availability = 0, defectCount = 0 } = run ?? {}
  const defects = `the run had ${Words.plural(defectCount, "defect", "defects")}, which results.json lists`
  return [...Verdict.troubles(history, availability), ...(defectCount === 0 ? [] : [defects])]
}

/**
 * The kinds of the findings that fail the history. For a run folder, they include the run's recorded defects, node
 * failures and availability.
 */
const signatureOf = (history: History, judgement: Verdict.Judgement, run: Run | undefined): ReadonlyArray<string> => {
  if (run === undefined) return Diagnosis.signatureOf(Diagnosis.ofChecker(history, judgement))
  const withDefects = { ...history, defects: run.defects }
  return Verdict.judge({ name: "saved", check: () => judgement }, withDefects, run.availability).signature ?? []
}

const verdicts = new Map<Verdict.Judgement["valid"], string>([
  [true, "valid"],
  [false, "NOT VALID"],
  ["unknown", "validity unknown"]
])

const formatProblems = (problems: ReadonlyArray<string>): ReadonlyArray<string> =>
  problems.flatMap((problem) => ["", ...Terminal.paragraph(problem)])

/** The text report: statistics, problems, and the operations that prove the first of them. */
const formatReport = (history: History, judgement: Verdict.Judgement): ReadonlyArray<string> => [
  ...Record.toEntries(Figures.proven(judgement)).flatMap(([name, figure]) =>
    Terminal.entry(`${Figures.label(name).padEnd(14)}`, Figures.format(figure))
  ),
  ...ProblemText.format(ProblemText.withoutAnomalies(judgement)),
  ...ProblemText.evidence(history, judgement)
]

/** Names the compared models that a history satisfies. */
const formatSatisfied = (satisfies: (model: Models.Name) => boolean): ReadonlyArray<string> => {
  const satisfied = comparedModels.slice(0, comparedModels.findLastIndex(satisfies) + 1)
  return Terminal.entry("satisfies     ", satisfied.length === 0 ? "no model" : Words.list(satisfied))
}

/** The subcommand. */
export const judge = Command.make(
  "judge",
  flags,
  Effect.fnUntraced(function* ({ consistencyModels, file, json, workload: given }) {
    const loaded = yield* Operations.load(file, Option.getOrUndefined(given))
    const { run, source, warnings, workload } = loaded
    const models = yield* chooseModels(consistencyModels, loaded)
    const history = toHistory(loaded)
    const judgement = check(loaded, history, models)
    // These problems make only a run folder invalid. For a bare history they are warnings, because it may be an
    // excerpt, or written by hand.
    const found = findTroubles(history, run)
    const troubles = run === undefined ? [] : found
    const notes = run === undefined ? found.map((trouble) => `this would fail a run: ${trouble}`) : []
    yield* Effect.forEach([...warnings, ...notes], (warning) => warn(source, Numbers.unseal(warning)))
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
          ...formatReport(history, judgement),
          ...formatProblems(troubles),
          "",
          ...Terminal.entry("verdict       ", verdicts.get(valid) ?? ""),
          ...(isTransactional(workload) ? formatSatisfied(satisfies) : [])
        ].join("\n")
    yield* Console.log(Numbers.unseal(output))
    if (valid !== true) return yield* new RunFailed({ message: "the history is not valid" })
  }, Process.withDefaultSignals)
).pipe(
  Command.withDescription(
    "Checks a saved history with its workload's checker, and shows the operations that prove each anomaly. " +
      "It reads a folder that --out wrote, a run folder of Maelstrom such as store/latest, an operations.jsonl, or a Jepsen history as EDN or JSON; " +
      "a file may be gzipped. " +
      "Exit code 0 if the history is valid, 1 if not, 2 if it cannot be read."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} judge run`,
      description: "The run that test --out run or simulate --out run wrote"
    },
    { command: `${Process.executablePath()} judge store/latest`, description: "Maelstrom's latest run" },
    {
      command: `${Process.executablePath()} judge --consistency-models read-committed history.edn`,
      description: "Transactions that need not be serializable"
    }
  ])
)
