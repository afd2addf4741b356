/**
 * A run of executables, as processes in real time.
 *
 * The network, the clients, the faults and the checkers are those of a simulation, and are seeded as there. But processes take
 * their own time, so two runs with one seed are alike, not identical.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import * as Services from "../../../services/Services.ts"
import type { Operation } from "../../history/History.ts"
import * as Driver from "../Driver.ts"
import * as Diagnostics from "./Diagnostics.ts"
import * as Executables from "./Executables.ts"
import { RealTime, type Timers } from "./RealTime.ts"

/** What to run. */
export interface Options<Op extends Operation>
  extends
    Pick<Driver.Options<Op>, "scenario" | "nodes" | "clients" | "workload">,
    Pick<Executables.Options, "file" | "args" | "folder" | "log" | "memory"> {
  /** Is called periodically. `at` counts from the beginning of the workload. */
  readonly progress?: (progress: Driver.Progress) => Effect.Effect<void>
}

const progressIntervalMs = 100

/** Node's own timers. With a fiber for each, as `Clock` has it, answers wait longer until they are read. */
const timers: Timers = {
  // oxlint-disable-next-line no-restricted-globals -- see above
  now: () => performance.now(),
  set: (ms, wake) => {
    // They count whole ms, in 31 bits.
    // oxlint-disable-next-line no-restricted-globals -- see above
    const timer = setTimeout(wake, Math.min(Math.max(1, Math.round(ms)), 2 ** 31 - 1))
    return () => clearTimeout(timer)
  }
}

/** Real time for as long as the scope lasts, and the defect of an event. */
const realTime = Effect.gen(function* () {
  const broken = yield* Deferred.make<never>()
  const time = new RealTime(timers, (thrown) => Deferred.doneUnsafe(broken, Effect.die(thrown)))
  yield* Effect.addFinalizer(() => Effect.sync(() => time.stop()))
  return { time, failure: Deferred.await(broken) }
})

const makeBackend = Effect.fnUntraced(function* <Op extends Operation>(
  { args, file, folder, log, memory, nodes }: Options<Op>,
  control: Driver.Control
) {
  const diagnostics = Diagnostics.make(nodes, control)
  const executables = yield* Executables.make({
    args,
    file,
    folder,
    memory,
    time: control.time,
    fail: diagnostics.fail,
    log: (node, bytes) => {
      diagnostics.log(node, bytes)
      log(node, bytes)
    }
  })
  return {
    start: executables.start,
    diagnostics: () => ({ ...diagnostics.collected(), unended: executables.unended() }),
    onUnready: diagnostics.onUnready,
    failure: Effect.never
  } satisfies Driver.Backend<never>
})

/** Runs the executables, and returns the history. All processes have ended by then. */
export const run = Effect.fnUntraced(function* <Op extends Operation>(options: Options<Op>) {
  const { clients, nodes, progress = () => Effect.void, workload } = options
  // Real processes on a real machine scatter by themselves.
  const scenario = { ...options.scenario, scatter: 0 }
  const { failure, time } = yield* realTime
  const ended = yield* Deferred.make<void>()
  const driver = yield* Driver.make(
    { clients, nodes, scenario, workload, services: Services.asRun, turns: "jepsen" },
    time,
    (control) => makeBackend(options, control),
    () => Deferred.doneUnsafe(ended, Effect.void)
  )
  const report = Effect.suspend(() => {
    const { now } = time
    return progress({ at: now - (driver.begunAt() ?? now), messages: driver.delivered() })
  })
  yield* Effect.forkScoped(Effect.repeat(report, Schedule.spaced(progressIntervalMs)))
  driver.init(driver.begin)
  yield* Effect.raceAllFirst([Deferred.await(ended), failure, driver.failure])
  return driver.history()
}, Effect.scoped)
