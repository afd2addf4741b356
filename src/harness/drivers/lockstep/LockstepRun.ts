/**
 * A run of unmodified programs in virtual time.
 *
 * Clients and services are those of a run in real time, but the processes take turns, and their clocks and randomness
 * come from the harness. So one scenario always gives the same history, unless a program has another source of
 * nondeterminism: see `Divergence`.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { constVoid } from "effect/Function"
import * as Services from "../../../node/kv/Services.ts"
import type { History, Operation } from "../../history/History.ts"
import type * as Driver from "../Driver.ts"
import * as Script from "../Script.ts"
import * as Validation from "../Validation.ts"
import * as VirtualRun from "../VirtualRun.ts"
import * as Divergence from "./Divergence.ts"
import * as LockstepBackend from "./LockstepBackend.ts"
import type { Launch, SteppedProcess } from "./SteppedProcess.ts"
import type { Unsupported } from "./Unsupported.ts"

/** What to run. */
export interface Options<Op extends Operation>
  extends
    Pick<Driver.Options<Op>, "scenario" | "nodes" | "clients" | "workload" | "tap">,
    Partial<Pick<LockstepBackend.Options, "log" | "stepTimeoutMs">> {
  /** Starts a process of the program. It comes from `Launcher.make`, and can be reused for any number of runs. */
  readonly launch: Launch
  /** Called periodically. `at` counts from the start of the run. */
  readonly progress?: (progress: Driver.Progress) => Effect.Effect<void>
}

/** The history of a run. */
export interface Result<Op extends Operation> extends History<Op> {
  /** Present if the run ended because virtual time cannot run a node. The history then has that as a failure, too. */
  readonly unsupported?: Unsupported
}

/**
 * The default limit on the real time of one step. In a real-time run, a node that computed for this long would miss
 * every timeout, even the timeout of `init`.
 */
const defaultStepTimeoutMs = 10_000

/**
 * Runs the scenario, scripted faults and requests included, and returns the history. The nodes share a new temporary
 * folder. When this returns, the folder has been removed and all processes have ended.
 */
export const run = Effect.fnUntraced(function* <Op extends Operation>(options: Options<Op>) {
  const { clients, nodes, scenario, tap, workload } = options
  const { log = constVoid, progress = () => Effect.void, stepTimeoutMs = defaultStepTimeoutMs } = options
  yield* Validation.validate(scenario, nodes)
  const folder = yield* FileSystem.FileSystem.use((fs) => fs.makeTempDirectoryScoped({ prefix: "maelstrom-gossip-" }))

  const launched: Array<SteppedProcess> = []
  const launch: Launch = (launchOptions) => {
    const process = options.launch(launchOptions)
    launched.push(process)
    return process
  }
  const killAll = Effect.suspend(() => {
    const processes = launched.splice(0)
    for (const process of processes) process.kill()
    return Effect.forEach(processes, ({ ended }) => ended, { discard: true })
  })
  yield* Effect.addFinalizer(() => killAll)

  let unsupported: Unsupported | undefined
  const onUnsupported = (error: Unsupported) => void (unsupported ??= error)
  const started = yield* VirtualRun.start(
    { clients, nodes, scenario, tap, workload, services: Services.asImplemented, clientScheduling: "jepsen" },
    (control) => LockstepBackend.make({ folder, launch, log, nodes, onUnsupported, scenario, stepTimeoutMs }, control),
    progress
  )
  const history = yield* Script.play(started, scenario)
  // The logs are complete only when the processes have ended.
  yield* Effect.uninterruptible(killAll)
  const { crashes = {}, crashTimes = {}, logs = {} } = yield* started.history
  const result: Result<Op> = {
    ...history,
    logs,
    crashes,
    crashTimes,
    ...(unsupported && { unsupported })
  }
  return result
}, Effect.scoped)

/** Most sources of nondeterminism show at once, so only this many messages of a run that has passed are repeated. */
const repeatedMessages = 2000

/**
 * Checks that a run is deterministic: runs it again without logs, and returns where it differs from `first`; undefined
 * if it does not. A failure must repeat, so a run that has failed is repeated in full. Skips the check if a node could
 * not be run the first time.
 */
export const findDivergence = Effect.fnUntraced(function* <Op extends Operation>(
  options: Options<Op>,
  first: History,
  hasFailed: boolean
) {
  if (first.failures?.some(({ hasRun }) => !hasRun) === true) return undefined
  const quiet = { ...options, log: constVoid, tap: undefined }
  if (hasFailed || first.transmissions.length <= repeatedMessages) return Divergence.find(first, yield* run(quiet))
  const second = yield* run({ ...quiet, scenario: { ...options.scenario, max_messages: repeatedMessages } })
  const beginningOf = ({ transmissions }: History) => ({ transmissions: transmissions.slice(0, repeatedMessages) })
  return Divergence.find(beginningOf(first), beginningOf(second))
})
