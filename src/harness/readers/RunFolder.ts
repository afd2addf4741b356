/**
 * Reads how a run was configured, and how it ended, from its folder: one that `--out` wrote, or one in Maelstrom's
 * `store`. `HistoryFile` finds the history in such a folder.
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Path from "effect/Path"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../node/protocol/Issue.ts"
import { quote } from "../../node/text/Shell.ts"
import type { Defect, Failure } from "../history/History.ts"
import { failureCauses } from "../history/FailureCause.ts"
import * as Workloads from "../workload/Workloads.ts"
import * as Edn from "./Edn.ts"
import type { Cluster } from "./Jepsen.ts"
import * as JepsenCrash from "./JepsenCrash.ts"
import * as JepsenLog from "./JepsenLog.ts"
import * as SavedRun from "./SavedRun.ts"
import * as Store from "./Store.ts"

/** A folder holds no run that can be read. The message begins with the path. */
export class FolderError extends Data.TaggedError("FolderError")<{ readonly message: string }> {}

/** The settings and failures of a run, read from the files next to its history. */
export interface Run {
  readonly workload: Workloads.Name | undefined
  readonly consistencyModels: ReadonlyArray<string> | undefined
  /** The fraction of requests that had to succeed. */
  readonly availability: number
  readonly cluster: Cluster | undefined
  /** The node failures that aborted it. */
  readonly failures: ReadonlyArray<Failure>
  /** Whether it was aborted before its final reads had completed. Undefined if its files do not say. */
  readonly isAbortedEarly: boolean | undefined
  /** For a run of Maelstrom: a node that crashed. That fails the run, but has not aborted it. */
  readonly crash: JepsenCrash.Crash | undefined
  /** Whether it was aborted only because virtual time could not run its nodes. */
  readonly isUnsupported: boolean
  readonly defectCount: number
  /** The first occurrence of each distinct defect. */
  readonly defects: ReadonlyArray<Defect>
  /** What only a folder of `--out` has. Undefined for a run of Maelstrom. */
  readonly saved: SavedRun.SavedRun | undefined
}

const toWorkload = (name: unknown): Workloads.Name | undefined => Workloads.names.find((one) => one === name)

const decodeResults = Schema.decodeUnknownResult(
  Schema.fromJsonString(
    Schema.Struct({
      workload: Schema.String,
      complete: Schema.optionalKey(Schema.Boolean),
      consistency_models: Schema.optionalKey(Schema.Array(Schema.String)),
      scenario: Schema.optionalKey(
        Schema.Struct({
          availability: Schema.optionalKey(Schema.Finite),
          allow_inconclusive: Schema.optionalKey(Schema.Boolean)
        })
      ),
      faults: Schema.optionalKey(Schema.Array(Schema.Unknown)),
      findings: Schema.optionalKey(Schema.Array(Schema.Unknown)),
      challenge: Schema.optionalKey(Schema.Unknown),
      failures: Schema.optionalKey(
        Schema.Array(
          Schema.Struct({
            node: Schema.String,
            at: Schema.Finite,
            text: Schema.String,
            hasRun: Schema.Boolean,
            cause: Schema.optionalKey(Schema.Literals(failureCauses)),
            isUnsupported: Schema.optionalKey(Schema.Boolean)
          })
        )
      ),
      convergence_checked: Schema.optionalKey(Schema.Boolean),
      defect_count: Schema.optionalKey(Schema.Int),
      defects: Schema.optionalKey(
        Schema.Array(
          Schema.Struct({
            node: Schema.String,
            at: Schema.Finite,
            where: Schema.String,
            text: Schema.String,
            stack: Schema.Array(Schema.String)
          })
        )
      )
    })
  )
)

/** Parses `results.json`, or returns why it cannot be used. */
const parseResults = (text: string): Result.Result<Run, string> => {
  if (text === "") return Result.fail("is empty, so the run is still being written or was interrupted")
  return Result.mapBoth(decodeResults(text), {
    onFailure: ({ issue }) => `is not the result of a run (${Issue.format(issue).replaceAll(/\p{Cc}+/gu, " ")})`,
    onSuccess: ({
      challenge,
      complete,
      consistency_models,
      convergence_checked,
      defect_count = 0,
      defects = [],
      failures = [],
      faults = [],
      findings = [],
      scenario,
      workload
    }): Run => ({
      workload: toWorkload(workload),
      consistencyModels: consistency_models,
      availability: scenario?.availability ?? 0,
      cluster: undefined,
      failures,
      isAbortedEarly: convergence_checked === undefined ? undefined : !convergence_checked,
      crash: undefined,
      isUnsupported: failures.length > 0 && failures.every(({ isUnsupported }) => isUnsupported === true),
      defectCount: defect_count,
      defects: defects.map((defect) => ({ ...defect, from: undefined })),
      saved: {
        allowsInconclusive: scenario?.allow_inconclusive === true,
        wasComplete: complete === true,
        faults: faults.filter(SavedRun.isFault),
        findings: findings.filter(SavedRun.isFinding),
        challenge
      }
    })
  })
}

/**
 * Reads the consistency models from a run's HTML report, because `results.json` lacked them before 0.3.0. The report
 * shows the command line, which omits `--consistency-models` if it had the default value.
 */
const modelsInPage = (html: string, workload: Workloads.Name): ReadonlyArray<string> | undefined => {
  const [command, subcommand] = /<pre>[^<]*? (simulate|test) --[^<]*<\/pre>/.exec(html) ?? []
  if (command === undefined) return undefined
  const defaultModel =
    subcommand === "simulate" && workload === "txn-rw-register" ? "read-committed" : "strict-serializable"
  const [, models = defaultModel] = / --consistency-models ([\w,-]+)/.exec(command) ?? []
  return models.split(",")
}

/** How much of `jepsen.log` is searched for the options. Jepsen logs them first, and the rest may be huge. */
const logHeadBytes = 1_000_000

const isNames = Schema.is(Schema.NonEmptyArray(Schema.String))
const isCount = Schema.is(Schema.Int.check(Schema.isGreaterThan(0)))

/** Converts `:availability`: `nil`, `:total`, a number or a ratio. */
const toFraction = (availability: unknown): number => {
  if (availability === "total") return 1
  const [numerator = 0, denominator = 1] = (String(availability).match(/[\d.E-]+/gi) ?? []).map(Number)
  return numerator / denominator || 0
}

/**
 * Finds the options in `jepsen.log`; undefined if it has neither options nor a crash. The map of options holds objects
 * that are not EDN, so only single entries are parsed. A top-level entry is recognized by being at the start of a line.
 */
const parseLog = (head: string, crash: JepsenCrash.Crash | undefined): Run | undefined => {
  const [, options] = head.split("Running test:", 2)
  if (options === undefined && crash === undefined) return undefined
  const option = (key: string): unknown => {
    const [, rest] = (options ?? "").split(new RegExp(`^[{ ]:${key}\\s`, "m"), 2)
    return rest === undefined ? undefined : Result.getOrUndefined(Edn.parse(rest))
  }
  const [models, nodes, concurrency] = ["consistency-models", "nodes", "concurrency"].map(option)
  return {
    workload: toWorkload(option("workload")),
    consistencyModels: isNames(models) ? models : undefined,
    availability: toFraction(option("availability")),
    cluster: isNames(nodes) && isCount(concurrency) ? { nodes, concurrency } : undefined,
    failures: [],
    isAbortedEarly: false,
    crash,
    isUnsupported: false,
    defectCount: 0,
    defects: [],
    saved: undefined
  }
}

/** The text of a file; none if it cannot be read. */
const readText = (file: string) => FileSystem.FileSystem.use((fs) => Effect.option(fs.readFileString(file)))

const refuse = (file: string, reason: string, historyFile: string): FolderError =>
  new FolderError({ message: `${file}: ${reason}; to judge the history alone, use judge - < ${quote(historyFile)}` })

/** Reads the options of a run of Maelstrom, and the crash of a node, from the log next to its history. */
const readLog = Effect.fnUntraced(function* (historyFile: string) {
  const path = yield* Path.Path
  const folder = path.dirname(historyFile)
  if (!(yield* Store.list(folder)).includes(JepsenLog.fileName)) return undefined
  const file = path.join(folder, JepsenLog.fileName)
  const [head, { exception }] = yield* Effect.mapError(
    Effect.all([Stream.mkString(JepsenLog.read(file, logHeadBytes)), JepsenCrash.readEnding(file)]),
    (error) => refuse(file, error.message, historyFile)
  )
  return parseLog(head, JepsenCrash.parse(exception))
})

/**
 * Reads a run's settings from the `results.json` or `jepsen.log` next to its history; undefined if there are none.
 *
 * A `results.json` that is not the result of a run is an error, because the run may have failed. But if the user has
 * named the history (`isFileNamed`), and `--out` has left no other trace, that file belongs to some other program.
 */
export const readRun = Effect.fnUntraced(function* (historyFile: string, isFileNamed: boolean) {
  const path = yield* Path.Path
  const folder = path.dirname(historyFile)
  if (!path.basename(historyFile).startsWith("operations.")) return yield* readLog(historyFile)
  const file = path.join(folder, "results.json")
  const text = yield* readText(file)
  if (Option.isNone(text)) return undefined
  const parsed = parseResults(text.value)
  if (Result.isFailure(parsed)) {
    const isOfRun = text.value === "" || (yield* Store.list(folder)).some((name) => name.startsWith("messages.jsonl"))
    return isFileNamed && !isOfRun ? undefined : yield* refuse(file, parsed.failure, historyFile)
  }
  const run = parsed.success
  const { consistencyModels, workload } = run
  if (consistencyModels !== undefined || workload?.startsWith("txn-") !== true) return run
  const page = yield* readText(path.join(folder, "index.html"))
  return {
    ...run,
    consistencyModels: modelsInPage(
      Option.getOrElse(page, () => ""),
      workload
    )
  }
})

/** The workload in the path of a folder of Maelstrom's: `store/<workload>/<time>`. */
export const workloadInPath = Effect.fnUntraced(function* (historyFile: string) {
  const path = yield* Path.Path
  const real = yield* FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.realPath(historyFile), () => ""))
  const [workload, time = ""] = real.split(path.sep).slice(-3)
  return Option.isSome(Store.startOf(time)) ? toWorkload(workload) : undefined
})
