/**
 * An executable as the subject of a search. The nodes run in their own processes, so no worker threads are needed.
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import type * as Path from "effect/Path"
import { requestTimeoutMs } from "../../harness/drivers/Driver.ts"
import * as Divergence from "../../harness/drivers/lockstep/Divergence.ts"
import * as Machine from "../../harness/drivers/process/Machine.ts"
import * as Snapshot from "../../harness/drivers/Snapshot.ts"
import * as Challenges from "../../harness/search/Challenges.ts"
import * as LoadGuard from "../../harness/search/LoadGuard.ts"
import { type Script, toScenario } from "../../harness/search/Script.ts"
import { type Shrunk, simplifierOf } from "../../harness/search/Shrinker.ts"
import { doubt, type Monitor, outcomeOf } from "../../harness/search/Trial.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Bin from "../input/Bin.ts"
import { CappedLog } from "../output/CappedLog.ts"
import * as Folder from "../output/Folder.ts"
import * as NodeLogs from "../output/NodeLogs.ts"
import * as Job from "./Job.ts"
import * as Program from "./Program.ts"
import type { Subject } from "./Searches.ts"

/** A run with the logs of its nodes. */
interface Logged {
  readonly report: Program.Result
  readonly chunks: ReadonlyArray<readonly [node: NodeId, bytes: Uint8Array]>
}

/** How much of the logs of a run is kept in memory. */
const maxLogBytes = 5_000_000

/** How many tries it takes to see a failure with a probability of 99 %, if it occurred in `failed` out of `of` runs. */
const triesFor = ({ failed, of }: Shrunk["repeats"] = { failed: 2, of: 10 }): number =>
  // Assume one extra run that passed, because even ten failures in ten runs do not prove that every run fails.
  Math.ceil(Math.log(0.01) / Math.log(1 - failed / (of + 1)))

/** Makes the subject. */
export const make = (
  program: Program.Program,
  { options, workload }: Pick<Program.Run, "options" | "workload">
): Subject<Folder.NotWritten, FileSystem.FileSystem | Path.Path> => {
  const runOf = (script: Script) => Program.runOf(script, workload, options)
  /** The failed runs in real time, by script. They are kept for the output files, because a replay might pass. */
  const failed = new WeakMap<Script, Logged>()

  /** Runs a script, and lets `monitor` judge it while it is in progress. */
  const run = (script: Script, monitor: Monitor | undefined, observers?: Program.Observers) =>
    Effect.provideService(Program.run(program, runOf(script), observers), Snapshot.Watcher, (take) =>
      monitor?.(() => {
        const { judged, report } = take()
        return outcomeOf(report, judged)
      })
    )

  const runInVirtualTime = (script: Script, monitor?: Monitor) =>
    Effect.tap(run(script, monitor), ({ history }) => history.unsupported ?? Effect.void)

  const runInRealTime = Effect.fnUntraced(function* (
    machine: Machine.Machine,
    script: Script,
    onStarted: () => void,
    monitor?: Monitor
  ) {
    const chunks: Array<Logged["chunks"][number]> = []
    const cap = (node: NodeId) =>
      new CappedLog(maxLogBytes / script.nodes.length, (bytes) => chunks.push([node, bytes]))
    const logs = new Map(script.nodes.map((node) => [node, cap(node)]))
    const report = yield* run(script, monitor, {
      machine,
      log: (node, bytes) => logs.get(node)?.add(bytes),
      progress: ({ at }) => (at > 0 ? Effect.sync(onStarted) : Effect.void)
    })
    for (const log of logs.values()) log.close()
    const outcome = outcomeOf(report)
    if (outcome.failure !== undefined)
      for (const key of [script, outcome.failure.script]) failed.set(key, { report, chunks })
    return outcome
  })

  const timeoutMsOf = (script: Script) =>
    Workloads.workloads[workload]((makeOne) =>
      requestTimeoutMs({ scenario: toScenario(script), workload: makeOne(options) })
    )

  const runTwice = Effect.fnUntraced(function* (script: Script, monitor?: Monitor) {
    const first = yield* runInVirtualTime(script, monitor)
    const divergence = yield* Program.findDivergence(program, runOf(script), first)
    return { outcome: outcomeOf(first), warning: divergence === undefined ? [] : Divergence.explain(divergence) }
  })

  const startInRealTime = Effect.fnUntraced(function* (jobs: number) {
    const machine = yield* Machine.watch
    const guard = yield* LoadGuard.make({
      run: (...args) => runInRealTime(machine, ...args),
      timeoutMsOf,
      jobs,
      machine
    })
    return { trial: guard.trial, guard }
  })

  return {
    start: (_count, jobs) =>
      program.launch === undefined
        ? startInRealTime(jobs)
        : Effect.succeed({
            trial: (script, monitor) => Effect.map(runInVirtualTime(script, monitor), (report) => outcomeOf(report)),
            runTwice
          }),
    runChallenge: Effect.fnUntraced(function* (challenge) {
      const { consistencyModels } = challenge
      const script = Challenges.toScript(challenge)
      // The challenge's run uses none of the user's flags, not even the options of the workload.
      const report = yield* Program.run(
        program,
        Program.runOf(script, workload, consistencyModels ? { consistencyModels } : {})
      )
      const { overload, unsupported } = report.history
      if (unsupported !== undefined) return undefined
      return overload === undefined ? outcomeOf(report) : doubt(outcomeOf(report))
    }),
    simplify: Workloads.workloads[workload]((makeOne) => simplifierOf(makeOne(options))),
    adviseOnStart: Bin.adviseOnStart(program),
    writeRun: Effect.fnUntraced(
      function* (script, folder, command) {
        const logs = yield* NodeLogs.make(folder, script.nodes, false)
        const kept = failed.get(script)
        for (const [node, bytes] of kept?.chunks ?? []) logs.log(node, bytes)
        const report = kept?.report ?? (yield* Program.run(program, runOf(script), { log: logs.log }))
        yield* Job.finish({ run: { report, command } }, { folder }, { evidence: true })
        yield* logs.written
      },
      Effect.scoped,
      (effect, _script, folder) => Effect.catchTag(effect, "PlatformError", (error) => Folder.notWritten(folder, error))
    ),
    replayCommand: (file, repeats) => {
      const tries = program.launch === undefined ? [["tries", triesFor(repeats)] as const] : []
      return Program.formatCommand(program, [["script", file], ...tries])
    }
  }
}
