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
import * as Models from "../../harness/checker/txn/Models.ts"
import type { Judgement } from "../../harness/checker/Verdict.ts"
import * as Anomalies from "../../harness/report/Anomalies.ts"
import * as Figures from "../../harness/report/Figures.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Words from "../../text/Words.ts"
import type { Workload } from "../../harness/workload/Workload.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import type { Operation } from "../../harness/history/History.ts"
import * as Flags from "../Flags.ts"
import * as Operations from "../input/Operations.ts"
import * as Process from "../Process.ts"
import { RunFailed } from "../runs/Runs.ts"
import * as ScenarioFlags from "../input/ScenarioFlags.ts"

/** Reads a history from a file, and returns a function that checks it against given consistency models. */
const loadChecker =
  (path: string) =>
  <Op extends Operation>(make: (options: Workloads.Options) => Workload<Op>) =>
    Effect.map(Operations.read(path, make({})), (operations) => {
      const nodes = [...new Set(operations.map(({ node }) => node))]
      const rest = { services: [], transmissions: [], faults: [], defects: [], lastRequestsAt: 0 }
      return (consistencyModels: ReadonlyArray<Models.Name>): Judgement =>
        make({ consistencyModels }).check({ nodes, operations, ...rest })
    })

const defaultModel = "strict-serializable"

/** The models that are also checked, weakest first, to show the author which ones the node already satisfies. */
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
    Flag.withDefault("broadcast"),
    Flag.withDescription("The workload whose checker to run (broadcast)")
  ),
  consistencyModels: ScenarioFlags.consistencyModels.pipe(
    Flag.optional,
    Flag.withDescription(`The models that transactions must satisfy, separated by commas (${defaultModel})`)
  ),
  json: Flags.last(Flag.Boolean("json")).pipe(
    Flag.withDefault(false),
    Flag.withDescription("Prints the verdict as one JSON object")
  ),
  file: Argument.String("file").pipe(
    Argument.withDescription("The operations.jsonl of a run, or a Jepsen history as JSON lines; may be gzipped")
  )
}

const verdicts = new Map<Judgement["valid"], string>([
  [true, "valid"],
  [false, "NOT VALID"],
  ["unknown", "validity unknown"]
])

/** The text report: statistics, anomalies with the operations that prove them, and the verdict. */
const formatReport = ({ anomalies, figures, problems, valid }: Judgement): ReadonlyArray<string> => [
  ...Record.toEntries(figures).flatMap(([name, figure]) =>
    Terminal.entry(`${Figures.label(name).padEnd(14)}`, Figures.format(figure))
  ),
  ...(anomalies === undefined || anomalies.length === 0
    ? problems.flatMap((problem) => ["", ...Terminal.paragraph(problem)])
    : Anomalies.format(anomalies)),
  "",
  ...Terminal.entry("verdict       ", verdicts.get(valid) ?? "")
]

/** The subcommand. */
export const judge = Command.make(
  "judge",
  flags,
  Effect.fnUntraced(function* ({ consistencyModels, file, json, workload }) {
    const isTransactional = workload.startsWith("txn-")
    if (Option.isSome(consistencyModels) && !isTransactional) {
      const message = `--consistency-models: works only with transactions, not with ${workload}`
      return yield* new Process.UsageError({ message })
    }
    const check = yield* Workloads.workloads[workload](loadChecker(file))
    const judgement = check(Option.getOrElse(consistencyModels, () => [defaultModel]))
    if (json) yield* Console.log(JSON.stringify({ workload, ...judgement }))
    else {
      const satisfied = isTransactional ? comparedModels.filter((model) => check([model]).valid === true) : []
      const models = isTransactional
        ? Terminal.entry("satisfies     ", satisfied.length === 0 ? "no model" : Words.list(satisfied))
        : []
      yield* Console.log([...formatReport(judgement), ...models].join("\n"))
    }
    if (judgement.valid !== true) return yield* new RunFailed({ message: "the history is not valid" })
  })
).pipe(
  Command.withDescription(
    "Checks a saved history with its workload's checker, and shows the operations that prove each anomaly. " +
      "Exit code 0 if it is valid, 1 if not, 2 if the file cannot be read."
  ),
  Command.withExamples([
    {
      command: `${Process.called()} judge -w g-set run/operations.jsonl`,
      description: "The history that simulate --out run wrote"
    },
    {
      command: `${Process.called()} judge -w txn-list-append --consistency-models read-committed history.jsonl`,
      description: "Transactions that need not be serializable"
    }
  ])
)
