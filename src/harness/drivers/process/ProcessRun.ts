/**
 * A run of executables, as processes in real time.
 *
 * The network, clients, faults and checkers are the simulator's, and are seeded in the same way. But process timing is
 * not deterministic, so two runs with one seed are similar, not identical.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import * as Services from "../../../node/kv/Services.ts"
import type { Operation } from "../../history/History.ts"
import * as Driver from "../Driver.ts"
import * as Script from "../Script.ts"
import * as Validation from "../Validation.ts"
import * as Diagnostics from "./Diagnostics.ts"
import * as Executables from "./Executables.ts"
import { RealTime, type Timers } from "./RealTime.ts"

/** What to run. */
export interface Options<Op extends Operation>
  extends
    Pick<Driver.Options<Op>, "scenario" | "nodes" | "clients" | "workload" | "tap">,
    Pick<Executables.Options, "file" | "args" | "folder" | "log" | "maxOutputBytes"> {
  /** Called periodically. `at` counts from the start of the workload. */
  readonly progress?: (progress: Driver.Progress) => Effect.Effect<void>
}

const progressIntervalMs = 100

/** Node's native timers. `Clock` would need a fiber per timer, which delays the reading of replies. */
const timers: Timers = {
  // oxlint-disable-next-line no-restricted-globals -- see above
  now: () => performance.now(),
  set: (ms, wake) => {
    // `setTimeout` takes integer ms, up to 31 bits.
    // oxlint-disable-next-line no-restricted-globals -- see above
    const timer = setTimeout(wake, Math.min(Math.max(1, Math.round(ms)), 2 ** 31 - 1))
    return () => clearTimeout(timer)
  }
}

/** A real-time scheduler that stops with the scope, and an effect that dies if one of its events throws. */
const realTime = Effect.gen(function* () {
  const broken = yield* Deferred.make<never>()
  const time = new RealTime(timers, (thrown) => Deferred.doneUnsafe(broken, Effect.die(thrown)))
  yield* Effect.addFinalizer(() => Effect.sync(() => time.stop()))
  return { time, failure: Deferred.await(broken) }
})

const makeBackend = Effect.fnUntraced(function* <Op extends Operation>(
  { args, file, folder, log, maxOutputBytes, nodes }: Options<Op>,
  control: Driver.Control
) {
  const diagnostics = Diagnostics.make(nodes, control)
  const executables = yield* Executables.make({
    args,
    file,
    folder,
    maxOutputBytes,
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

/**
 * Runs the scenario, scripted faults and requests included, and returns the history. All processes have ended by then.
 * A script must have been validated.
 */
export const run = Effect.fnUntraced(function* <Op extends Operation>(options: Options<Op>) {
  const { clients, nodes, progress = () => Effect.void, tap, workload } = options
  // `scatter` simulates the delays of nodes that share a CPU. Real processes already have these delays, so add none.
  const scenario = { ...options.scenario, scatter: 0 }
  const { failure, time } = yield* realTime
  const ended = yield* Deferred.make<void>()
  const driver = yield* Driver.make(
    { clients, nodes, scenario, tap, workload, services: Services.asImplemented, clientScheduling: "jepsen" },
    time,
    (control) => makeBackend(options, control),
    () => Deferred.doneUnsafe(ended, Effect.void)
  )
  const report = Effect.suspend(() => {
    const { now } = time
    return progress({ at: now - (driver.begunAt() ?? now), messages: driver.delivered() })
  })
  yield* Effect.forkScoped(Effect.repeat(report, Schedule.spaced(progressIntervalMs)))
  const play = Effect.gen(function* () {
    yield* Effect.callback<void>((resume) =>
      driver.init(() => {
        driver.begin()
        resume(Effect.void)
      })
    )
    let positionMs = 0
    const player: Script.Player<Op, never> = {
      advance: (toMs) =>
        Effect.callback<void>((resume) => {
          positionMs = toMs
          time.at((driver.begunAt() ?? 0) + toMs, () => resume(Effect.void))
        }),
      inflict: (fault) => Effect.sync(() => ({ end: Effect.sync(driver.inflict(fault)) })),
      ask: (node, request) =>
        Effect.map(Validation.toAsked(workload, nodes, { node, request }), (asked) =>
          driver.ask(node, asked, positionMs)
        ),
      // The script need not detect the end of the run: the race below interrupts it then.
      isOver: Effect.succeed(false),
      finish: Effect.never
    }
    return yield* Effect.orDie(Script.play(player, scenario))
  })
  yield* Effect.raceAllFirst([Deferred.await(ended), failure, driver.failure, play])
  return driver.history()
}, Effect.scoped)
